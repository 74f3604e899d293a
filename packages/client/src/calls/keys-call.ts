// The call that reads or writes several keys in one section, without an object or a promise for each key.
import { type AbortCheck, type Answer, type GroupId, type Outcome, slotOf } from '@quorate/protocol'
import type { Topology } from '../route/topology.ts'
import { Call } from './call.ts'
import type { Drafts } from './drafts.ts'
import type { AppliedAnswer, Failure } from './outcome.ts'

export type KeysResult =
  | { readonly answers: readonly Answer[] }
  | { readonly failure: Failure; readonly outcome: Outcome }

export class KeysCall extends Call {
  /** The last key. Its answer is that of the call, so it also chooses the shard. */
  readonly key: Uint8Array
  givenAbortCheck: AbortCheck | undefined = undefined
  readonly #slot: number
  readonly #drafts: Drafts
  readonly #ended: (result: KeysResult) => void
  #preceding: readonly Answer[] | null = null

  /** The call releases its draft when it ends. */
  constructor(
    op: Call['op'],
    lastKey: Uint8Array,
    isShared: boolean,
    now: number,
    timeoutMs: number,
    drafts: Drafts,
    ended: (result: KeysResult) => void,
  ) {
    super(op, now, timeoutMs)
    this.key = lastKey
    this.isShared = this.isUnbatched = isShared
    this.#slot = slotOf(lastKey)
    this.#drafts = drafts
    this.#ended = ended
  }

  override get abortCheck(): AbortCheck | undefined {
    return this.givenAbortCheck
  }

  override target(quote: (key: Uint8Array) => string): string {
    return ` the key ${quote(this.key)}`
  }

  groupIn(topology: Topology): GroupId {
    return topology.groupOf(this.#slot)
  }

  override precedingAnswered(answers: readonly Answer[]): void {
    this.#preceding = answers
  }

  applied(answer: AppliedAnswer): void {
    this.#drafts.release(this)
    this.#ended({ answers: this.#preceding === null ? [answer] : [...this.#preceding, answer] })
  }

  failed(failure: Failure, outcome: Outcome): void {
    this.#drafts.release(this)
    this.#ended({ failure, outcome })
  }
}
