// The log never deletes an entry that is still needed (A4), and no group can keep all of the log for ever.
import { expect, onTestFinished, test, vi } from 'vitest'
import { ReplicaTable } from '../../src/log/replica-table.ts'
import { KEPT_BUFFER_BYTES_MAX, REWRITE_RUNS_MAX } from '../../src/log/limits.ts'
import { selectRunsToRelocate } from '../../src/log/reclaim.ts'
import { ReplicaLog } from '../../src/log/replica-log.ts'
import { createRun } from '../../src/log/entry-run.ts'
import type { Storage } from '../../src/storage.ts'
import {
  compacted,
  created,
  DIRECTORY,
  entries,
  entry,
  hardState,
  head,
  key,
  logOf,
  replicaOf,
  Rig,
} from './rig.ts'

/** Appends to group 2 as much as fills about one segment for every 5 entries, and compacts it. */
async function churn(rig: Rig, storage: Storage, from: number, to: number, compacting = true): Promise<void> {
  for (let index = from; index <= to; index += 1) {
    await rig.put(storage, entries(2, index, index, 1, 12_000))
    if (!compacting || index % 5 !== 0) continue
    rig.content.checkpointNumber += 1
    rig.content.checkpointPosition = storage.log.syncedPosition
    rig.content.heads = [...rig.content.heads.filter(({ group }) => group !== 2), head(2, index)]
    await rig.put(storage, compacted(2, index, 1, rig.content.checkpointNumber))
  }
  await rig.idle()
}

test('A4: an idle group keeps its term, vote, tombstone and compaction point when its segments are deleted', async () => {
  const rig = new Rig()
  const storage = await rig.open()
  rig.content.checkpointNumber = 1
  rig.content.heads = [head(1, 3)]
  await rig.put(storage, created(1), hardState(1, 9, 2), entries(1, 1, 3, 9), compacted(1, 3, 9, 1))
  await rig.put(storage, created(2), created(3, 4), { kind: 'removed', ...key(3, 4) })
  await churn(rig, storage, 1, 60)
  expect(rig.world.paths()).not.toContain(`${DIRECTORY}/log/log-00000001.seg`)
  expect(storage.log.stats.segments).toBeLessThan(6)
  for (let boot = 0; boot < 2; boot += 1) {
    rig.world.crash({ powerLoss: true })
    const again = await rig.open()
    expect(replicaOf(again, 1)).toMatchObject({
      state: 'live',
      hardState: { currentTerm: 9, votedFor: 2 },
      compacted: { index: 3, term: 9, checkpoint: 1, configurationIndex: 1 },
      lastIndex: 3,
    })
    expect(Buffer.from(replicaOf(again, 1)?.initialConfiguration ?? []).toString()).toBe('configuration of 1')
    expect(replicaOf(again, 3)).toMatchObject({ state: 'removed', incarnation: 4 })
    expect(again.log.stats.segments).toBeLessThan(8)
  }
})

test('G7: a segment is deleted only after the preamble that replaces it is synced, so a failed sync loses nothing', async () => {
  let failures = 0
  const untilSyncFails = async (nth: number): Promise<Rig> => {
    const rig = new Rig({ seed: nth })
    const storage = await rig.open()
    await rig.put(storage, created(1), hardState(1, 9, 2), created(2))
    rig.world.failNext('sync', nth, 'EIO')
    for (let from = 1; from <= 30 && rig.failures.length === 0; from += 5)
      await churn(rig, storage, from, from + 4)
    return rig
  }
  let rig = await untilSyncFails(1)
  while (rig.failures.length > 0) {
    failures += 1
    rig.world.crash({ powerLoss: true })
    const again = await rig.open()
    expect(again.damage).toBeNull()
    expect(again.replicas.map(({ log }) => log.state)).toEqual(['live', 'live'])
    expect(replicaOf(again, 1)?.hardState).toEqual({ currentTerm: 9, votedFor: 2 })
    rig = await untilSyncFails(failures + 1)
  }
  expect(failures).toBeGreaterThan(40)
  expect(rig.world.paths()).not.toContain(`${DIRECTORY}/log/log-00000001.seg`)
})

test('the few records of a group that cannot compact are copied forward, so the log stays bounded', async () => {
  const rig = new Rig()
  const storage = await rig.open()
  await rig.put(
    storage,
    created(1),
    entries(1, 1, 3, 1),
    entries(1, 4, 6, 1),
    entries(1, 5, 7, 2),
    created(2),
  )
  const expected = logOf(storage, 1)
  await churn(rig, storage, 1, 120)
  expect(storage.log.stats.segments).toBeLessThan(9)
  expect(rig.world.paths()).not.toContain(`${DIRECTORY}/log/log-00000001.seg`)
  expect(logOf(storage, 1)).toEqual(expected)
  for (let boot = 0; boot < 2; boot += 1) {
    rig.world.crash({ powerLoss: true })
    const again = await rig.open()
    expect(replicaOf(again, 1)?.state).toBe('live')
    expect(logOf(again, 1)).toEqual(expected)
  }
})

test('a record larger than a segment is read back, copied forward and recovered', async () => {
  const rig = new Rig()
  const storage = await rig.open()
  const { payload } = entry(1, 1, 200_000)
  const isIntact = ({ log }: Storage): boolean =>
    Buffer.compare(log.entries(1, 1, 1, 1)?.[0]?.payload ?? Buffer.alloc(0), payload) === 0
  await rig.put(storage, created(1), entries(1, 1, 1, 1, payload.length), created(2))
  await churn(rig, storage, 1, 120)
  expect(storage.log.stats.segments).toBeLessThan(12)
  expect(isIntact(storage)).toBe(true)
  rig.world.crash({ powerLoss: true })
  expect(isIntact(await rig.open())).toBe(true)
})

test('the log keeps no copy of a very large entry that it has read, and reads it apart from smaller entries', async () => {
  const rig = new Rig()
  const storage = await rig.open()
  await rig.put(storage, created(1), entries(1, 1, 1, 1), entries(1, 2, 2, 1, KEPT_BUFFER_BYTES_MAX))
  await rig.idle()
  const [first, second] = [1, 2].map(() => storage.log.entries(1, 2, 2, 1)?.[0]?.payload)
  expect([first?.length, first === second]).toEqual([KEPT_BUFFER_BYTES_MAX, false])
  expect(storage.log.entries(1, 1, 2, 1_000)?.length).toBe(1)
})

test("C6: copying a group's old entries forward does not undo a concurrent truncation or compaction", async () => {
  const changes = [
    { records: [entries(1, 5, 7, 2)], left: ['1/1', '2/1', '3/1', '4/1', '5/2', '6/2', '7/2'] },
    { records: [compacted(1, 4, 1, 1)], left: ['5/1', '6/1'] },
    { records: [compacted(1, 4, 1, 1), entries(1, 6, 6, 3)], left: ['5/1', '6/3'] },
  ]
  let writtenAgain = 0
  for (const { records, left } of changes) {
    // In each run these records come a little earlier or later than the segment into which the log writes old records again.
    for (let at = 12; at <= 32; at += 1) {
      const rig = new Rig({ retainBytes: 1 })
      const storage = await rig.open()
      rig.content.checkpointNumber = 1
      rig.content.heads = [head(1, 4)]
      await rig.put(storage, created(1), entries(1, 1, 6, 1), created(2))
      await churn(rig, storage, 1, at)
      for (const record of records) storage.log.append(record)
      await churn(rig, storage, at + 1, at + 8)
      if (!rig.world.paths().includes(`${DIRECTORY}/log/log-00000001.seg`)) writtenAgain += 1
      const first = Number(left[0]?.split('/')[0])
      const live = storage.log.entries(1, first, first + 9, Number.MAX_SAFE_INTEGER)
      expect(
        live?.map(({ index, term }) => `${index}/${term}`),
        `changed behind ${at}`,
      ).toEqual(left)
      rig.world.crash({ powerLoss: true })
      expect(logOf(await rig.open(), 1), `changed behind ${at}, after a crash`).toEqual(left)
    }
  }
  expect(writtenAgain).toBeGreaterThan(30)
})

test('an idle log deletes the segments that a compaction has freed, without waiting for more writes', async () => {
  // The result must not depend on how full the newest segment is.
  for (let last = 58; last <= 62; last += 1) {
    const rig = new Rig({ retainBytes: 128 * 1024 })
    const storage = await rig.open()
    await rig.put(storage, created(2))
    await churn(rig, storage, 1, last, false)
    expect(storage.log.stats.segments).toBeGreaterThan(10)
    rig.content.checkpointNumber = 1
    rig.content.heads = [head(2, last)]
    await rig.put(storage, compacted(2, last, 1, 1))
    await rig.idle()
    expect(storage.log.stats.segments).toBeLessThan(4)
    const { batches } = storage.log.stats
    await rig.idle()
    expect(storage.log.stats.batches).toBe(batches)
    rig.world.crash({ powerLoss: true })
    expect(replicaOf(await rig.open(), 2)).toMatchObject({ state: 'live', lastIndex: last })
  }
})

test('a log with pauses between its writes keeps most of a segment for followers, and stays within three', async () => {
  const segmentBytes = 512 * 1024
  const rig = new Rig({ segmentBytes, retainBytes: 2 * segmentBytes })
  const storage = await rig.open()
  await rig.put(storage, created(2))
  /** The bytes that had been written before each entry. */
  const writtenBefore = [0]
  const retainedBytes: number[] = []
  for (let index = 1; index <= 400; index += 1) {
    writtenBefore.push(storage.log.stats.bytesWritten)
    await rig.put(storage, entries(2, index, index, 1, 6_000))
    for (const wanted of storage.log.compactionWanted()) {
      rig.content.checkpointNumber += 1
      rig.content.heads = [head(2, index)]
      await rig.put(storage, compacted(2, wanted.index, 1, rig.content.checkpointNumber))
      retainedBytes.push(storage.log.stats.bytesWritten - (writtenBefore[wanted.index] ?? 0))
    }
    await rig.idle()
    expect(storage.log.stats.segments).toBeLessThanOrEqual(3)
  }
  expect(retainedBytes.length).toBeGreaterThan(5)
  expect(Math.min(...retainedBytes)).toBeGreaterThan(0.9 * segmentBytes)
})

test.each([
  { does: 'starts no new segment if that would only recycle', payloadBytes: 60_000, removed: 0 },
  { does: 'starts a new segment if that deletes', payloadBytes: 200_000, removed: 1 },
])('an idle log $does an old one', async ({ payloadBytes, removed }) => {
  const rig = new Rig({ segmentBytes: 128 * 1024, retainBytes: 0 })
  const storage = await rig.open()
  await rig.put(storage, created(2))
  await rig.put(storage, entries(2, 1, 1, 1, payloadBytes))
  await rig.idle()
  await rig.put(storage, entries(2, 2, 2, 1, 80_000))
  await rig.idle()
  expect(storage.log.stats.segments).toBe(2)
  const before = rig.segments()
  await rig.put(storage, compacted(2, 1, 1, 1))
  await rig.idle()
  expect(before.filter((name) => !rig.segments().includes(name))).toHaveLength(removed)
})

test('the markers of an idle log search its entries again only after a compaction', async () => {
  const rig = new Rig({ segmentBytes: 128 * 1024, retainBytes: 0 })
  const storage = await rig.open()
  const putAndIdle = (record: Parameters<Rig['put']>[1]) => rig.put(storage, record).then(() => rig.idle())
  await putAndIdle(created(2))
  await putAndIdle(entries(2, 1, 1, 1, 60_000))
  await putAndIdle(entries(2, 2, 2, 1, 80_000))
  await putAndIdle(compacted(2, 1, 1, 1))
  const [oldest] = rig.segments()
  const searches = vi.spyOn(ReplicaTable.prototype, 'values')
  onTestFinished(() => searches.mockRestore())
  await putAndIdle(entries(2, 3, 3, 1, 10))
  expect(searches).not.toHaveBeenCalled()
  await putAndIdle(compacted(2, 3, 1, 1))
  expect(rig.segments()).not.toContain(oldest)
})

test('a log with an extended retention neither asks for compaction nor copies records, until the extension ends', async () => {
  const rig = new Rig({ retainBytes: 128 * 1024 })
  const storage = await rig.open()
  storage.log.extendRetention(2 * 1024 * 1024)
  await rig.put(storage, created(1), entries(1, 1, 2, 1), created(2))
  await churn(rig, storage, 1, 60)
  expect(storage.log.compactionWanted()).toEqual([])
  expect(rig.world.paths()).toContain(`${DIRECTORY}/log/log-00000001.seg`)
  storage.log.extendRetention(0)
  expect(storage.log.compactionWanted()).toMatchObject([{ group: 1, index: 2 }])
})

test('a log beyond its retention size asks for compaction, first of the group with the oldest entries', async () => {
  const rig = new Rig({ retainBytes: 128 * 1024 })
  const storage = await rig.open()
  await rig.put(storage, created(1), created(2), created(3), entries(3, 1, 2, 1))
  expect(storage.log.compactionWanted()).toEqual([])
  await churn(rig, storage, 1, 10, false)
  await churn(rig, storage, 11, 20, false)
  await rig.put(storage, entries(1, 1, 1, 1))
  const wanted = storage.log.compactionWanted()
  expect(wanted.map(({ group }) => group)).toEqual([2, 3])
  expect(wanted[0]?.index).toBeGreaterThan(3)
  expect(wanted[0]?.index).toBeLessThan(15)
  expect(wanted[1]?.index).toBe(2)
})

test('segments are deleted or recycled strictly oldest first', async () => {
  const rig = new Rig()
  const storage = await rig.open()
  await rig.put(storage, created(2))
  const gone: string[] = []
  rig.world.onBoundary = (operation, path) => {
    if ((operation === 'unlink' || operation === 'rename') && path.endsWith('.seg')) gone.push(path)
  }
  await churn(rig, storage, 1, 80)
  expect(gone.length).toBeGreaterThan(5)
  expect(gone).toEqual(gone.toSorted())
})

test('an obsolete segment is recycled as the next segment, and its old records are never read again', async () => {
  const rig = new Rig()
  const storage = await rig.open()
  await rig.put(storage, created(2))
  const done = { create: 0, rename: 0 }
  rig.world.onBoundary = (operation, path) => {
    if ((operation === 'create' || operation === 'rename') && path.endsWith('.seg')) done[operation] += 1
  }
  await churn(rig, storage, 1, 203)
  expect(done.rename).toBeGreaterThan(done.create)
  rig.world.crash({ powerLoss: false })
  const again = await rig.open()
  expect(logOf(again, 2)).toEqual(['201/1', '202/1', '203/1'])
  expect(again.damage).toBeNull()
})

test('a segment preallocated by an earlier boot is discarded, and its number is never reused', async () => {
  const rig = new Rig()
  const seen = new Set<string>()
  const segments = (): string[] =>
    rig.world.disk.exists(`${DIRECTORY}/log`)
      ? rig.world.disk.list(`${DIRECTORY}/log`).filter((name) => name.endsWith('.seg'))
      : []
  for (let boot = 0; boot < 4; boot += 1) {
    const before = segments()
    await rig.open()
    await rig.idle()
    const made = segments().filter((name) => !before.includes(name))
    expect(made).toHaveLength(2)
    for (const file of made) {
      expect(seen).not.toContain(file)
      seen.add(file)
    }
    rig.world.crash({ powerLoss: boot % 2 === 0 })
  }
})

test('uncompacted records that exceed a quarter of a segment are copied out of the oldest segment in several steps', async () => {
  const rig = new Rig()
  const storage = await rig.open()
  await rig.put(storage, created(1), created(2))
  for (let index = 1; index <= 5; index += 1) await rig.put(storage, entries(1, index, index, 1, 8000))
  await rig.put(storage, { kind: 'condemned', ...key(1), reason: 'diverged' })
  const expected = logOf(storage, 1)
  await churn(rig, storage, 1, 100)
  const segments = storage.log.stats.segments
  await churn(rig, storage, 101, 300)
  expect(storage.log.stats.segments).toBeLessThanOrEqual(segments + 4)
  expect(storage.log.stats.segments).toBeLessThan(16)
  expect(logOf(storage, 1)).toEqual(expected)
  rig.world.crash({ powerLoss: true })
  const again = await rig.open()
  expect(replicaOf(again, 1)).toMatchObject({ state: 'condemned', reason: 'diverged' })
  expect(logOf(again, 1)).toEqual(expected)
})

test('one roll of the log copies a bounded number of records, however many records pin the oldest segment', () => {
  const replica = new ReplicaLog(key(1), new Uint8Array(0))
  for (let index = 1; index <= 3 * REWRITE_RUNS_MAX; index += 1) {
    replica.runs.push(createRun([entry(index, 1)], { segment: 1, offset: index * 4096, bytes: 100 }))
  }
  const file = new Rig().world.disk.create('/unused')
  const segments = [1, 2].map((number) => ({ number, file, bytes: 64 * 1024 * 1024, end: 64 * 1024 * 1024 }))
  const chosen = selectRunsToRelocate([replica], segments, 1, 16 * 1024 * 1024)
  expect(chosen).toHaveLength(REWRITE_RUNS_MAX)
  expect(chosen.at(-1)?.run.firstIndex).toBe(REWRITE_RUNS_MAX)
  for (const { run } of chosen) run.moving = true
  expect(selectRunsToRelocate([replica], segments, 1, 16 * 1024 * 1024)[0]?.run.firstIndex).toBe(
    REWRITE_RUNS_MAX + 1,
  )
  // If all of the log is needed, nothing is copied.
  const full = segments.map((segment) => ({ ...segment, bytes: 1024 * 1024, end: 1024 * 1024 }))
  expect(selectRunsToRelocate([replica], full, 1, 16 * 1024 * 1024)).toEqual([])
})
