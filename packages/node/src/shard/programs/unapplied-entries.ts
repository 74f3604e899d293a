// The log entries that a leader has appended and not yet applied, as far as it can predict them (docs/internals/programs.md, "Running
// ahead"). An entry is decoded only when a batch is about to run ahead of it, so a shard without programs decodes none.
import assert from 'node:assert/strict'
import { limits } from '@quorate/protocol'
import { IN_FLIGHT_MAX } from '@quorate/runtime'
import type { PendingAttempts } from '@quorate/state-machine'
import type { Requester } from '../../base/requests.ts'
import type { Proposals } from '../../replication/group/proposals.ts'
import { type BatchEffects, type PredictedSections, predictSections } from './predict-entry.ts'

/** A batch runs ahead of at most this much log (1 MiB), because it may have to decode all of it in one turn. */
const PAYLOAD_BYTES_MAX = limits.entryBytes
/** The estimated microseconds for decoding one key. */
const KEY_WORK = 1
/** A batch runs ahead of at most this many bytes of predicted values (16 MiB), which stay in memory until they are applied. */
export const VALUE_BYTES_MAX = 16_777_216

export interface UnappliedEntry {
  readonly index: number
  /** Null unless the entry begins with the `effects` section of a batch. */
  readonly batch: BatchEffects | null
  readonly sections: PredictedSections
}

export function attemptsOf(entries: readonly UnappliedEntry[]): PendingAttempts[] {
  const attempts: PendingAttempts[] = []
  for (const { batch, sections } of entries) {
    if (batch !== null) attempts.push(batch.attempts)
    attempts.push(sections.attempts)
  }
  return attempts
}

export interface ProposedBatch {
  readonly effects: BatchEffects
  /** The requester of its section, by which the section is recognized in the log. */
  readonly requester: Requester
  readonly sectionBytes: number
}

export interface UnappliedEntriesDeps {
  readonly proposals: Pick<Proposals, 'appendedAt'>
  readonly raft: { readonly lastIndex: number }
  readonly state: { readonly appliedIndex: number }
}

export class UnappliedEntries {
  readonly #replica: UnappliedEntriesDeps
  /** Invariant: consecutive entries of this leader's term, and the first directly follows the applied index. */
  readonly #entries: UnappliedEntry[] = []
  /** The unapplied batches, by the index at which each must be appended. */
  readonly #batches = new Map<number, ProposedBatch>()
  /** No batch runs until this index is applied. */
  #waitsFor = 0

  constructor(replica: UnappliedEntriesDeps) {
    this.#replica = replica
  }

  /** Oldest first. It is always the same array, so a suspended batch sees the entries leave as they are applied. */
  get entries(): readonly UnappliedEntry[] {
    return this.#entries
  }

  /** True if `entries` holds the whole unapplied log, and a batch may run ahead of it. */
  get isPredicted(): boolean {
    const { raft, state } = this.#replica
    return state.appliedIndex + this.#entries.length === raft.lastIndex && this.#mayPredict()
  }

  /** Decodes the new entries, up to the first that cannot be predicted. Returns the work that this took. */
  predict(): number {
    const { proposals, raft, state } = this.#replica
    const { appliedIndex } = state
    assert(
      (this.#entries[0]?.index ?? appliedIndex + 1) === appliedIndex + 1,
      'an applied entry is still predicted',
    )
    if (!this.#mayPredict()) return 0
    let work = 0
    for (let index = appliedIndex + this.#entries.length + 1; index <= raft.lastIndex; index += 1) {
      const { payload, requesters } = proposals.appendedAt(index) ?? assert.fail('an entry is unknown')
      const proposed = this.#batches.get(index)
      // If the batch's section was dropped, another one has taken its index.
      const batch = proposed !== undefined && proposed.requester === requesters[0] ? proposed : null
      const sections =
        batch?.effects.hasFlush === true ? null : predictSections(payload, batch?.sectionBytes ?? 0)
      if (sections === null) {
        this.waitFor(index)
        break
      }
      work += KEY_WORK * sections.keys.size
      this.#entries.push({ index, batch: batch?.effects ?? null, sections })
    }
    return work
  }

  /** Also returns false for an entry that this leader has not made of proposals: a configuration, or an entry of an earlier term. */
  #mayPredict(): boolean {
    const { proposals, raft, state } = this.#replica
    if (state.appliedIndex < this.#waitsFor) return false
    // Each key of a program is looked up in each entry.
    if (raft.lastIndex - state.appliedIndex > IN_FLIGHT_MAX) return false
    let [payloadBytes, valueBytes] = [0, 0]
    for (let index = state.appliedIndex + 1; index <= raft.lastIndex; index += 1) {
      const appended = proposals.appendedAt(index)
      if (appended === undefined) return false
      payloadBytes += appended.payload.length
      valueBytes += this.#batches.get(index)?.effects.valueBytes ?? 0
    }
    return payloadBytes <= PAYLOAD_BYTES_MAX && valueBytes <= VALUE_BYTES_MAX
  }

  /** Lets no batch run until `index` is applied. */
  waitFor(index: number): void {
    this.#waitsFor = index
  }

  proposed(base: number, batch: ProposedBatch): void {
    this.#batches.set(base + 1, batch)
  }

  /** Must be called after each log entry is applied, and may be called again. */
  applied(index: number): void {
    if (this.#entries[0]?.index === index) this.#entries.shift()
    if (this.#batches.size > 0) this.#batches.delete(index)
  }

  /** Called when the replica stops leading, because the next leader may replace the entries. */
  clear(): void {
    this.#entries.length = 0
    this.#batches.clear()
    this.#waitsFor = 0
  }
}
