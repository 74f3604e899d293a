// The table of all replicas in the log. The same rules apply to a record when it is appended and when it is replayed.
import assert from 'node:assert/strict'
import type { HardState } from '@quorate/raft'
import type { LogEntry, ReplicaKey } from './record.ts'
import type { StoredRecord } from './record-codec.ts'
import { ReplicaLog } from './replica-log.ts'
import { createRun, metadataOf, type RecordLocation, type EntryRun } from './entry-run.ts'
import type { TailCache } from './tail-cache.ts'

/** The result of applying a record: either the reason for refusing it, or the entry run that it created, if any. */
export type ApplyResult =
  | { readonly refused: string }
  | { readonly refused: null; readonly run: EntryRun | null }

const DONE: ApplyResult = { refused: null, run: null }

export class ReplicaTable {
  /** Describes damage that may affect any replica on this node. Null if there is no such damage. */
  nodeDamage: string | null = null
  /** True during recovery, when gaps between entries are tolerated and entry metadata is collected. */
  recovering = false
  readonly #replicas = new Map<number, ReplicaLog>()
  readonly #tail: TailCache
  readonly #dropped: (run: EntryRun) => void

  /** `dropped` is called for every run that is removed from a replica's log. */
  constructor(tail: TailCache, dropped: (run: EntryRun) => void) {
    this.#tail = tail
    this.#dropped = dropped
  }

  get(group: number): ReplicaLog | undefined {
    return this.#replicas.get(group)
  }

  /** Returns the replicas in the order of their groups. */
  all(): ReplicaLog[] {
    return [...this.#replicas.values()].toSorted((a, b) => a.group - b.group)
  }

  values(): Iterable<ReplicaLog> {
    return this.#replicas.values()
  }

  /** Applies the record stored at `location`, which is null if the record has not been written yet. A refused record changes nothing. */
  apply(record: StoredRecord, location: RecordLocation | null): ApplyResult {
    switch (record.kind) {
      case 'created':
        return this.#create(record, record.configuration)
      case 'replica':
        return this.#applyRow(record)
      case 'condemned':
        this.quarantine(record, record.reason)
        return DONE
      case 'nodeDamaged':
        this.nodeDamage = record.reason
        return DONE
      case 'entries':
      case 'moved':
      case 'hardState':
      case 'compacted':
      case 'reset':
      case 'removed':
        return this.#applyToReplica(record, location)
    }
  }

  /** Quarantines a replica, adding it to the table if it is unknown. Does nothing if the replica was removed or has a newer incarnation. */
  quarantine(key: ReplicaKey, reason: string): void {
    const known = this.#replicas.get(key.group)
    if (known !== undefined && known.incarnation > key.incarnation) return
    const replica = known?.incarnation === key.incarnation ? known : this.#replace(key, new Uint8Array(0))
    if (replica.state !== 'live') return
    replica.state = 'condemned'
    replica.reason = reason
  }

  #create(key: ReplicaKey, configuration: Uint8Array): ApplyResult {
    const known = this.#replicas.get(key.group)
    if (known !== undefined) {
      if (known.incarnation >= key.incarnation)
        return refused(`${name(key)} is created behind incarnation ${known.incarnation}`)
      if (known.state === 'live')
        return refused(`${name(key)} is created while incarnation ${known.incarnation} lives`)
    }
    this.#replace(key, Uint8Array.from(configuration))
    return DONE
  }

  #replace(key: ReplicaKey, configuration: Uint8Array): ReplicaLog {
    this.#drop(this.#replicas.get(key.group)?.clear() ?? [])
    const replica = new ReplicaLog(key, configuration)
    this.#replicas.set(key.group, replica)
    return replica
  }

  /**
   * Applies the replica state recorded at the start of a segment (its preamble). In the first segment that recovery reads, this initializes
   * the replica. In later segments, it must agree with the records already replayed.
   */
  #applyRow(row: StoredRecord & { readonly kind: 'replica' }): ApplyResult {
    const known = this.#replicas.get(row.group)
    if (known !== undefined && known.incarnation > row.incarnation)
      return refused(`${name(row)} appears after a newer incarnation of that replica`)
    const replica =
      known?.incarnation === row.incarnation ? known : this.#replace(row, Uint8Array.from(row.configuration))
    if (replica.state === 'live') {
      replica.state = row.state
      replica.reason = row.reason
    }
    if (row.state === 'removed') this.#drop(replica.clear())
    const index = row.compacted?.index ?? 0
    if (row.compacted !== null && index >= replica.firstIndex) {
      replica.compacted = { ...row.compacted, configuration: Uint8Array.from(row.compacted.configuration) }
      this.#drop(replica.truncateTo(index))
    }
    return DONE
  }

  #applyToReplica(
    record: StoredRecord & {
      readonly kind: 'entries' | 'moved' | 'hardState' | 'compacted' | 'reset' | 'removed'
    },
    location: RecordLocation | null,
  ): ApplyResult {
    const replica = this.#replicas.get(record.group)
    if (replica?.incarnation !== record.incarnation) {
      // Hard states are applied last within a batch, so their replica may already have been replaced in the same batch.
      const over =
        record.kind === 'hardState' && replica !== undefined && replica.incarnation > record.incarnation
      return over ? DONE : refused(`${name(record)} is unknown to a record of kind ${record.kind}`)
    }
    if (replica.state === 'removed')
      return record.kind === 'hardState' ? DONE : refused(`${name(record)} was removed`)
    switch (record.kind) {
      case 'entries':
        return this.#appendEntries(replica, record.entries, location)
      case 'moved': {
        if (record.entries.every((entry) => entry.index < replica.firstIndex)) return DONE
        const run = this.#newRun(record.entries, location)
        this.#drop(replica.overlay(run))
        this.#drop(replica.truncateTo(replica.firstIndex - 1))
        return { refused: null, run }
      }
      case 'hardState':
        return applyHardState(replica, record.hardState)
      case 'removed':
        replica.state = 'removed'
        this.#drop(replica.clear())
        return DONE
      case 'compacted':
      case 'reset': {
        const { index, term, checkpoint, configuration, configurationIndex } = record
        if (index < replica.firstIndex - 1)
          return refused(`${name(record)}: ${record.kind} goes back to ${index}`)
        if (record.kind === 'compacted' && index > replica.lastIndex && !this.recovering) {
          return refused(`${name(record)}: compacted beyond its log`)
        }
        const own = Uint8Array.from(configuration)
        replica.compacted = { index, term, checkpoint, configurationIndex, configuration: own }
        this.#drop(record.kind === 'reset' ? replica.clear() : replica.truncateTo(index))
        return DONE
      }
    }
  }

  #appendEntries(
    replica: ReplicaLog,
    entries: readonly LogEntry[],
    location: RecordLocation | null,
  ): ApplyResult {
    const first = entries[0]?.index
    if (first === undefined) return refused(`${name(replica)}: a record without entries`)
    if (entries.some((entry, position) => entry.index !== first + position))
      return refused(`${name(replica)}: indexes with gaps`)
    if (first < replica.firstIndex)
      return refused(`${name(replica)}: entry ${first} lies behind the compaction point`)
    // Recovery checks for gaps only at the end, because the missing entries may appear later in a relocated (`moved`) record.
    if (first > replica.lastIndex + 1 && !this.recovering) {
      return refused(`${name(replica)}: entry ${first} does not follow ${replica.lastIndex}`)
    }
    this.#drop(replica.truncateFrom(first))
    const run = this.#newRun(entries, location)
    replica.runs.push(run)
    return { refused: null, run }
  }

  #newRun(entries: readonly LogEntry[], location: RecordLocation | null): EntryRun {
    const run = createRun(entries, location)
    if (this.recovering) run.metadata = metadataOf(entries)
    if (run.entries !== null) this.#tail.add(run)
    return run
  }

  #drop(runs: readonly EntryRun[]): void {
    for (const run of runs) {
      this.#tail.drop(run)
      this.#dropped(run)
    }
  }
}

function applyHardState(replica: ReplicaLog, next: HardState): ApplyResult {
  const { currentTerm, votedFor } = replica.hardState
  if (next.currentTerm < currentTerm)
    return refused(`${name(replica)}: term goes back from ${currentTerm} to ${next.currentTerm}`)
  if (next.currentTerm === currentTerm && votedFor !== null && next.votedFor !== votedFor) {
    return refused(
      `${name(replica)}: vote of term ${currentTerm} changes from ${votedFor} to ${next.votedFor}`,
    )
  }
  assert(Number.isSafeInteger(next.currentTerm))
  replica.hardState = next
  return DONE
}

function refused(reason: string): ApplyResult {
  return { refused: reason }
}

function name(key: ReplicaKey): string {
  return `group ${key.group} incarnation ${key.incarnation}`
}
