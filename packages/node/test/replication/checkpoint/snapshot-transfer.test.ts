// A snapshot on its way: a window of chunks that are lost, late, repeated or interrupted. Each end is reported once.
import type { SnapshotFrame } from '@quorate/protocol'
import { limits } from '@quorate/protocol'
import { DamagedRowError, type StateRow } from '@quorate/storage'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import {
  SNAPSHOT_BYTES_PER_MS,
  SnapshotThrottle,
} from '../../../src/replication/checkpoint/snapshot-throttle.ts'
import { fixed } from '../../../src/base/settings.ts'
import { SnapshotWorld } from '../../support/snapshot-world.ts'
import { SNAPSHOT_WINDOW_BYTES } from '../../../src/replication/checkpoint/snapshot-sender.ts'
import {
  SNAPSHOT_RETENTION_MS,
  SNAPSHOT_RETENTION_BYTES,
} from '../../../src/replication/checkpoint/log-retention.ts'

/** The snapshot has 40 chunks of 100 kB, and one that says that it is the last. */
const ROWS = 400
const CHUNKS = 41

async function installed(world: SnapshotWorld): Promise<void> {
  await world.until(() => world.reports.length > 0)
  expect([world.reports, world.installs, world.rowsInstalled]).toEqual([['snapshotSent'], 1, ROWS])
  expect(world.leader.store.openViews).toBe(0)
}

const numbers = (world: SnapshotWorld): number[] => world.chunks.map(({ chunk }) => chunk)

describe('a snapshot', () => {
  it('each chunk of a snapshot is sent once, with no more chunks in flight than the window allows', async () => {
    const world = new SnapshotWorld(ROWS)
    world.follower.store.writeMs = 20
    let most = 0
    const seen = new Set<string>()
    world.conditions = (frame) => {
      if (frame.type === 'snapshotChunk') {
        const stored = Math.max(0, ...world.answers.map(({ nextChunk }) => nextChunk))
        most = Math.max(most, frame.chunk + 1 - stored)
        seen.add(frame.snapshot.id)
      }
      return [1]
    }
    world.want()
    await installed(world)
    expect(numbers(world)).toEqual(Array.from({ length: CHUNKS }, (_, at) => at))
    expect(most).toBeGreaterThan(4)
    expect(most).toBeLessThanOrEqual(Math.ceil(SNAPSHOT_WINDOW_BYTES / 100_000) + 1)
    expect(most).toBeLessThanOrEqual(limits.snapshotChunksAhead + 1)
    expect(seen.size).toBe(1)
  })

  it.each([
    [true, 'snapshotSent'],
    [false, 'snapshotFailed'],
  ])(
    'a snapshot that has waited for a permit starts only if its peer is still active: %s',
    async (isActive, report) => {
      const world = new SnapshotWorld(ROWS)
      const [release] = Array.from({ length: 4 }, () => world.traffic.acquire(() => {}))
      world.want()
      let hasNextStarted = false
      world.traffic.acquire(() => (hasNextStarted = true))
      world.leader.isPeerActive = isActive
      release()
      await world.until(() => hasNextStarted)
      expect([world.reports, world.chunks.length > 0]).toEqual([[report], isActive])
    },
  )

  it('an interrupted snapshot resumes after the last chunk that the receiver has', async () => {
    const world = new SnapshotWorld(ROWS)
    world.want()
    for (let round = 1; round <= 4; round += 1) {
      await world.until(() => world.chunks.length > round * 12)
      world.conditions = () => []
      await world.time.run(2_000)
      world.conditions = () => [1]
    }
    await installed(world)
    expect(new Set(world.chunks.map(({ snapshot }) => snapshot.id)).size).toBe(1)
    // Each interruption cost its window, and a few requests.
    expect(world.chunks.length).toBeLessThan(CHUNKS + 4 * 18)
  })

  it('a snapshot that gets no answer for a long time fails once, and the next snapshot starts from the beginning', async () => {
    const world = new SnapshotWorld(ROWS)
    world.want()
    await world.until(() => world.chunks.length > 12)
    world.conditions = () => []
    await world.until(() => world.reports.length > 0, 2 * fixed.snapshotSilentMs)
    await world.time.run(20_000)
    expect([world.reports, world.installs, world.leader.store.openViews]).toEqual([['snapshotFailed'], 0, 0])
    world.conditions = () => [1]
    world.leader.steps.length = 0
    world.want()
    await installed(world)
    // The follower has dropped the rows of the first snapshot.
    expect(world.follower.store.dropped).toContain(1)
  })

  it('a snapshot fails if its receiver restarts, and the next snapshot succeeds', async () => {
    const world = new SnapshotWorld(ROWS)
    world.want()
    await world.until(() => world.chunks.length > 20)
    world.restartFollower()
    await world.until(() => world.reports.length > 0, 5_000)
    expect(world.reports).toEqual(['snapshotFailed'])
    world.leader.steps.length = 0
    world.want()
    await installed(world)
  })

  it('C13: the sender waits for a slow installation as long as the receiver keeps answering', async () => {
    const world = new SnapshotWorld(ROWS)
    world.follower.store.checkpointMs = 5 * fixed.snapshotSilentMs
    world.want()
    await world.until(() => world.reports.length > 0, 10 * fixed.snapshotSilentMs)
    await installed(world)
    expect(new Set(world.chunks.map(({ snapshot }) => snapshot.id)).size).toBe(1)
  })

  it.each([
    ['that has a corrupt row', (rows: StateRow[]) => void rows[0]?.value.fill(1, 0, 1)],
    ['that lacks a row', (rows: StateRow[]) => void rows.pop()],
  ])(
    'C9: a snapshot with a chunk %s fails on both sides, and the next snapshot succeeds',
    async (_what, spoil) => {
      const world = new SnapshotWorld(ROWS)
      world.conditions = (frame) => {
        if (frame.type === 'snapshotChunk' && frame.chunk === 9 && frame.snapshot.id === 'snapshot-1')
          spoil(frame.rows as unknown as StateRow[])
        return [1]
      }
      world.want()
      await world.until(() => world.reports.length > 0)
      expect([world.reports, world.installs, world.follower.store.dropped]).toEqual([
        ['snapshotFailed'],
        0,
        [1],
      ])
      world.leader.store.generations.get(1)?.forEach(({ value }) => value.fill(0))
      world.leader.steps.length = 0
      world.want()
      await installed(world)
    },
  )

  it('damage in the rows that a snapshot replaces does not halt the node', async () => {
    const world = new SnapshotWorld(ROWS)
    world.follower.store.dropGeneration = () => Promise.reject(new DamagedRowError(7, 'rot'))
    world.want()
    await installed(world)
    expect(world.follower.events).toEqual(['snapshot_installed', 'stray_rows_damaged'])
  })

  it('C8: repeated and late chunks of an installed snapshot do not install it again', async () => {
    const world = new SnapshotWorld(ROWS)
    world.want()
    await installed(world)
    const first = [...world.chunks]
    // Every chunk of the snapshot comes once more.
    for (const chunk of first) world.receiver.receive(chunk)
    await world.time.run(1_000)
    expect([world.installs, world.rowsInstalled]).toEqual([1, ROWS])
    // The core wants another snapshot at once. One of the same state is there already; a newer one is installed.
    world.want()
    await world.until(() => world.reports.length > 1)
    world.index = 60
    world.want()
    await world.until(() => world.reports.length > 2)
    // Late chunks of the first snapshot come after the third.
    expect([world.reports, world.installs]).toEqual([['snapshotSent', 'snapshotSent', 'snapshotSent'], 2])
    for (const chunk of first) world.receiver.receive(chunk)
    await world.time.run(1_000)
    expect([world.installs, world.rowsInstalled]).toEqual([2, ROWS])
  })

  it('B14 C4: a snapshot of a state that the receiver already has counts as installed, even if an answer was lost', async () => {
    const world = new SnapshotWorld(ROWS)
    world.conditions = (frame) =>
      frame.type === 'snapshotAnswer' && frame.outcome === 'installed' ? [] : [1]
    world.want()
    await world.until(() => world.reports.length === 1, 2 * fixed.snapshotSilentMs)
    expect(world.installs).toBe(1)
    world.conditions = () => [1]
    world.want()
    await world.until(() => world.reports.length === 2)
    expect([world.reports, world.installs]).toEqual([['snapshotFailed', 'snapshotSent'], 1])
    // The snapshot also counts if the receiver got there by other means while it was on its way.
    world.index = 60
    world.want()
    await world.until(() => world.chunks.some(({ snapshot, chunk }) => snapshot.index === 60 && chunk > 20))
    world.follower.raft.commitIndex = 70
    await world.until(() => world.reports.length === 3)
    expect([world.reports[2], world.installs, world.follower.store.dropped.length]).toEqual([
      'snapshotSent',
      1,
      2,
    ])
  })

  it.each([
    ["holds a snapshot's last entry keeps the later entries", 2, 'compacted'],
    ["conflicts with a snapshot's last entry is reset", 1, 'reset'],
    ["ends before a snapshot's last entry is reset", null, 'reset'],
  ])('rules 3, 14: a log that %s, and the core is told after the sync', async (_what, term, record) => {
    const world = new SnapshotWorld(ROWS)
    world.follower.termThere = term
    world.want()
    await installed(world)
    expect(world.follower.order).toEqual([record, 'synced', 'snapshotInstalled'])
  })

  it('a candidate steps down before it installs a snapshot, and a leader refuses the snapshot', async () => {
    for (const role of ['candidate', 'preCandidate'] as const) {
      const world = new SnapshotWorld(ROWS)
      world.follower.raft.role = role
      world.want()
      await installed(world)
      expect(world.follower.steps.map(({ type }) => type)).toEqual(['stepDown', 'snapshotInstalled'])
    }
    const world = new SnapshotWorld(ROWS)
    world.follower.raft.role = 'leader'
    world.follower.isLeader = true
    world.want()
    await world.until(() => world.reports.length > 0)
    expect([world.reports, world.follower.steps]).toEqual([['snapshotFailed'], []])
  })

  it('a snapshot is not disturbed by late chunks from earlier snapshots, a deposed leader or other senders', async () => {
    const world = new SnapshotWorld(ROWS)
    world.want()
    await world.until(() => world.chunks.length > 12)
    const late = [...world.chunks]
    world.sender.stop()
    world.index = 60
    world.leader.steps.length = 0
    world.want()
    await world.until(() =>
      world.chunks.some(({ snapshot, chunk }) => snapshot.id !== 'snapshot-1' && chunk > 5),
    )
    const own = world.chunks.filter(({ snapshot }) => snapshot.id === 'snapshot-2')
    for (const chunk of late) world.receiver.receive(chunk)
    for (const chunk of late)
      world.receiver.receive({ ...chunk, snapshot: { ...chunk.snapshot, id: 'unknown' } })
    for (const chunk of own) world.receiver.receive({ ...chunk, from: 9 })
    for (const chunk of own)
      world.receiver.receive({ ...chunk, term: 2, snapshot: { ...chunk.snapshot, id: 'old' } })
    await installed(world)
    // The store has dropped the rows of the unfinished snapshot, and those of the state before.
    expect(world.follower.store.dropped).toEqual([1, 0])
  })

  it('each snapshot ends exactly once, even if frames are lost, repeated, delayed and reordered', async () => {
    await fc.assert(
      fc.property(fc.iterator(fc.integer({ min: 0, max: 99 }), { minLength: Infinity }), async (draws) => {
        const world = new SnapshotWorld(60)
        const draw = (): number => draws.next().value ?? 0
        world.conditions = (_frame: SnapshotFrame) => {
          const fate = draw()
          if (fate < 15) return []
          if (fate < 40) return [1 + draw() / 2, 1 + draw() * 20]
          return [1 + draw() / 5]
        }
        for (let round = 1; round <= 3; round += 1) {
          world.index += 10
          world.want()
          await world.until(() => world.reports.length === round)
        }
        world.conditions = () => [1]
        world.index += 10
        world.want()
        await world.until(() => world.reports.length === 4)
        // The installed rows are always one whole snapshot.
        expect([world.rowsInstalled, world.reports.at(-1)]).toEqual([60, 'snapshotSent'])
        expect(world.leader.store.openViews).toBe(0)
        await world.time.run(10_000)
        expect([world.reports.length, world.rowsInstalled]).toEqual([4, 60])
      }),
      { numRuns: 25 },
    )
  })
})

describe('log retention during a snapshot', () => {
  it('the log is retained during a snapshot for up to ten minutes or 1 GiB, and the snapshot is then abandoned', async () => {
    for (const grow of [0, SNAPSHOT_RETENTION_BYTES]) {
      const world = new SnapshotWorld(ROWS)
      // The receiver never gets to the end.
      world.follower.store.checkpointMs = 10 * SNAPSHOT_RETENTION_MS
      world.leader.logBytes = 5_000_000
      world.want()
      expect(world.sender.compactionIndexMax).toBe(0)
      await world.time.run(SNAPSHOT_RETENTION_MS - 1_000)
      expect([world.sender.compactionIndexMax, world.reports]).toEqual([50, []])
      world.leader.logBytes += grow - 1
      await world.time.run(600)
      expect(world.reports).toEqual([])
      world.leader.logBytes += 1
      await world.time.run(grow === 0 ? 2_000 : 600)
      expect([world.sender.compactionIndexMax, world.reports]).toEqual([Infinity, ['snapshotFailed']])
      expect(world.leader.events).toContain('snapshot_given_up')
    }
  })
})

describe('log retention with spare disk space', () => {
  it('the log is retained beyond 1 GiB during a snapshot if the disk has room, so that large snapshots can finish', async () => {
    const world = new SnapshotWorld(ROWS)
    world.follower.store.checkpointMs = 10 * SNAPSHOT_RETENTION_MS
    world.roomBytes = 2 * SNAPSHOT_RETENTION_BYTES
    world.want()
    await world.time.run(1_000)
    world.leader.logBytes += world.roomBytes
    await world.time.run(1_000)
    expect([world.sender.compactionIndexMax, world.reports]).toEqual([50, []])
    world.leader.logBytes += 1
    await world.time.run(1_000)
    expect([world.sender.compactionIndexMax, world.reports]).toEqual([Infinity, ['snapshotFailed']])
  })
})

describe('log retention after a snapshot', () => {
  /** Installs a snapshot up to index 50. What the receiver acknowledges from there on is `matchIndex`. */
  async function following(): Promise<SnapshotWorld> {
    const world = new SnapshotWorld(ROWS)
    world.leader.matchIndex = 50
    world.want()
    await installed(world)
    return world
  }

  it("C15: after a snapshot, the log is retained from the receiver's match index on while the receiver catches up", async () => {
    const world = await following()
    expect(world.sender.compactionIndexMax).toBe(50)
    for (let index = 51; index < 90; index += 1) {
      await world.time.run(fixed.snapshotSilentMs - 1)
      world.leader.matchIndex = index
      expect(world.sender.compactionIndexMax).toBe(index)
    }
  })

  it('log retention ends if the receiver is removed, silent or too slow, or if the sender stops leading', async () => {
    const ends: ((world: SnapshotWorld) => unknown)[] = [
      (world) => (world.leader.matchIndex = null),
      (world) => world.time.run(fixed.snapshotSilentMs + 1),
      (world) => (world.leader.logBytes += SNAPSHOT_RETENTION_BYTES),
      (world) => world.sender.stop(),
    ]
    for (const end of ends) {
      const world = await following()
      expect(world.sender.compactionIndexMax).toBe(50)
      await end(world)
      expect(world.sender.compactionIndexMax).toBe(Infinity)
    }
    // A receiver that acknowledges now and then has ten minutes, which include the snapshot's own time.
    const world = await following()
    for (let passed = 0; passed < SNAPSHOT_RETENTION_MS; passed += 5_000) {
      expect(world.sender.compactionIndexMax).toBeLessThan(Infinity)
      await world.time.run(5_000)
      world.leader.matchIndex = (world.leader.matchIndex ?? 0) + 1
    }
    expect(world.sender.compactionIndexMax).toBe(Infinity)
  })
})

describe('the snapshots of a node', () => {
  it('a node sends at most four snapshots at a time, and each finished snapshot frees its place once', () => {
    const traffic = new SnapshotThrottle()
    const started: number[] = []
    const leave = Array.from({ length: 8 }, (_, at) => traffic.acquire(() => started.push(at)))
    expect(started).toEqual([0, 1, 2, 3])
    // A snapshot that gives up while it waits never starts.
    leave[4]?.()
    leave[0]?.()
    leave[0]?.()
    expect(started).toEqual([0, 1, 2, 3, 5])
    for (const end of leave) end()
    expect(started).toEqual([0, 1, 2, 3, 5, 6, 7])
    for (let at = 8; at < 12; at += 1) traffic.acquire(() => started.push(at))
    expect(started).toHaveLength(11)
  })

  it('a node sends snapshots no faster than their rate limit', () => {
    const traffic = new SnapshotThrottle()
    expect(traffic.throttle(SNAPSHOT_BYTES_PER_MS * 10, 1_000)).toBe(0)
    expect(traffic.throttle(SNAPSHOT_BYTES_PER_MS, 1_004)).toBeCloseTo(6)
    expect(traffic.throttle(1, 1_004)).toBeCloseTo(7)
    expect(traffic.throttle(1, 5_000)).toBe(0)
  })

  it('a snapshot rate that an operator sets takes effect at once', () => {
    let bytesPerSecond = 1_048_576
    const traffic = new SnapshotThrottle(() => bytesPerSecond)
    expect(traffic.throttle(100 * 1_048_576, 1_000)).toBe(0)
    expect(traffic.throttle(1, 1_000)).toBeCloseTo(100_000)
    bytesPerSecond = 0
    expect(traffic.throttle(1, 2_000)).toBeLessThan(2_000)
  })
})
