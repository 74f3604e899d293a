// Step 3 of the recovery (docs/internals/storage.md, "Recovery"): what was read is written again, in a new segment, before anything
// relies on it.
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
 * Opens the segment of this boot. Its first batch is valid only as a whole: the preamble with the state up to the known end of the synced
 * log, every record above that end, and the replicas that were condemned. Nothing is ever appended to an older segment: what a torn tail
 * left there would come back as entries. Rejects with `DiskError`.
 */
export async function startLog(recovered: RecoveredLog, options: LogOptions): Promise<SegmentedLog> {
  const { disk, directory, segmentBytes } = options
  const { table, tailCache, rows, files, identity } = recovered
  const bytes = Math.min(segmentBytes, BOOT_SEGMENT_BYTES)
  const prepared = await makeFirstSegment(options, recovered.nextSegment, bytes)
  const builder = new BatchBuilder(identity)
  const end = await writeOpening(recovered, prepared, builder)
  const current = { ...prepared, end }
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
    return await makeSegment(disk, directory, number, bytes)
  } catch (error) {
    // The file holds only zeros. If it stayed, each further start would take more of the little space.
    removeIfPossible(disk, `${directory}/${segmentName(number)}`)
    if (!isDiskFullError(error) || !releaseSpace()) throw error
    return makeFirstSegment(options, number + 1, bytes)
  }
}

function removeIfPossible(disk: Disk, file: string): void {
  try {
    if (disk.exists(file)) disk.unlink(file)
  } catch {
    // The caller gets the first error, which matters more.
  }
}

/** Writes and syncs the first batch; returns its end. */
async function writeOpening(
  recovered: RecoveredLog,
  { file, number }: PreparedSegment,
  builder: BatchBuilder,
): Promise<number> {
  const { rows, tail, table, syncedUpTo } = recovered
  const preamble = rows.records()
  const newRecords = [...tail.map(({ record }) => record), ...quarantineRecords(recovered)]
  const { bytes, offsets } = builder.build({
    segment: number,
    offset: 0,
    opensSegment: true,
    syncedUpTo,
    firstSegment: oldestNeeded(table.values(), number),
    records: [...preamble, ...newRecords],
  })
  file.write([bytes], 0)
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
  return bytes.length
}

/** Returns records of the replicas that this start condemned, and of the node if it was. */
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
