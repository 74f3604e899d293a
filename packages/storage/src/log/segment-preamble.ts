// Builds the preamble that starts each segment: the state of every replica after all records written so far.
import type { HardState } from '@quorate/raft'
import type { ReplicaKey } from './record.ts'
import type { ReplicaRow, StoredRecord } from './record-codec.ts'
import type { ReplicaLog } from './replica-log.ts'

interface Row {
  readonly key: ReplicaKey
  readonly row: ReplicaRow
  readonly hardState: HardState
}

const NO_VOTE: HardState = { currentTerm: 0, votedFor: null }
const NEW_ROW: ReplicaRow = { state: 'live', reason: null, configuration: new Uint8Array(0), compacted: null }

/**
 * Tracks the replica state that is repeated at the start of each segment. Without this preamble, deleting an old segment would delete the
 * term and vote of an idle group (A4).
 *
 * Unlike `ReplicaTable`, this class ignores records that are queued but not yet written. They will follow the preamble on disk, so a
 * preamble that already reflected them would conflict with them during replay.
 */
export class SegmentPreamble {
  readonly #rows = new Map<number, Row>()
  #nodeDamage: string | null = null

  /** Loads the replica state that recovery found. */
  load(replicas: Iterable<ReplicaLog>, nodeDamage: string | null): void {
    this.#nodeDamage = nodeDamage
    for (const { group, incarnation, row, hardState } of replicas) {
      this.#rows.set(group, { key: { group, incarnation }, row, hardState })
    }
  }

  /** Updates the state with a record that has been written. */
  apply(record: StoredRecord): void {
    switch (record.kind) {
      case 'entries':
      case 'moved':
      case 'replica':
        return
      case 'nodeDamaged':
        this.#nodeDamage = record.reason
        return
      case 'created':
        return this.#put(
          record,
          { ...NEW_ROW, configuration: Uint8Array.from(record.configuration) },
          NO_VOTE,
        )
      case 'condemned': {
        const known = this.#known(record)
        if (known !== null && known.row.state !== 'live') return
        return this.#put(
          record,
          { ...(known?.row ?? NEW_ROW), state: 'condemned', reason: record.reason },
          known?.hardState ?? NO_VOTE,
        )
      }
      case 'hardState':
      case 'removed':
      case 'compacted':
      case 'reset': {
        const known = this.#known(record)
        if (known === null) return
        if (record.kind === 'hardState') return this.#put(record, known.row, record.hardState)
        if (record.kind === 'removed')
          return this.#put(record, { ...known.row, state: 'removed' }, known.hardState)
        const { index, term, checkpoint, configurationIndex } = record
        const configuration = Uint8Array.from(record.configuration)
        const compacted = { index, term, checkpoint, configurationIndex, configuration }
        return this.#put(record, { ...known.row, compacted }, known.hardState)
      }
    }
  }

  /** Returns the records of the preamble. */
  records(): StoredRecord[] {
    const records: StoredRecord[] = []
    if (this.#nodeDamage !== null) {
      records.push({ kind: 'nodeDamaged', group: 0, incarnation: 0, reason: this.#nodeDamage })
    }
    for (const { key, row, hardState } of this.#rows.values()) {
      records.push({ kind: 'replica', ...key, ...row }, { kind: 'hardState', ...key, hardState })
    }
    return records
  }

  #known(key: ReplicaKey): Row | null {
    const known = this.#rows.get(key.group)
    return known?.key.incarnation === key.incarnation ? known : null
  }

  #put({ group, incarnation }: ReplicaKey, row: ReplicaRow, hardState: HardState): void {
    const known = this.#rows.get(group)
    if (known !== undefined && known.key.incarnation > incarnation) return
    this.#rows.set(group, { key: { group, incarnation }, row, hardState })
  }
}
