// Sends runaway scripts to the leader of a shard, and meanwhile reads from another shard that the same node leads. The wait of
// those reads depends on the machine, so the run only prints it, unless `--wait` sets a bound.
import { type Cache, connect } from '@quorate/client'
import { encodeKey, slotOf } from '@quorate/protocol'
import { setTimeout as sleep } from 'node:timers/promises'
import { RespClient, splitArgs } from '../../../shared/store/resp-client.ts'
import { checkRun } from '../../command-line/check-run.ts'
import { count, duration, optional } from '../../../shared/command-line/flags.ts'
import type { NamedRun } from '../../../shared/command-line/named-run.ts'
import type { Machine } from '../../../shared/lab/machine.ts'
import { peakResidentBytes } from '../../processes/memory-use.ts'
import { printLine } from '../../../shared/command-line/output.ts'
import { formatTable } from '../../../shared/command-line/table.ts'
import { QuorateCluster } from '../../store/quorate-cluster.ts'
import { runawayScripts } from './runaway-scripts.ts'

const SERVED_TIMEOUT_MS = 30_000
const READ_INTERVAL_MS = 2
const LIMIT_ERROR = '-ERR the script failed and nothing was done: '

interface Placement {
  readonly leader: Machine
  readonly scriptKey: string
  readonly otherKey: string
}

interface RunawayOutcome {
  readonly reply: string
  /** The value of the script's key afterwards. */
  readonly value: string
  readonly elapsedMs: number
  readonly waitMs: number
  readonly peakBytes: number
}

export const luaRunaways: NamedRun = checkRun({
  name: 'lua-runaways',
  about: 'check that runaway Lua scripts fail, change nothing, and cause no election',
  flags: {
    wait: optional(
      duration('ms', count('fail if another shard waits longer than this many milliseconds', 1)),
    ),
  },
  check: async ({ wait }, directory) => {
    // With more shards than nodes, some node leads two.
    const cluster = await QuorateCluster.open({
      nodes: 3,
      shards: 4,
      directory,
      extraPorts: ['redis'],
      // A planned transfer of leadership would look like an election.
      flags: (machine) => ({ 'balance-leaders-ms': 0, redis: machine.address('redis').listen }),
    })
    try {
      await cluster.start(SERVED_TIMEOUT_MS)
      await using cache = await connect(cluster.endpoints)
      return await sendAll(cluster, cache, wait ?? Infinity)
    } finally {
      await cluster.kill()
    }
  },
})

async function sendAll(cluster: QuorateCluster, cache: Cache, waitMsMax: number): Promise<string[]> {
  const violations: string[] = []
  const rows: string[][] = []
  let longestWaitMs = 0
  for (const [name, script] of Object.entries(runawayScripts)) {
    const before = await cluster.sumOfTerms()
    const { reply, value, elapsedMs, waitMs, peakBytes } = await measure(
      script,
      await place(cluster, cache),
      cache,
    )
    const after = await cluster.sumOfTerms()
    if (!reply.startsWith(LIMIT_ERROR)) violations.push(`${name}: the reply is ${reply.slice(0, 200)}`)
    if (value !== '"before"') violations.push(`${name}: the key has changed to ${value}`)
    if (after !== before) violations.push(`${name}: the terms rose by ${after - before}`)
    if (waitMs > waitMsMax) violations.push(`${name}: another shard waited ${waitMs.toFixed(0)} ms`)
    longestWaitMs = Math.max(longestWaitMs, waitMs)
    const figures = [elapsedMs, waitMs, peakBytes / 2 ** 20].map((figure) => figure.toFixed(0))
    rows.push([name, ...figures, reply.replace(LIMIT_ERROR, '').split(',')[0] ?? ''])
  }
  printLine(formatTable(['script', 'error after ms', 'longest wait ms', 'peak MiB so far', 'error'], rows))
  printLine(`another shard waited at most ${longestWaitMs.toFixed(0)} ms`)
  return violations
}

async function measure(
  script: string,
  { leader, scriptKey, otherKey }: Placement,
  cache: Cache,
): Promise<RunawayOutcome> {
  const client = await RespClient.open(Number(new URL(`redis://${leader.address('redis').listen}`).port))
  const evaluate = (source: string): Promise<string> =>
    client.request(['eval', source, '1', scriptKey].map((word) => Buffer.from(word)))
  try {
    await Promise.all([evaluate("redis.call('set', KEYS[1], 'before')"), cache.get(otherKey)])
    const ended = new AbortController()
    const startMs = performance.now()
    const [reply, waitMs] = await Promise.all([
      evaluate(`redis.call('set', KEYS[1], 'changed') ${script}`).finally(() => ended.abort()),
      longestRead(cache, otherKey, ended.signal),
    ])
    const elapsedMs = performance.now() - startMs
    const value = await client.request(splitArgs(`get ${scriptKey}`))
    return { reply, value, elapsedMs, waitMs, peakBytes: peakResidentBytes(leader.pid) }
  } finally {
    client.close()
  }
}

async function longestRead(cache: Cache, key: string, signal: AbortSignal): Promise<number> {
  let longestMs = 0
  while (!signal.aborted) {
    const startMs = performance.now()
    await cache.get(key)
    longestMs = Math.max(longestMs, performance.now() - startMs)
    await sleep(READ_INTERVAL_MS)
  }
  return longestMs
}

async function place(cluster: QuorateCluster, cache: Cache): Promise<Placement> {
  const { slots } = cache.shardMap()
  const keys = Array.from({ length: 1_000 }, (_, index) => `key${index}`)
  for (const { id, shards } of await cluster.statuses()) {
    const [scriptKey, otherKey] = shards
      .filter(({ role }) => role === 'leader')
      .flatMap(({ group }) => keys.find((key) => slots[slotOf(encodeKey(key))] === group) ?? [])
    if (scriptKey !== undefined && otherKey !== undefined)
      return { leader: cluster.machine(id), scriptKey, otherKey }
  }
  throw new Error('no node leads two shards')
}
