// The apply loop alone: how much of the log it takes in one turn.
import { setImmediate as immediate } from 'node:timers/promises'
import type { LogEntry } from '@quorate/storage'
import type { ReplicatedState } from '@quorate/state-machine'
import { expect, test } from 'vitest'
import {
  APPLY_BYTES_PER_TURN,
  ApplyLoop,
  type ApplyTarget,
  LAZY_ENTRIES_MAX,
} from '../../../src/replication/group/apply-loop.ts'
import type { ReplicaHost } from '../../../src/replication/group/host.ts'
import { Turn } from '../../../src/base/turn.ts'
import { fixed } from '../../../src/base/settings.ts'

interface Course {
  /** Entries applied in each turn of the event loop. */
  readonly turns: number[]
  /** How many entries were read from the log. */
  readonly read: number
}

interface Rig {
  readonly loop: ApplyLoop
  readonly state: { readonly appliedIndex: number }
  /** Work that was put off to the end of a turn. */
  readonly next: (() => void)[]
  /** Returns how many entries were read from the log. */
  readonly read: () => number
  /** The newest entry of the log, which is at hand. */
  latest: LogEntry | null
  readonly log: readonly LogEntry[]
}

function manualTurn() {
  const next: (() => void)[] = []
  const turn = new Turn({ endOfTurn: (run) => void next.push(run) }, (error) => expect.fail(error.message))
  return { turn, next }
}

/** Makes a loop over `count` entries of `bytes` each. If `fetches`, each entry has to wait for a row of the store. */
function rig(
  count: number,
  bytes: number,
  fetches: boolean,
  changes = 1,
  { turn, next } = manualTurn(),
): Rig {
  const log = Array.from({ length: count }, (_, at): LogEntry => ({
    index: at + 1,
    term: 1,
    type: 'commands',
    stamp: 1,
    payload: new Uint8Array(bytes),
  }))
  const state = {
    appliedIndex: 0,
    lastVersion: 0,
    scan: null,
    prefetch: () => (fetches ? [new Uint8Array(1)] : []),
    apply: ({ index }: LogEntry) => {
      state.appliedIndex = index
      state.lastVersion += changes
      return []
    },
  }
  let read = 0
  const entries: ReplicaHost['journal']['entries'] = (_group, from, to, maxBytes) => {
    const found = log.slice(from - 1, Math.min(to, from - 1 + Math.max(1, Math.floor(maxBytes / bytes))))
    read += found.length
    return found
  }
  const host = {
    memory: { isFull: false },
    turn,
    store: { getMany: async () => [null] },
    journal: { entries },
  }
  const rigged: { latest: LogEntry | null } = { latest: null }
  const target: Partial<ApplyTarget> = {
    state: () => state as unknown as ReplicatedState,
    generation: () => 1,
    latest: () => rigged.latest,
    isAwaited: () => false,
    wantsChanges: () => false,
    applied: () => {},
    caughtUp: () => {},
    failed: (error) => {
      throw error
    },
  }
  return Object.assign(rigged, {
    loop: new ApplyLoop(host as unknown as ReplicaHost, target as ApplyTarget),
    state,
    next,
    read: () => read,
    log,
  })
}

async function apply(count: number, bytes: number, fetches: boolean = false, changes = 1): Promise<Course> {
  const { loop, state, next, read } = rig(count, bytes, fetches, changes)
  const turns: number[] = []
  let before = 0
  const note = (): void => {
    turns.push(state.appliedIndex - before)
    before = state.appliedIndex
  }
  loop.advance(count)
  while (state.appliedIndex < count) {
    next.shift()?.()
    await immediate()
    note()
  }
  return { turns, read: read() }
}

test('a replica applies a bounded part of its backlog in each turn, so that heartbeats are not delayed (rule 20)', async () => {
  expect((await apply(150, 100)).turns).toEqual([64, 64, 22])
  expect((await apply(3, 4 * APPLY_BYTES_PER_TURN)).turns).toEqual([1, 1, 1])
  expect((await apply(9, APPLY_BYTES_PER_TURN / 4)).turns).toEqual([4, 4, 1])
  expect((await apply(5, 100, false, 1_000)).turns).toEqual([2, 2, 1])
})

test('the shards of a node share one budget, and take turns at it', () => {
  const node = manualTurn()
  const shards = Array.from({ length: 4 }, () => rig(4, 100, false, 1_000, node))
  for (const { loop } of shards) loop.advance(4)
  const turns = Array.from({ length: 5 }, () => {
    node.next.shift()?.()
    return shards.map(({ state }) => state.appliedIndex).join('')
  })
  expect(turns).toEqual(['2000', '4000', '4200', '4220', '4222'])
})

test('an entry whose rows have been read waits for the budget, and does not read them again', async () => {
  const node = manualTurn()
  const shards = Array.from({ length: 3 }, () => rig(1, 100, true, 2_000, node))
  for (const { loop } of shards) loop.advance(1)
  node.next.shift()?.()
  await immediate()
  expect(shards.map(({ loop }) => loop.backlog)).toEqual([0, 1, 1])
  while (node.next.length > 0) node.next.shift()?.()
  expect(shards.map(({ loop }) => loop.backlog)).toEqual([0, 0, 0])
})

test('a quiet shard does not wait for the backlogs of others', () => {
  const node = manualTurn()
  const busy = Array.from({ length: 50 }, () => rig(100, 100, false, 2_000, node))
  const quiet = rig(1, 100, false, 1, node)
  for (let turn = 1; turn <= 3; turn += 1) {
    for (const { loop } of busy) loop.advance(10 * turn)
    if (turn === 3) quiet.loop.advance(1)
    node.next.shift()?.()
  }
  expect(quiet.loop.backlog).toBe(0)
})

test('ordinary batches of many shards are applied in one turn', () => {
  const node = manualTurn()
  const shards = Array.from({ length: 16 }, () => rig(2, 10_000, false, 50, node))
  for (const { loop } of shards) loop.advance(2)
  node.next.shift()?.()
  expect(shards.map(({ loop }) => loop.backlog)).toEqual(shards.map(() => 0))
  expect(node.next).toEqual([])
})

test('a shard that is flushed in every turn does not starve the others', () => {
  const node = manualTurn()
  const [read, other] = [rig(20, 100, false, 2_000, node), rig(2, 100, false, 2_000, node)]
  other.loop.advance(2)
  for (let index = 1; index <= 5; index += 1) {
    read.loop.advance(index)
    read.loop.flush()
    node.next.shift()?.()
  }
  expect(other.loop.backlog).toBe(0)
})

test('each log entry is read from the log once, even if it has to wait for rows', async () => {
  expect((await apply(150, 100)).read).toBe(150)
  expect((await apply(150, 100, true)).read).toBe(150)
})

test("flush applies newly committed entries at once, but at most one turn's share of a backlog", () => {
  const { loop, state } = rig(150, 100, false)
  loop.advance(3)
  loop.flush()
  expect(state.appliedIndex).toBe(3)
  loop.advance(150)
  for (let reads = 0; reads < 100; reads += 1) loop.flush()
  expect(state.appliedIndex).toBe(3 + fixed.applyEntriesPerTurn)
})

test('the newest entry is applied without reading the log if it is next in order', () => {
  const course = rig(3, 100, false)
  const [, , newest] = course.log
  course.latest = newest ?? null
  course.loop.advance(2)
  course.loop.flush()
  expect([course.state.appliedIndex, course.read()]).toEqual([2, 2])
  course.loop.advance(3)
  course.loop.flush()
  expect([course.state.appliedIndex, course.read()]).toEqual([3, 2])
})

test('a short backlog that is left for later is applied by a flush, and a longer one in the same turn', () => {
  const { loop, state, next } = rig(100, 10, false)
  loop.advanceLazily(3)
  expect([next.length, loop.backlog]).toEqual([0, 3])
  loop.flush()
  expect(state.appliedIndex).toBe(3)
  next.shift()?.()
  loop.advanceLazily(3 + LAZY_ENTRIES_MAX)
  expect(next).toEqual([])
  loop.advanceLazily(4 + LAZY_ENTRIES_MAX)
  next.shift()?.()
  expect(loop.backlog).toBe(0)
})
