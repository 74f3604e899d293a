// How often real nodes copy a value of 20 kB, so that no copy is added unnoticed. A failure lists the functions that have copied.
// The test counts JavaScript's copying functions, and so sees neither loops nor native code.
import { randomBytes } from 'node:crypto'
import { readFileSync, rmSync } from 'node:fs'
import path from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { type Cache, connect } from '@quorate/client'
import { afterAll, beforeAll, expect, it, vi } from 'vitest'
import type { Machine } from '../../src/shared/lab/machine.ts'
import { makeWorkDirectory, removeWorkDirectory } from '../../src/real/processes/work-directory.ts'
import type { QuorateCluster } from '../../src/real/store/quorate-cluster.ts'
import { mainLeaderOf, startWithRedisPorts } from '../../src/real/store/redis-port-cluster.ts'
import { RespClient } from '../../src/shared/store/resp-client.ts'

type Call = 'set' | 'get' | 'SET' | 'GET'

interface Copies {
  readonly total: number
  readonly callers: readonly string[]
}

/** Calls that begin together share a frame and a log entry. A write includes its checkpoint. If you remove a copy, lower its number. */
const rows: readonly (readonly [call: Call, atOnce: number, leader: number, follower: number])[] = [
  ['set', 1, 2, 2],
  ['set', 2, 2, 2],
  ['get', 1, 1, 0],
  ['get', 2, 1, 0],
  ['SET', 1, 6, 2],
  ['SET', 2, 6, 2],
  ['GET', 1, 3, 0],
  ['GET', 2, 3, 0],
]

const VALUE_BYTES = 20_000
const CALLS = 24
const SHARD = 1
const ATTEMPTS_MAX = 10
const POLL_MS = 5
const TIMEOUT_MS = 30_000
const value = randomBytes(VALUE_BYTES / 2).toString('hex')
const directory = makeWorkDirectory('copies')

let cluster: QuorateCluster
let leader: Machine
let cache: Cache
let port: RespClient
let written = 0

const newKey = (): string => `key-${(written += 1)}`
const calls: Record<Call, (count: number) => Promise<unknown>> = {
  set: (count) => Promise.all(Array.from({ length: count }, () => cache.set(newKey(), value))),
  get: (count) =>
    Promise.all(
      Array.from({ length: count }, async (_, at) => expect(await cache.get(`key-${at + 1}`)).toBe(value)),
    ),
  SET: (count) =>
    pipeline(
      Array.from({ length: count }, () => ['SET', newKey(), value]),
      '+OK',
    ),
  GET: (count) =>
    pipeline(
      Array.from({ length: count }, (_, at) => ['GET', `key-${at + 3}`]),
      `"${value}"`,
    ),
}

beforeAll(async () => {
  const nodeArguments = ['--require', path.resolve(import.meta.dirname, '../support/copy-counter.cjs')]
  cluster = await startWithRedisPorts(
    { nodes: 3, shards: 1, directory, nodeArguments },
    { 'checkpoint-ms-min': 50, 'checkpoint-ms-max': 100, 'balance-leaders-ms': 0 },
  )
  leader = await mainLeaderOf(cluster)
  cache = await connect(cluster.endpoints, { timeout: TIMEOUT_MS })
  port = await RespClient.open(Number(leader.address('redis').listen.split(':').at(-1)))
  await calls.set(2)
  await calls.SET(2)
  await waitUntilStored()
})

afterAll(async () => {
  port.close()
  await cache.close()
  await cluster.kill()
  removeWorkDirectory(directory)
})

it.each(rows)(
  '%s, %i at once, makes %i copies at the leader and %i at a follower',
  async (call, atOnce, ...expected) => {
    const [atLeader, ...atFollowers] = await countCopies(call, atOnce)
    // The kernel may still divide a frame between two reads, which only adds copies.
    const counted = [atLeader, atFollowers.toSorted((one, other) => one.total - other.total)[0]]
    expect(
      counted.map((one) => Math.round(one?.total ?? Number.NaN)),
      JSON.stringify(counted, null, 2),
    ).toEqual(expected)
  },
)

/** Returns each node's copies, first those of the leader. Counts again only if the leader has changed, never because of the result. */
async function countCopies(call: Call, atOnce: number): Promise<Copies[]> {
  const nodes = [...new Set([leader, ...cluster.machines])]
  for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
    const term = await termOfLeader()
    if (term === undefined) {
      // A transfer can fail on a busy machine. The next attempt repeats it.
      await cache.admin.transferLeader(SHARD, leader.name).catch(() => sleep(1_000))
      continue
    }
    await Promise.all(nodes.map(takeCopies))
    for (let done = 0; done < CALLS; done += atOnce) {
      await calls[call](atOnce)
      if (call === 'set' || call === 'SET') await waitUntilReplicated()
    }
    await waitUntilStored()
    const copies = await Promise.all(nodes.map(takeCopies))
    if ((await termOfLeader()) === term) return copies
  }
  throw new Error(`${leader.name} did not lead throughout any of ${ATTEMPTS_MAX} attempts`)
}

/** Returns undefined if `leader` no longer leads. */
async function termOfLeader(): Promise<number | undefined> {
  const status = (await cluster.statuses()).find(({ id }) => id === leader.name)
  return status?.shards.find(({ group, role }) => group === SHARD && role === 'leader')?.term
}

/** A follower that lagged would read several frames at once, and would have to join those that span two reads. */
async function waitUntilReplicated(): Promise<void> {
  await cluster.waitFor(
    'all logs are equally long',
    TIMEOUT_MS,
    (statuses) => {
      const ends = statuses.map(({ shards }) => shards.find(({ group }) => group === SHARD)?.lastIndex)
      return ends.length === cluster.machines.length && new Set(ends).size === 1
    },
    POLL_MS,
  )
}

async function pipeline(commands: readonly (readonly string[])[], reply: string): Promise<void> {
  port.send(...commands.map((words) => words.map((word) => Buffer.from(word))))
  for (const _ of commands) expect(await port.next()).toBe(reply)
}

/** Waits until each node has written all values to its store, and has merged them into its clean entries. */
async function waitUntilStored(): Promise<void> {
  await cluster.waitFor(
    'all values are stored',
    TIMEOUT_MS,
    (statuses) =>
      statuses.filter(({ memory }) => (memory?.entryBytes ?? 0) >= written * VALUE_BYTES).length ===
      cluster.machines.length,
  )
}

/** Returns the node's copies for each call since the last time, in total and by caller. */
async function takeCopies(node: Machine): Promise<Copies> {
  const file = path.join(node.disk.directory, 'copies.json')
  for (const pid of node.pids) process.kill(pid, 'SIGWINCH')
  const text = await vi.waitFor(() => readFileSync(file, 'utf8'), { timeout: TIMEOUT_MS, interval: POLL_MS })
  rmSync(file)
  const copies = Object.entries(JSON.parse(text) as Record<string, number>).map(
    ([caller, bytes]) => [caller, bytes / CALLS / VALUE_BYTES] as const,
  )
  return {
    total: copies.reduce((sum, [, count]) => sum + count, 0),
    callers: copies.map(([caller, count]) => `${count.toFixed(2)} ${caller}`),
  }
}
