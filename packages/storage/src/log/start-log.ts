// Step 3 of recovery (docs/internals/storage.md, "Recovery"): rewrites the recovered state to a new segment before the node relies on it.
//
// After `kill -9`, the bytes just read may exist only in the page cache. The node therefore syncs the copy before it talks to peers.
import type { Disk } from '@quorate/runtime'
import { isDiskFullError } from '../failure.ts'
import { BatchBuilder } from './batch.ts'
import { EntryReader } from './entry-reader.ts'
import { BOOT_SEGMENT_BYTES } from './limits.ts'
import type { LogOptions } from './log-options.ts'
import { oldestNeeded } from './reclaim.ts'
import { recordBytes, type StoredRecord } from './record-codec.ts'
import type { RecoveredLog } from './recover.ts'
import { segmentName } from './segment-files.ts'
import { makeSegment, type PreparedSegment, SegmentPreallocator } from './segment-preallocator.ts'
import { capacityOf, SegmentedLog } from './write-ahead-log.ts'

/**
 * Starts the log in a new segment. Appending to a segment from an earlier boot could make the remains of a torn tail reappear as entries.
 * Rejects with `DiskError`.
 *
 * The segment's first batch is atomic, and contains:
 * - the preamble, with the replicas' state as of the last known sync;
 * - every record past that sync;
 * - a record for each newly quarantined replica.
 */
export async function startLog(recovered: RecoveredLog, options: LogOptions): Promise<SegmentedLog> {
  const { disk, directory, segmentBytes } = options
  const { table, tailCache, rows, files, identity } = recovered
  const bytes = Math.min(segmentBytes, BOOT_SEGMENT_BYTES)
  const prepared = await makeFirstSegment(options, recovered.nextSegment, bytes)
  const builder = new BatchBuilder(identity)
  const end = await writeOpening(recovered, prepared, builder)
  const current = { number: prepared.number, file: prepared.file, bytes: prepared.bytes, end }
  files.add(current)
  tailCache.trim()
  for (const { number, file } of recovered.discarded) {
    file.close()
    disk.unlink(`${directory}/${segmentName(number)}`)
  }
  if (recovered.discarded.length > 0) await disk.syncDirectory(directory)

  const preallocator = new SegmentPreallocator({
    disk,
    directory,
    segmentBytes,
    firstNumber: prepared.number + 1,
    clock: options.clock,
    releaseSpace: options.releaseSpace,
    onLowSpace: options.onLowSpace,
    ready: () => log.segmentReady(),
    noSpace: () => log.noSpace(),
    failed: (error) => log.fail(error),
  })
  const reader = new EntryReader(identity, files)
  const capacity = capacityOf(bytes, end)
  const log = new SegmentedLog(options, {
    table,
    tailCache,
    rows,
    files,
    reader,
    builder,
    preallocator,
    current,
    capacity,
  })
  recovered.droppedRuns.onDropped = (run) => log.runDropped(run)
  preallocator.refill()
  return log
}

async function makeFirstSegment(
  options: LogOptions,
  number: number,
  bytes: number,
): Promise<PreparedSegment> {
  const { disk, directory, releaseSpace } = options
  try {
    return await makeSegment(options, number, bytes)
  } catch (error) {
    // Delete the partial file, which holds only zeros. Otherwise each failed startup would use up more of the remaining space.
    removeIfPossible(disk, `${directory}/${segmentName(number)}`)
    if (!isDiskFullError(error) || !releaseSpace()) throw error
    return makeFirstSegment(options, number + 1, bytes)
  }
}

function removeIfPossible(disk: Disk, file: string): void {
  try {
    if (disk.exists(file)) disk.unlink(file)
  } catch {
    // Ignore this error, so that the caller reports the original error, which matters more.
  }
}

/** Writes and syncs the segment's first batch, and returns its end offset. */
async function writeOpening(
  recovered: RecoveredLog,
  { file, number }: PreparedSegment,
  builder: BatchBuilder,
): Promise<number> {
  const { rows, tail, table, syncedUpTo } = recovered
  const preamble = rows.records()
  const newRecords = [...tail.map(({ record }) => record), ...quarantineRecords(recovered)]
  const { pieces, bytes, offsets } = builder.build({
    segment: number,
    offset: 0,
    opensSegment: true,
    syncedUpTo,
    firstSegment: oldestNeeded(table.values(), number),
    records: [...preamble, ...newRecords],
  })
  file.write(pieces, 0)
  await file.datasync()
  tail.forEach(({ record, run }, index) => {
    if (run !== null)
      run.location = {
        segment: number,
        offset: offsets[preamble.length + index] ?? 0,
        bytes: recordBytes(record),
      }
  })
  for (const record of newRecords) rows.apply(record)
  return bytes
}

/** Returns a record for each replica quarantined during this startup, and a `nodeDamaged` record if the whole node is damaged. */
function quarantineRecords({ table, quarantinedBefore }: RecoveredLog): StoredRecord[] {
  const records: StoredRecord[] = []
  if (table.nodeDamage !== null) {
    records.push({ kind: 'nodeDamaged', group: 0, incarnation: 0, reason: table.nodeDamage })
  }
  for (const replica of table.all()) {
    if (replica.state !== 'condemned' || quarantinedBefore.has(replica)) continue
    const { group, incarnation, reason } = replica
    records.push({ kind: 'condemned', group, incarnation, reason: reason ?? 'damaged' })
  }
  return records
}
