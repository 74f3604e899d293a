// The tracking table of a shard's leader. Records which holders cache which keys, and which invalidations an answer about a key must wait
// for.
//
// A `lease` read gets no grant if its answer has to wait, or a write of the key is in flight; if the tracking flag is not set yet, or
// leadership or a slot is being transferred; if the client has too much unread, or has let an invalidation time out without confirming it;
// or if the token's right to read has changed since the read arrived.
import { asKeyMap, type ScanSection, slotOf, UNHASHED_LENGTH } from '@quorate/protocol'
import { keyName } from '@quorate/state-machine'
import type { Holder } from './holder.ts'
import type { Invalidation } from './invalidation.ts'

/** Memory overhead per tracked key, and per holder of that key. */
const KEY_OVERHEAD_BYTES = 400
const HOLDER_BYTES = 40

/** Pass this to `blockSlot` to block every slot. */
export const ANY_SLOT = -1

/** A key that is cached by a client, being invalidated, or about to be written. Invariant: the table contains no other keys. */
export interface TrackedKey {
  /** The key as a string with one character per byte. */
  readonly name: string
  readonly slot: number
  /** Invariant: all holders cache the same answer, because every change to the key empties this set. */
  readonly holders: Set<Holder>
  /** The cached entry's deadline in log time, or 0 if it has no deadline or a miss is cached. */
  expiresAt: number
  readonly invalidations: Set<Invalidation>
  /** Number of writes to the key that are waiting to be applied. */
  writes: number
}

const bytesOf = ({ name, holders }: TrackedKey): number =>
  holders.size === 0 ? 0 : KEY_OVERHEAD_BYTES + name.length + holders.size * HOLDER_BYTES

export class NearTrackingTable {
  /** Tracked keys by name, oldest first. */
  #keys = new Map<string, TrackedKey>()
  /** The keys that have open invalidations. */
  readonly #invalidating = new Set<TrackedKey>()
  /** For each slot, the open invalidations that block every answer about a key in that slot. */
  readonly #slotBlockers = new Map<number, Set<Invalidation>>()
  /** A lower bound on the log time at which the next tracked entry expires. */
  #earliestDeadline = Infinity
  /** The sum of `bytesOf` over all tracked keys. */
  #bytes = 0

  get isEmpty(): boolean {
    return this.#keys.size === 0 && this.#slotBlockers.size === 0
  }

  isTracked(key: Uint8Array): boolean {
    return (this.#keys.get(keyName(key))?.holders.size ?? 0) > 0
  }

  /** Records that the holder caches the key. Returns false and records nothing if a write to the key is in flight. */
  grant(key: Uint8Array, holder: Holder, expiresAt: number): boolean {
    const name = keyName(key)
    let known = this.#keys.get(name)
    if (known === undefined) {
      known = { name, slot: slotOf(key), holders: new Set(), expiresAt, invalidations: new Set(), writes: 0 }
      if (name.length >= UNHASHED_LENGTH) this.#keys = asKeyMap(this.#keys)
      this.#keys.set(name, known)
    }
    if (known.writes > 0) return false
    this.#bytes -= bytesOf(known)
    known.holders.add(holder)
    this.#bytes += bytesOf(known)
    known.expiresAt = expiresAt
    if (expiresAt > 0) this.#earliestDeadline = Math.min(this.#earliestDeadline, expiresAt)
    return true
  }

  /**
   * Invalidates a write's keys before it enters the log, and blocks new grants for them until `writeEnded`. This is only an optimization
   * that overlaps the invalidations with the disk sync: the keys are invalidated again when the write is applied.
   */
  writeBegins(keys: readonly Uint8Array[]): TrackedKey[] {
    const written = this.isEmpty ? [] : keys.flatMap((key) => this.#keys.get(keyName(key)) ?? [])
    for (const known of written) {
      known.writes += 1
      this.#invalidate(known)
    }
    return written
  }

  writeEnded(written: readonly TrackedKey[]): void {
    for (const known of written) {
      known.writes -= 1
      this.#prune(known)
    }
  }

  /** Invalidates a key that may have changed. */
  invalidate(key: Uint8Array): void {
    const known = this.#keys.get(keyName(key))
    if (known !== undefined) this.#invalidate(known)
  }

  /**
   * Returns the invalidations that an answer about this key must wait for. An entry expires without any command once the log clock passes
   * its deadline, so this method also invalidates an expired entry before an answer can reveal the expiry.
   *
   * The invalidations that block the key's slot are left out if the slot is in `listedSlots`, to which it is then added. Otherwise a large
   * program would list thousands of them for each of its keys.
   */
  awaitedFor(key: Uint8Array, clock: number, listedSlots: Set<number>): Invalidation[] {
    const known = this.#keys.get(keyName(key))
    if (known !== undefined && hasExpired(known, clock)) this.#invalidate(known)
    const own = known === undefined ? [] : [...known.invalidations]
    if (this.#slotBlockers.size === 0) return own
    const slot = slotOf(key)
    if (listedSlots.has(slot)) return own
    listedSlots.add(slot)
    return [...own, ...(this.#slotBlockers.get(slot) ?? []), ...(this.#slotBlockers.get(ANY_SLOT) ?? [])]
  }

  /** Like `awaitedFor`, for all keys that a page of this scan could contain. */
  awaitedForScan({ slots, prefix }: ScanSection, clock: number): Invalidation[] {
    this.#invalidateExpired(clock)
    const start = keyName(prefix)
    return this.#awaitedIn((slot) => ((slots[slot >> 3] ?? 0) & (1 << (slot & 7))) !== 0, start)
  }

  /** Like `awaitedFor`, for all keys of a slot. */
  awaitedForSlot(slot: number, clock: number): Invalidation[] {
    this.#invalidateExpired(clock)
    return this.#awaitedIn((other) => other === slot, '')
  }

  /** Returns all open invalidations. */
  awaitedForAll(): Invalidation[] {
    return this.#awaitedIn(() => true, '')
  }

  /** Invalidates all keys in these slots, and returns the slots' open invalidations. */
  invalidateSlots(slots: readonly number[]): Invalidation[] {
    const leaving = new Set(slots)
    for (const known of this.#keys.values()) if (leaving.has(known.slot)) this.#invalidate(known)
    return this.#awaitedIn((slot) => leaving.has(slot), '')
  }

  /**
   * Makes answers about any key in the slot wait for these invalidations, as if the slot were one key. Multi-key operations need this:
   * after a `transact` on keys a and b, no client may see the new b while a near cache still holds the old a.
   */
  blockSlot(slot: number, invalidations: readonly Invalidation[]): void {
    for (const invalidation of invalidations) {
      const blockers = this.#slotBlockers.get(slot) ?? new Set()
      if (blockers.has(invalidation)) continue
      this.#slotBlockers.set(slot, blockers.add(invalidation))
      invalidation.whenEnded(() => {
        blockers.delete(invalidation)
        if (blockers.size === 0) this.#slotBlockers.delete(slot)
      })
    }
  }

  /** Invalidates the oldest keys until the table fits in `bytesMax`. */
  trim(bytesMax: number): void {
    for (const known of this.#keys.values()) {
      if (this.#bytes <= bytesMax) return
      this.#invalidate(known)
    }
  }

  /** Removes holders whose final invalidation has completed. This only frees memory, because they need no further invalidations. */
  dropGone(): void {
    for (const known of this.#keys.values()) {
      this.#bytes -= bytesOf(known)
      for (const holder of known.holders) if (holder.isGone) known.holders.delete(holder)
      this.#bytes += bytesOf(known)
      this.#prune(known)
    }
  }

  #awaitedIn(hasSlot: (slot: number) => boolean, prefix: string): Invalidation[] {
    const keys = [...this.#invalidating].filter(({ slot, name }) => hasSlot(slot) && name.startsWith(prefix))
    const slotBlockers = [...this.#slotBlockers].filter(([slot]) => slot === ANY_SLOT || hasSlot(slot))
    return [
      ...keys.flatMap(({ invalidations }) => [...invalidations]),
      ...slotBlockers.flatMap(([, invalidations]) => [...invalidations]),
    ]
  }

  #invalidateExpired(clock: number): void {
    if (clock < this.#earliestDeadline) return
    this.#earliestDeadline = Infinity
    for (const known of this.#keys.values())
      if (hasExpired(known, clock)) this.#invalidate(known)
      else if (known.expiresAt > 0) this.#earliestDeadline = Math.min(this.#earliestDeadline, known.expiresAt)
  }

  #invalidate(known: TrackedKey): void {
    if (known.holders.size === 0) return
    const key = Buffer.from(known.name, 'latin1')
    for (const holder of known.holders) {
      const invalidation = holder.invalidate(key)
      if (!invalidation.isOpen) continue
      known.invalidations.add(invalidation)
      this.#invalidating.add(known)
      invalidation.whenEnded(() => {
        known.invalidations.delete(invalidation)
        if (known.invalidations.size === 0) this.#invalidating.delete(known)
        this.#prune(known)
      })
    }
    this.#bytes -= bytesOf(known)
    known.holders.clear()
    this.#prune(known)
  }

  #prune(known: TrackedKey): void {
    if (known.holders.size === 0 && known.invalidations.size === 0 && known.writes === 0)
      this.#keys.delete(known.name)
  }
}

const hasExpired = ({ expiresAt }: TrackedKey, clock: number): boolean => expiresAt > 0 && expiresAt <= clock
