// Benchmarks the clients that run on their node's thread: an embedded `lease` read without a near cache, and a `GET` through the Redis
// port. Each build runs a single node. The builds alternate, so that other load on the machine affects them equally.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import path from 'node:path'
import { createInterface } from 'node:readline'
import { pathToFileURL } from 'node:url'
import {
  checkout,
  checkRun,
  count,
  type NamedRun,
  optional,
  percentile,
  printLine,
  text,
} from '@quorate/harness'
import { openRedis } from '../load/cache-client.ts'
import { DEFAULT_SHARDS, startCluster } from '../systems/quorate.ts'

const ROUND_MS = 500
/** The number of warm-up reads. Reads are several times slower until V8 has optimised their code. */
const WARM_READS = 20_000
/** Keeps the run under a minute on a slow machine. */
const WARM_ROUNDS_MAX = 14
const VALUE = 'v'.repeat(100)

/** The child's source code. For each line on stdin, it runs one round of reads and prints their mean latency in µs. */
const PROGRAM = `import { createInterface } from 'node:readline'
const [dist, dataDirectory] = process.argv.slice(1)
const { connect } = await import(dist + '/index.js')
const { createNode } = await import(dist + '/node.js')
const node = createNode({ name: 'n1', dataDirectory })
await node.start()
const cache = await connect(node.endpoint, { timeout: 30_000 })
await cache.set('key', '${VALUE}')
for await (const _ of createInterface({ input: process.stdin })) {
  const startedAt = performance.now()
  let reads = 0
  for (; performance.now() - startedAt < ${ROUND_MS}; reads += 1)
    if ((await cache.get('key', { consistency: 'lease' })) !== '${VALUE}') throw new Error('read a wrong value')
  console.log(((performance.now() - startedAt) * 1000) / reads)
}
await cache.close()
await node.stop()
`

/** One build under measurement. */
interface Reader {
  /** Reads one key repeatedly for one round, and resolves with the mean latency in µs. */
  round(): Promise<number>
  close(): Promise<void>
}

type Open = (dist: string, dataDirectory: string) => Reader | Promise<Reader>

export const inProcessClients: NamedRun = checkRun({
  name: 'own-clients',
  about: 'measure the latency of an embedded lease read and of a Redis GET, optionally against another build',
  flags: {
    beside: optional(text('path of a built checkout to compare with')),
    rounds: count(`rounds of ${ROUND_MS} ms for each build and kind of read`, 9),
  },
  check: async ({ beside, rounds }, directory) => {
    const builds = [checkout, ...(beside === undefined ? [] : [beside])].map((at) => path.resolve(at, 'dist'))
    const missing = builds.filter((dist) => !existsSync(path.join(dist, 'node.js')))
    if (missing.length > 0) return missing.map((dist) => `${dist} is not built`)
    report(
      'embedded lease read',
      await runInterleaved(embedded, builds, path.join(directory, 'embedded'), rounds),
    )
    report(
      'GET at the Redis port',
      await runInterleaved(redisPort, builds, path.join(directory, 'redis'), rounds),
    )
    return []
  },
})

/** Returns, for each build, the mean read latency of each round in µs. */
async function runInterleaved(
  open: Open,
  builds: readonly string[],
  data: string,
  rounds: number,
): Promise<number[][]> {
  const measured: { reader: Reader; times: number[] }[] = []
  try {
    for (const [at, dist] of builds.entries())
      measured.push({ reader: await open(dist, `${data}-${at}`), times: [] })
    for (const { reader } of measured) await warmUp(reader)
    for (let round = 0; round < rounds; round += 1)
      for (const { reader, times } of round % 2 === 0 ? measured : measured.toReversed())
        times.push(await reader.round())
    return measured.map(({ times }) => times)
  } finally {
    await Promise.all(measured.map(({ reader }) => reader.close()))
  }
}

async function warmUp(reader: Reader): Promise<void> {
  let reads = 0
  for (let round = 0; round < WARM_ROUNDS_MAX && reads < WARM_READS; round += 1)
    reads += (ROUND_MS * 1_000) / (await reader.round())
  if (reads < WARM_READS)
    printLine(`only ${Math.round(reads)} warm-up reads: the following latencies may be too high`)
}

function report(what: string, [own = [], other]: readonly number[][]): void {
  printLine(`${what}, median of ${own.length} rounds (fastest to slowest):`)
  printLine(`  this build   ${spreadOf(own)}`)
  if (other === undefined) return
  printLine(`  other build  ${spreadOf(other)}`)
  printLine(`  this / other ${(percentile(own, 0.5) / percentile(other, 0.5)).toFixed(2)}`)
}

function spreadOf(times: readonly number[]): string {
  const [min, median, max] = [0, 0.5, 1].map((quantile) => percentile(times, quantile).toFixed(1))
  return `${median} us (${min} to ${max})`
}

function embedded(dist: string, data: string): Reader {
  const args = ['--input-type=module', '-e', PROGRAM, pathToFileURL(dist).href, data]
  const child = spawn(process.execPath, args, { stdio: ['pipe', 'pipe', 'inherit'] })
  const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]()
  return {
    round: async () => {
      child.stdin.write('\n')
      const line = await lines.next()
      if (line.done === true) throw new Error(`the embedded node from ${dist} exited unexpectedly`)
      return Number(line.value)
    },
    close: async () => {
      if (child.kill('SIGKILL')) await once(child, 'exit')
    },
  }
}

async function redisPort(dist: string, directory: string): Promise<Reader> {
  const launcher = path.join(dist, 'quorate.cjs')
  const node = await startCluster({ directory, launcher, nodes: 1, shards: DEFAULT_SHARDS, ports: ['redis'] })
  const redis = await openRedis(node.redisAddress, false)
  await redis.set('key', VALUE)
  return {
    round: async () => {
      const startedAt = performance.now()
      let reads = 0
      for (; performance.now() - startedAt < ROUND_MS; reads += 1)
        if ((await redis.get('key')) !== VALUE) throw new Error(`read a wrong value from ${dist}`)
      return ((performance.now() - startedAt) * 1_000) / reads
    },
    close: () => {
      redis.disconnect()
      return node.kill()
    },
  }
}
