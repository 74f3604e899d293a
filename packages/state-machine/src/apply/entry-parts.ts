// Divides a large program's log entry into the parts that `prefetch` and `apply` take one at a time
// (docs/internals/programs.md, "The log entry").
import { FIRST_PART_AT, partAt, PARTS_MARK } from '@quorate/protocol'
import { assert } from '../assert.ts'
import type { AppliedEntry } from '../replicated-state.ts'
import type { ApplyContext } from './apply-context.ts'

export class EntryParts {
  /** The state's hash before the entry, which stands for the state until the last part is applied. */
  readonly stateHash: string
  /** The context of the previous part. The next part continues its version and adds to its reports. */
  previous: ApplyContext | null = null
  readonly #entry: AppliedEntry
  #at: number = FIRST_PART_AT

  constructor(entry: AppliedEntry, stateHash: string) {
    assert(entry.payload[0] === PARTS_MARK, 'the log entry has no parts')
    this.#entry = entry
    this.stateHash = stateHash
  }

  /** The next part, as a log entry with one section. */
  get next(): AppliedEntry {
    const { index, term, type, stamp, payload } = this.#entry
    return { index, term, type, stamp, payload: partAt(payload, this.#at) }
  }

  /** Returns true if parts remain after the one that was just applied. */
  advance(context: ApplyContext): boolean {
    this.previous = context
    this.#at += this.next.payload.length
    return this.#at < this.#entry.payload.length
  }
}
