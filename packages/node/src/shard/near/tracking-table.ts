// A shard leader's record of which holders cache which keys, and which invalidations an answer about a key must wait for.
import { type ScanSection, slotOf } from '@quorate/protocol'
import { keyName } from '@quorate/state-machine'
import type { Holder } from './holder.ts'
import type { Invalidation } from './invalidation.ts'

/** The memory overhead of a tracked key, and of each of its holders. */
const KEY_OVERHEAD_BYTES = 400
const HOLDER_BYTES = 40

/** Stands for every slot in `blockSlot`. */
export const ALL_SLOTS = -1

/** A key that is cached, being invalidated or about to be written. Invariant: no other key is in the table. */
export interface TrackedKey {
  /** One character for each byte of the key. */
  readonly name: string
  readonly slot: number
  /** Invariant: all of them have the same answer, as every change of the key empties this set. */
  readonly holders: Set<Holder>
  /** The deadline of the entry that the holders have, log time; 0 without one, and for a miss. */
  expiresAt: number
  readonly invalidations: Set<Invalidation>
  /** Sections that name the key, and wait to be applied. */
  writes: number
}

const bytesOf = ({ name, holders }: TrackedKey): number =>
  holders.size === 0 ? 0 : KEY_OVERHEAD_BYTES + name.length + holders.size * HOLDER_BYTES

export class TrackingTable {
  /** By name, the oldest first. */
  readonly #keys = new Map<string, TrackedKey>()
  /** The keys that have open invalidations. */
  readonly #invalidating = new Set<TrackedKey>()
  /** By slot: open invalidations that every answer about a key of the slot waits for. */
  readonly #slotBlockers = new Map<number, Set<Invalidation>>()
  /** No tracked entry expires before this log time. It may be too low. */
  #earliestDeadline = Infinity
  /** The sum of `bytesOf`. */
  #bytes = 0

  get isEmpty(): boolean {
    return this.#keys.size === 0 && this.#slotBlockers.size === 0
  }

  isTracked(key: Uint8Array): boolean {
    return (this.#keys.get(keyName(key))?.holders.size ?? 0) > 0
  }

  /** Records that the holder remembers the key. Returns false, and notes nothing, if a write of the key is in flight. */
  grant(key: Uint8Array, holder: Holder, expiresAt: number): boolean {
    const name = keyName(key)
    let known = this.#keys.get(name)
    if (known === undefined) {
      known = { name, slot: slotOf(key), holders: new Set(), expiresAt, invalidations: new Set(), writes: 0 }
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
   * Invalidates the keys of a write before it is logged, and stops granting them until `writeEnded`, so that invalidation overlaps the disk
   * sync. This is only an optimization: the keys are invalidated again when the write is applied.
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
   * Returns the invalidations that an answer about this key must wait for. An entry expires without any command, so an expired key is
   * invalidated here, before the first answer can report it missing.
   */
  awaitedFor(key: Uint8Array, clock: number): Invalidation[] {
    const known = this.#keys.get(keyName(key))
    if (known !== undefined && hasExpired(known, clock)) this.#invalidate(known)
    const own = known === undefined ? [] : [...known.invalidations]
    if (this.#slotBlockers.size === 0) return own
    return [
      ...own,
      ...(this.#slotBlockers.get(slotOf(key)) ?? []),
      ...(this.#slotBlockers.get(ALL_SLOTS) ?? []),
    ]
  }

  /** Like `awaitedFor`, for all keys that a page of this scan can contain. */
  awaitedForScan({ slots, prefix }: ScanSection, clock: number): Invalidation[] {
    this.#invalidateExpired(clock)
    const start = keyName(prefix)
    return this.#awaitedIn((slot) => ((slots[slot >> 3] ?? 0) & (1 << (slot & 7))) !== 0, start)
  }

  /** Returns every open invalidation. */
  awaitedForAll(): Invalidation[] {
    return this.#awaitedIn(() => true, '')
  }

  /** Invalidates all keys of these slots. Returns every open invalidation in them. */
  invalidateSlots(slots: readonly number[]): Invalidation[] {
    const leaving = new Set(slots)
    for (const known of this.#keys.values()) if (leaving.has(known.slot)) this.#invalidate(known)
    return this.#awaitedIn((slot) => leaving.has(slot), '')
  }

  /**
   * Makes answers about every key of the slot wait for these invalidations, as if the slot were one key. An operation on several keys needs
   * that: after a `transact` of a and b, nobody may see the new b while a near cache still has the old a.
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

  /** Invalidates the oldest keys until the table takes at most this many bytes. */
  trim(bytesMax: number): void {
    for (const known of this.#keys.values()) {
      if (this.#bytes <= bytesMax) return
      this.#invalidate(known)
    }
  }

  /** Removes the holders that are gone. They need no invalidation, so this only frees memory. */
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
    const slotBlockers = [...this.#slotBlockers].filter(([slot]) => slot === ALL_SLOTS || hasSlot(slot))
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
