// Reads some slots of a shard page by page, in the order of the store, beginning at any of them.
import type { Answer, GroupId, ScannedEntry } from '@quorate/protocol'
import type { ReadRequest } from '../../base/requests.ts'
import { slotBitmap } from '../../shard/moving-shard.ts'

/** A page of this many entries blocks the event loop for less than 1 ms, unless the values are large. */
export const PAGE_ENTRIES = 100
const none = new Uint8Array()

export interface ScannedShard {
  /** Answers once, with a page of entries or a refusal. */
  read(read: ReadRequest): void
}

export interface WalkedPage {
  readonly entries: readonly ScannedEntry[]
  /** The slots that this page has read to their end. */
  readonly finished: readonly number[]
}

export class SlotWalk {
  readonly #group: GroupId
  readonly #shard: ScannedShard
  /** The slots that remain, as ascending runs, because a scan cannot wrap around. No run is empty. */
  #runs: (readonly number[])[]
  #after: Uint8Array = none

  /** `slots` must be ascending. The walk begins at the index `from`. */
  constructor(group: GroupId, shard: ScannedShard, slots: readonly number[], from: number) {
    this.#group = group
    this.#shard = shard
    this.#runs = [slots.slice(from), slots.slice(0, from)].filter((run) => run.length > 0)
  }

  get isDone(): boolean {
    return this.#runs.length === 0
  }

  /** Calls back once. The page is null if the shard has a new leader, has lost slots, or is overloaded. */
  next(done: (page: WalkedPage | null) => void): void {
    const slots = slotBitmap(this.#runs[0] ?? [])
    this.#shard.read({
      keys: [],
      scan: { group: this.#group, slots, after: this.#after, prefix: none, limit: PAGE_ENTRIES },
      answers: ([answer]) => done(this.#advance(answer)),
      refused: () => done(null),
    })
  }

  #advance(answer: Answer | undefined): WalkedPage | null {
    if (answer?.type !== 'applied' || answer.result.type !== 'page') return null
    const { entries, next } = answer.result
    const [run = [], ...others] = this.#runs
    const left = next === null ? [] : run.filter((slot) => slot >= next.slot)
    this.#runs = left.length === 0 ? others : [left, ...others]
    this.#after = next !== null && next.slot === left[0] ? next.after : none
    return { entries, finished: run.slice(0, run.length - left.length) }
  }
}
