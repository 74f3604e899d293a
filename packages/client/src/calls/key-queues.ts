// The unfinished writes of each key, in the order of their calls.
//
// A queue is found by the hash of its key, so that a write copies nothing. Keys with equal hashes share a queue, which is still correct.
import assert from 'node:assert/strict'

/** FNV-1a, cut to the 30 bits that V8 keeps without a heap number on every platform. */
export function queueIdOf(key: Uint8Array): number {
  let hash = 0x811c9dc5
  for (let at = 0; at < key.length; at += 1) hash = Math.imul(hash ^ (key[at] ?? 0), 0x01000193)
  return hash >>> 2
}

/** The position of one write in the queue of one key. */
export class KeyPlace<Write, Abandoned> {
  readonly queueId: number
  /** True if the write needs no order relative to other such writes. */
  readonly commutes: boolean
  /** Null while the place is only reserved, and after the write has ended. */
  write: Write | null = null
  /** Null unless the write has ended with an attempt that may still take effect. */
  abandoned: Abandoned | null = null
  /** The place of the same write in the queue of its next key. */
  sibling: KeyPlace<Write, Abandoned> | null = null
  /** The later writes that wait for this one to be sent or to end. */
  waiters: Write[] | null = null
  /** Only `KeyQueues` changes the remaining fields. */
  isQueued = true
  previous: KeyPlace<Write, Abandoned> | null = null
  next: KeyPlace<Write, Abandoned> | null = null
  /** The nearest earlier place that does not commute, or a removed place that leads to it. */
  barrier: KeyPlace<Write, Abandoned> | null = null

  constructor(queueId: number, commutes: boolean) {
    this.queueId = queueId
    this.commutes = commutes
  }

  /** Returns the nearest earlier place that does not commute, in constant time on average, even behind thousands of `incr`s. */
  previousBarrier(): KeyPlace<Write, Abandoned> | null {
    while (this.barrier?.isQueued === false) this.barrier = this.barrier.barrier
    return this.barrier
  }
}

export class KeyQueues<Write, Abandoned> {
  /** Invariant: a queue without places has no entry. */
  readonly #last = new Map<number, KeyPlace<Write, Abandoned>>()

  append(queueId: number, commutes: boolean): KeyPlace<Write, Abandoned> {
    const place = new KeyPlace<Write, Abandoned>(queueId, commutes)
    const last = this.#last.get(queueId)
    if (last !== undefined) {
      last.next = place
      place.previous = last
      place.barrier = last.commutes ? last.previousBarrier() : last
    }
    this.#last.set(queueId, place)
    return place
  }

  remove(place: KeyPlace<Write, Abandoned>): void {
    if (!place.isQueued) assert.fail('a write has left the queue of its key twice')
    const { previous, next, queueId } = place
    if (previous !== null) previous.next = next
    if (next !== null) next.previous = previous
    else if (previous !== null) this.#last.set(queueId, previous)
    else this.#last.delete(queueId)
    // Without this, the newest place of a busy key would keep all earlier ones alive.
    place.previousBarrier()
    place.isQueued = false
    place.previous = place.next = null
  }
}
