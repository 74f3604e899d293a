// Reads the log at a start and writes nothing: docs/internals/storage.md, "Recovery".
import type { Disk } from '@quorate/runtime'
import type { LogIdentity } from './batch.ts'
import { TAIL_BYTES_MAX } from './limits.ts'
import type { LogPosition, RecoveredReplica } from './log.ts'
import { offsetOf, positionOf, segmentOf } from './position.ts'
import type { ReplicaKey } from './record.ts'
import type { ReplicaLog } from './replica-log.ts'
import { ReplicaTable } from './replica-table.ts'
import { Replayer, type TailRecord } from './replay.ts'
import type { Run } from './run.ts'
import { SegmentFiles } from './segment-files.ts'
import { SegmentRows } from './segment-rows.ts'
import { findChain, surveyLog, type SurveyedSegment } from './survey.ts'
import { TailCache } from './tail-cache.ts'

/** The log as it was read. The records in `tail` may still be lost: `startLog` writes them again. */
export interface RecoveredLog {
  readonly identity: LogIdentity
  readonly table: ReplicaTable
  readonly tailCache: TailCache
  readonly rows: SegmentRows
  readonly tail: readonly TailRecord[]
  /** The segments that the log consists of, up to `syncedUpTo`. */
  readonly files: SegmentFiles
  readonly syncedUpTo: LogPosition
  /** How far anything could be read. */
  readonly readUpTo: LogPosition
  /** Segments of earlier boots that are no part of the log: prepared and never used, or written again. */
  readonly discarded: readonly SurveyedSegment[]
  /** Replicas that were condemned before. Only the others need a record of it. */
  readonly quarantinedBefore: ReadonlySet<ReplicaLog>
  readonly hasSegments: boolean
  readonly nextSegment: number
  /** Called for runs that leave a log; the log sets it when it starts. */
  readonly droppedRuns: { onDropped: (run: Run) => void }
}

/** Reads the log. `claims` are the positions up to which the log was synced according to the state store and `node.json`. */
export function recoverLog(
  disk: Disk,
  directory: string,
  identity: LogIdentity,
  claims: readonly LogPosition[],
): RecoveredLog {
  const tailCache = new TailCache(TAIL_BYTES_MAX)
  const droppedRuns = { onDropped: (_run: Run): void => {} }
  const table = new ReplicaTable(tailCache, (run) => droppedRuns.onDropped(run))
  const rows = new SegmentRows()
  const survey = surveyLog(disk, directory, identity, claims)
  const chain = findChain(survey)
  table.recovering = true
  const { tail, quarantined } = new Replayer(survey, identity, table, rows).replay(chain)
  table.recovering = false
  const quarantinedBefore = new Set(table.all().filter((replica) => replica.state === 'condemned'))
  for (const { key, reason } of quarantined) table.quarantine(key, reason)
  for (const replica of table.all()) quarantineOnGap(table, replica)

  const files = new SegmentFiles(disk, directory)
  for (const { segment, end } of chain.links) {
    if (positionOf(segment.number, 0) >= survey.syncedUpTo) continue
    const isNewest = segmentOf(survey.syncedUpTo) === segment.number
    const { number, file } = segment
    const bytes = file.size()
    files.add({ number, file, bytes, end: end ?? (isNewest ? offsetOf(survey.syncedUpTo) : bytes) })
  }
  return {
    identity,
    table,
    tailCache,
    rows,
    tail,
    files,
    syncedUpTo: survey.syncedUpTo,
    readUpTo: survey.readUpTo,
    discarded: survey.segments.filter(({ number }) => files.get(number) === undefined),
    quarantinedBefore,
    hasSegments: survey.segments.length > 0,
    nextSegment:
      Math.max(0, ...survey.segments.map(({ number }) => number), segmentOf(survey.syncedUpTo)) + 1,
    droppedRuns,
  }
}

/** Closes the files of a log that was read and does not start. */
export function closeLog({ files, discarded }: RecoveredLog): void {
  files.closeAll()
  for (const { file } of discarded) file.close()
}

/** Describes a replica to the host. That happens once; afterwards the facts about its entries are dropped. */
export function describeReplica(replica: ReplicaLog): RecoveredReplica {
  const { group, incarnation, state, reason, hardState, configuration, compacted, lastIndex } = replica
  const terms: { firstIndex: number; term: number }[] = []
  let lastStamp = 0
  for (const { facts, firstIndex, lastIndex: last } of replica.runs) {
    if (facts === null) continue
    for (let index = firstIndex; index <= last; index += 1) {
      const term = facts.terms[index - facts.firstIndex] ?? 0
      if (terms.at(-1)?.term !== term) terms.push({ firstIndex: index, term })
      lastStamp = Math.max(lastStamp, facts.stamps[index - facts.firstIndex] ?? 0)
    }
  }
  const configurationEntries = replica.runs.flatMap(({ facts, firstIndex, lastIndex: last }) =>
    (facts?.configurations ?? []).filter(({ index }) => index >= firstIndex && index <= last),
  )
  for (const run of replica.runs) run.facts = null
  const found = { group, incarnation, state, reason, hardState, compacted, lastIndex }
  return { ...found, initialConfiguration: configuration, terms, configurationEntries, lastStamp }
}

function quarantineOnGap(table: ReplicaTable, replica: ReplicaLog): void {
  const gap = replica.gapAt
  const key: ReplicaKey = { group: replica.group, incarnation: replica.incarnation }
  if (gap !== null) table.quarantine(key, `entry ${gap} is missing`)
}
