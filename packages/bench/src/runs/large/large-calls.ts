// Measures calls beyond the ordinary limits: their time beside Redis, the nodes' memory, and how long they hold up other shards.
import { setTimeout as sleep } from 'node:timers/promises'
import path from 'node:path'
import {
  Backlog,
  checkRun,
  count,
  HarnessUsageError,
  type NamedRun,
  optional,
  startServers,
  text,
  toggle,
} from '@quorate/harness'
import { Redis } from 'ioredis'
import { thisBuild } from '../../quorate/build.ts'
import { redisPackages, syncedRedis } from '../../systems/redis.ts'
import { type CacheClient, MIB, withClient } from '../full/cache-servers.ts'
import { MemoryPeak } from '../full/memory-peak.ts'
import { containerOptions, QuorateNodes } from '../full/quorate-nodes.ts'
import { ResultTable } from '../full/result-table.ts'
import { type Step, type StepContext, steps } from './steps.ts'

const HEADER = ['step', 'ms', 'Redis ms', 'other shard max ms', 'peak MiB', 'elections', 'remark']
const DATABASE = 16
const PROBE_PAUSE_MS = 10

type JobSizes = Pick<StepContext, 'jobs' | 'jobBytes'>

export const largeCalls: NamedRun = checkRun({
  name: 'large-calls',
  about: 'measure large writes, large replies and the removal of a backlog of jobs, beside Redis',
  flags: {
    only: text('comma-separated steps', Object.keys(steps).join()),
    jobs: count('jobs in the backlog', 40_000),
    jobBytes: count('size of each job', 100),
    restart: toggle('restart the nodes before each call'),
    container: optional(count('memory limit of each node in MiB; the run fails if a node exceeds it', 512)),
  },
  packages: redisPackages,
  check: async ({ only, restart, container, ...sizes }, directory) => {
    const chosen = only.split(',').map((name) => ({ name, step: stepNamed(name) }))
    const nodes = await QuorateNodes.open({ build: thisBuild(), directory, nodes: 3, maxBytes: 4_096 * MIB })
    const redis = await startServers(syncedRedis, 1, path.join(directory, 'redis'))
    const options = container === undefined ? {} : containerOptions(container * MIB, directory)
    const table = new ResultTable(HEADER)
    const failures: string[] = []
    try {
      await nodes.start(options)
      for (const { name, step } of chosen) {
        const redisMs = await inEmptyDatabase(redis.endpoints[0] ?? '', 1, sizes, async (context) => {
          await step.prepare?.(context)
          return (await timed(step, context)).ms
        })
        await inEmptyDatabase(nodes.redisAddress, DATABASE, sizes, async (context) => {
          await step.prepare?.(context)
          if (restart) await nodes.stop().then(() => nodes.start(options))
          const { ms, remark, otherMs, peakBytes, elections } = await observe(nodes, step, context)
          table.add(name, ms, redisMs, otherMs, peakBytes / MIB, elections, remark)
          if (Number.isNaN(ms)) failures.push(`${name}: ${remark}`)
          if (peakBytes > (container ?? Infinity) * MIB)
            failures.push(`${name}: a node exceeded its memory limit`)
        })
      }
    } finally {
      await Promise.all([nodes.end(), redis.kill()])
    }
    table.print('three nodes, --max-bytes 4GiB')
    return failures
  },
})

function stepNamed(name: string): Step {
  const step = steps[name]
  if (step !== undefined) return step
  throw new HarnessUsageError(`--only: "${name}" is none of ${Object.keys(steps).join(', ')}`)
}

async function inEmptyDatabase<Result>(
  address: string,
  db: number,
  sizes: JobSizes,
  work: (context: StepContext) => Promise<Result>,
): Promise<Result> {
  const options = { host: '127.0.0.1', port: Number(address.slice(address.lastIndexOf(':') + 1)), db }
  const connect = (): Redis => new Redis({ ...options, maxRetriesPerRequest: null }).on('error', () => {})
  const redis = connect()
  await redis.flushdb()
  const backlog = new Backlog(options)
  try {
    return await work({ redis, connect, backlog, ...sizes })
  } finally {
    backlog.close()
    redis.disconnect()
  }
}

/** A failed step has no time, and its error is the remark. */
async function timed(step: Step, context: StepContext): Promise<{ ms: number; remark: string }> {
  await context.backlog.count()
  const startedAtMs = performance.now()
  try {
    const remark = (await step.run(context)) ?? ''
    return { ms: performance.now() - startedAtMs, remark }
  } catch (error) {
    return { ms: Number.NaN, remark: String(error) }
  }
}

interface Observation extends Awaited<ReturnType<typeof timed>> {
  readonly otherMs: number
  readonly peakBytes: number
  readonly elections: number
}

function observe(nodes: QuorateNodes, step: Step, context: StepContext): Promise<Observation> {
  return withClient(nodes, async (other) => {
    const key = await nodes.keyOfOtherShard(`{${DATABASE}}`)
    await other.write(key, Buffer.of(0))
    const before = await nodes.counters()
    const peak = new MemoryPeak(nodes.machines)
    const running = timed(step, context)
    const otherMs = await longestWrite(other, key, running)
    peak.stop()
    const elections = (await nodes.counters()).elections - before.elections
    return { ...(await running), otherMs, peakBytes: peak.take(), elections }
  })
}

/** Includes the time for which this process is busy with the measured call. */
async function longestWrite(client: CacheClient, key: string, until: Promise<unknown>): Promise<number> {
  const ended = new AbortController()
  void until.then(() => ended.abort())
  let longestMs = 0
  while (!ended.signal.aborted) {
    const startedAtMs = performance.now()
    await client.write(key, Buffer.of(0))
    longestMs = Math.max(longestMs, performance.now() - startedAtMs)
    await sleep(PROBE_PAUSE_MS)
  }
  return longestMs
}
