// A shard's entries as they will be at the end of its leader's log: the applied state, with the unapplied log entries on top
// (docs/internals/programs.md, "Running ahead").
import type { ProgramEntry } from '@quorate/protocol'
import { isExpired, type ProgramRows, type ShardState } from '@quorate/state-machine'
import type { UnappliedEntry } from './unapplied-entries.ts'

/** Serves one batch. Apply may go on while the batch is suspended, but the log must not grow. */
export class PredictedRows {
  /** The highest unapplied index that may change a key that was read, or free a quota that is full. Unless it is 0, the batch is void. */
  conflictIndex = 0
  /** True if a read has returned an unapplied change. */
  hasReadUnapplied = false
  readonly #state: Pick<ShardState, 'programRows'>
  readonly #unapplied: readonly UnappliedEntry[]
  readonly #now: number
  #applied: ProgramRows

  constructor(state: Pick<ShardState, 'programRows'>, unapplied: readonly UnappliedEntry[], now: number) {
    this.#state = state
    this.#unapplied = unapplied
    this.#now = now
    this.#applied = state.programRows()
  }

  /**
   * Apply and a checkpoint together can outdate the fetched rows (rule 27), which are then fetched again. The batch need not start over,
   * because what it has read so far is what the keys will hold at the end of the log.
   */
  get applied(): ProgramRows {
    if (!this.#applied.isCurrent) this.#applied = this.#state.programRows()
    return this.#applied
  }

  get listsKeys(): boolean {
    return this.applied.listsKeys
  }

  /** Like `ProgramRows.read`. After a conflict it returns null, as for a wrong guess, so that the program can run to its end. */
  read(key: Uint8Array, name: string, touches = true): ProgramEntry | null | undefined {
    const entry = this.#lastChange(key, name, touches)
    if (entry === null || entry === undefined || !isExpired(entry.expiresAt, this.#now)) return entry
    // Programs never see an expired entry, but a splice would build on its bytes, which a sweep may remove first.
    return this.#unapplied.some(({ sections }) => sections.hasSweep) ? null : entry
  }

  #lastChange(key: Uint8Array, name: string, touches: boolean): ProgramEntry | null | undefined {
    for (let at = this.#unapplied.length - 1; at >= 0; at -= 1) {
      const unapplied = this.#unapplied[at]
      // The batch's section is the first of its log entry, so the other sections are newer.
      if (unapplied?.sections.keys.has(name) === true) {
        this.conflictIndex = Math.max(this.conflictIndex, unapplied.index)
        return null
      }
      const changed = unapplied?.batch?.changes.get(name)
      if (changed === undefined) continue
      this.hasReadUnapplied = true
      return changed
    }
    return this.applied.read(key, name, touches)
  }
}
