// Reads entries of a group, from memory or from the segments.
import { intactRecordBytes, readRecord } from './record-codec.ts'
import { seedAt } from './checksum.ts'
import { tryRead } from './try-read.ts'
import type { LogIdentity } from './batch.ts'
import { KEPT_BUFFER_BYTES_MAX } from './limits.ts'
import { DamageError } from './log.ts'
import type { LogEntry } from './record.ts'
import type { ReplicaLog } from './replica-log.ts'
import type { EntryRun } from './entry-run.ts'
import { type SegmentFiles, segmentName } from './segment-files.ts'

export class EntryReader {
  readonly #identity: LogIdentity
  readonly #files: SegmentFiles
  /** Caches the most recently read record, because a lagging follower is sent one record's entries in several pieces. */
  #lastRead: {
    readonly run: EntryRun
    readonly location: EntryRun['location']
    readonly entries: readonly LogEntry[]
  } | null = null

  constructor(identity: LogIdentity, files: SegmentFiles) {
    this.#identity = identity
    this.#files = files
  }

  /** Implements `WriteAheadLog.entries`. */
  read(replica: ReplicaLog, from: number, to: number, bytesMax: number): LogEntry[] | null {
    if (replica.state === 'removed' || from < replica.firstIndex || from > replica.lastIndex) return null
    const found: LogEntry[] = []
    let bytes = 0
    for (let index = from; index <= Math.min(to, replica.lastIndex);) {
      const run = replica.runAt(index)
      if (run === null) return found.length === 0 ? null : found
      // Do not read a large record only to find that its entry does not fit.
      if (found.length > 0 && isLarge(run) && bytesMax <= KEPT_BUFFER_BYTES_MAX) return found
      for (const entry of this.entriesOf(replica, run)) {
        if (entry.index < index || entry.index > Math.min(to, run.lastIndex)) continue
        bytes += entry.payload.byteLength
        if (bytes > bytesMax && found.length > 0) return found
        found.push(entry)
      }
      index = run.lastIndex + 1
    }
    return found
  }

  /** Returns all entries in the run's record. Entries outside the run's index range have been truncated from the group's log. */
  entriesOf(replica: ReplicaLog, run: EntryRun): readonly LogEntry[] {
    if (run.entries !== null) return run.entries
    if (this.#lastRead?.run === run && this.#lastRead.location === run.location) return this.#lastRead.entries
    const entries = this.#readRecord(replica, run)
    if (!isLarge(run)) this.#lastRead = { run, location: run.location, entries }
    return entries
  }

  #readRecord(replica: ReplicaLog, { location, firstIndex, lastIndex }: EntryRun): readonly LogEntry[] {
    const segment = location === null ? undefined : this.#files.get(location.segment)
    if (location === null || segment === undefined)
      throw new DamageError(`entry ${firstIndex} is not in any log segment`)
    const where = `${segmentName(location.segment)} at offset ${location.offset}`
    const bytes = tryRead(segment.file, location.offset, location.bytes)
    if (bytes === null)
      throw new DamageError(
        `the disk cannot read entries from index ${firstIndex} of group ${replica.group} in ${where}`,
      )
    const start = seedAt(this.#identity.seed, location.segment, location.offset)
    const intact = intactRecordBytes(bytes, 0, bytes.length, start) === location.bytes
    const record = intact ? readRecord(bytes, 0) : null
    const isEntries = record?.kind === 'entries' || record?.kind === 'moved'
    const isSameReplica = record?.group === replica.group && record.incarnation === replica.incarnation
    if (!isEntries || !isSameReplica || (record.entries.at(-1)?.index ?? 0) < lastIndex) {
      throw new DamageError(
        `entries from index ${firstIndex} of group ${replica.group} in ${where} fail their checksum`,
      )
    }
    return record.entries
  }
}

const isLarge = ({ location }: EntryRun): boolean =>
  location !== null && location.bytes > KEPT_BUFFER_BYTES_MAX
