// One more replica of a shard, which belongs to the checker. It never checkpoints, so all its entries are in memory, and reading them
// changes nothing on any node.
import assert from 'node:assert/strict'
import type { Answer, ProgramEntry } from '@quorate/protocol'
import {
  type AppliedEntry,
  createShardState,
  type EntryChange,
  restoreShardState,
  type ShardState,
} from '@quorate/state-machine'

export class ReferenceShard {
  /** The index of the last entry that was appended. */
  lastIndex = 0
  #state: ShardState
  /** Entries are applied only on demand, so that a run without programs pays only for their copies. */
  readonly #unapplied: AppliedEntry[] = []
  /** The shard's version after each applied entry, by index. */
  readonly #versions = new Map<number, number>()

  constructor(group: number) {
    this.#state = createShardState(group, { deadlineWindow: Number.MAX_SAFE_INTEGER })
  }

  append({ index, term, type, stamp, payload }: AppliedEntry): void {
    this.lastIndex = index
    this.#unapplied.push({ index, term, type, stamp, payload: Buffer.from(payload) })
  }

  /**
   * Applies all appended entries, and returns the answers to each section of the last one. `changed` gets the changes of each entry,
   * which are valid only during the call.
   */
  catchUp(changed?: (changes: readonly EntryChange[]) => void): readonly (readonly Answer[])[] {
    let answers: readonly (readonly Answer[])[] = []
    for (const entry of this.#unapplied.splice(0)) {
      if (entry.index > this.#state.appliedIndex + 1) this.#skipTo(entry.index - 1)
      do {
        this.#state.prefetch(entry)
        while (this.#state.scan !== null) {
          this.#state.scan.complete([])
          this.#state.prefetch(entry)
        }
        answers = this.#state.apply(entry, [], true, changed !== undefined)
      } while (this.#state.isPartlyApplied)
      changed?.(this.#state.changes)
      this.#versions.set(entry.index, this.#state.lastVersion)
    }
    return answers
  }

  get state(): Pick<
    ShardState,
    'clock' | 'isWatched' | 'pinnedBytesIn' | 'slotOwner' | 'stateHash' | 'storedAnswerBytes'
  > {
    return this.#state
  }

  versionAt(index: number): number {
    return this.#versions.get(index) ?? 0
  }

  /** Returns the entry even if it has expired. Its value is valid until the next `catchUp`. */
  entryOf(key: Uint8Array): ProgramEntry | null {
    const entry = this.#state.programRows().peek(key)
    assert(entry !== undefined, 'the reference replica has a cold key')
    return entry
  }

  /** Follows `ageDirectories`, which advances the index of a shard that is still empty. */
  #skipTo(appliedIndex: number): void {
    const { group, stats } = this.#state
    assert(stats.keys === 0, `no replica has reported entry ${appliedIndex}`)
    const { appliedTerm, machine, changes } = this.#state.freeze()
    const rows = Array.from(changes, ({ kind, slot, key, value }) =>
      value === null ? [] : [{ kind, slot, key: Buffer.from(key), value: Buffer.from(value) }],
    ).flat()
    const checkpoint = { appliedIndex, appliedTerm, machine, rows }
    this.#state = restoreShardState(group, checkpoint, { deadlineWindow: Number.MAX_SAFE_INTEGER })
  }
}
