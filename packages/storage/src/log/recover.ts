// Reads the log at startup, without writing anything: docs/internals/storage.md, "Recovery".
//
// The next batch proves that a batch was synced. An idle log therefore writes an empty batch after 10 ms, and when it closes. If the
// node crashes within those 10 ms, damage to the last batch looks like a torn tail, and only peers can notice the loss.
import path from 'node:path'
import type { Disk } from '@quorate/runtime'
import type { LogIdentity } from './batch.ts'
import { TAIL_BYTES_MAX } from './limits.ts'
import type { LogPosition, RecoveredReplica } from './log.ts'
import { offsetOf, positionOf, segmentOf } from './position.ts'
import type { ReplicaKey } from './record.ts'
import type { ReplicaLog } from './replica-log.ts'
import { ReplicaTable } from './replica-table.ts'
import { Replayer, type TailRecord } from './replay.ts'
import type { EntryRun } from './entry-run.ts'
import { SegmentFiles } from './segment-files.ts'
import { SegmentPreamble } from './segment-preamble.ts'
import { findChain, scanLog, type ScannedSegment, shortSegments } from './scan-log.ts'
import { TailCache } from './tail-cache.ts'

/** Data of replicas that is not in the directory. Unlike damage, this may end, for example when a copy of the directory is complete. */
export interface MissingData {
  /** Names the file. */
  readonly reason: string
  readonly replicas: readonly ReplicaKey[]
}

/** The result of reading the log. The records in `tail` may not be durable yet, so `startLog` rewrites them. */
export interface RecoveredLog {
  readonly identity: LogIdentity
  readonly table: ReplicaTable
  readonly tailCache: TailCache
  readonly rows: SegmentPreamble
  readonly tail: readonly TailRecord[]
  /** The segments that the log consists of, up to `syncedUpTo`. */
  readonly files: SegmentFiles
  readonly syncedUpTo: LogPosition
  /** The end of the newest batch with a readable header. */
  readonly readUpTo: LogPosition
  /**
   * Segments from earlier boots that are not part of the log, because they were preallocated but never used, or their records are rewritten
   * elsewhere.
   */
  readonly discarded: readonly ScannedSegment[]
  /** Replicas whose quarantine is already recorded in the log. Only newly quarantined replicas need a new record. */
  readonly quarantinedBefore: ReadonlySet<ReplicaLog>
  /** The missing or short segments whose loss no earlier start has recorded. `table` already shows their replicas as quarantined. */
  readonly missing: readonly MissingData[]
  readonly hasSegments: boolean
  readonly nextSegment: number
  /** Holds the callback for runs that are dropped from a replica's log. The write-ahead log sets the callback when it starts. */
  readonly droppedRuns: { onDropped: (run: EntryRun) => void }
}

/** Reads the log. `syncedPositions` are the positions up to which the log was synced according to the state store and `node.json`. */
export function recoverLog(
  disk: Disk,
  directory: string,
  identity: LogIdentity,
  syncedPositions: readonly LogPosition[],
): RecoveredLog {
  const tailCache = new TailCache(TAIL_BYTES_MAX)
  const droppedRuns = { onDropped: (_run: EntryRun): void => {} }
  const table = new ReplicaTable(tailCache, (run) => droppedRuns.onDropped(run))
  const rows = new SegmentPreamble()
  const scan = scanLog(disk, directory, identity, syncedPositions)
  const chain = findChain(scan)
  table.recovering = true
  const { tail, quarantined, wasDamaged } = new Replayer(scan, identity, table, rows).replay(chain)
  table.recovering = false
  const quarantinedBefore = new Set(table.all().filter((replica) => replica.state === 'condemned'))
  for (const { key, reason } of quarantined) table.quarantine(key, reason)
  for (const replica of table.all()) quarantineOnGap(table, replica)
  const replicas = table.all().filter(({ state }) => state !== 'removed')
  const missing = (wasDamaged ? [] : shortSegments(scan, chain)).map((reason) => ({
    reason: `${directory}${path.sep}${reason}`,
    replicas,
  }))
  // The segment after the newest one was preallocated. If it is missing, its number stays unused: otherwise the blank file could arrive
  // later with a copy of the directory, and replace a segment with records.
  const preallocated = scan.syncedUpTo === 0 ? 0 : segmentOf(scan.syncedUpTo) + 1

  const files = new SegmentFiles(disk, directory)
  for (const { segment, end } of chain.links) {
    if (positionOf(segment.number, 0) >= scan.syncedUpTo) continue
    const isNewest = segmentOf(scan.syncedUpTo) === segment.number
    const { number, file } = segment
    const bytes = file.size()
    files.add({ number, file, bytes, end: end ?? (isNewest ? offsetOf(scan.syncedUpTo) : bytes) })
  }
  return {
    identity,
    table,
    tailCache,
    rows,
    tail,
    files,
    syncedUpTo: scan.syncedUpTo,
    readUpTo: scan.readUpTo,
    discarded: scan.segments.filter(({ number }) => files.get(number) === undefined),
    quarantinedBefore,
    missing,
    hasSegments: scan.segments.length > 0,
    nextSegment: Math.max(0, ...scan.segments.map(({ number }) => number), preallocated) + 1,
    droppedRuns,
  }
}

/** Closes the files of a recovered log that will not be started. */
export function closeLog({ files, discarded }: RecoveredLog): void {
  files.closeAll()
  for (const { file } of discarded) file.close()
}

/** Summarizes a recovered replica for the host. Call it only once per replica, because it discards the entry metadata. */
export function describeReplica(replica: ReplicaLog): RecoveredReplica {
  const { group, incarnation, state, reason, hardState, configuration, compacted, lastIndex } = replica
  const terms: { firstIndex: number; term: number }[] = []
  let lastStamp = 0
  for (const { metadata, firstIndex, lastIndex: last } of replica.runs) {
    if (metadata === null) continue
    for (let index = firstIndex; index <= last; index += 1) {
      const term = metadata.terms[index - metadata.firstIndex] ?? 0
      if (terms.at(-1)?.term !== term) terms.push({ firstIndex: index, term })
      lastStamp = Math.max(lastStamp, metadata.stamps[index - metadata.firstIndex] ?? 0)
    }
  }
  const configurationEntries = replica.runs.flatMap(({ metadata, firstIndex, lastIndex: last }) =>
    (metadata?.configurations ?? []).filter(({ index }) => index >= firstIndex && index <= last),
  )
  for (const run of replica.runs) run.metadata = null
  const found = { group, incarnation, state, reason, hardState, compacted, lastIndex }
  return { ...found, initialConfiguration: configuration, terms, configurationEntries, lastStamp }
}

function quarantineOnGap(table: ReplicaTable, replica: ReplicaLog): void {
  const gap = replica.gapAt
  const key: ReplicaKey = { group: replica.group, incarnation: replica.incarnation }
  if (gap !== null) table.quarantine(key, `entry ${gap} is missing`)
}
