// The table of a shard's leader: which holders remember which keys, and which recalls an answer about a key has to wait for.
import { type ScanSection, slotOf } from '@quorate/protocol'
import { keyName } from '@quorate/state-machine'
import type { Holder } from './holder.ts'
import type { Recall } from './recall.ts'

/** Memory that a remembered key takes beside its bytes, and that each of its holders adds. */
const KEY_OVERHEAD_BYTES = 400
const HOLDER_BYTES = 40

/** Stands for every slot in `tie`. */
export const ALL_SLOTS = -1

/** A key that is remembered, recalled or about to be written. Invariant: a key that is none of these is not in the table. */
export interface RememberedKey {
  /** One character for each byte of the key. */
  readonly name: string
  readonly slot: number
  /** Invariant: all of them have the same answer, as every change of the key empties this set. */
  readonly holders: Set<Holder>
  /** The deadline of the entry that the holders have, log time; 0 without one, and for a miss. */
  expiresAt: number
  readonly recalls: Set<Recall>
  /** Sections that name the key, and wait to be applied. */
  writes: number
}

const bytesOf = ({ name, holders }: RememberedKey): number =>
  holders.size === 0 ? 0 : KEY_OVERHEAD_BYTES + name.length + holders.size * HOLDER_BYTES

export class RememberedKeys {
  /** By name, the oldest first. */
  readonly #keys = new Map<string, RememberedKey>()
  /** The keys that have open recalls. */
  readonly #recalled = new Set<RememberedKey>()
  /** By slot: open recalls that every answer about a key of the slot waits for. */
  readonly #ties = new Map<number, Set<Recall>>()
  /** No remembered entry expires before this log time. It may be too low. */
  #earliestDeadline = Infinity
  /** The sum of `bytesOf`. */
  #bytes = 0

  get isEmpty(): boolean {
    return this.#keys.size === 0 && this.#ties.size === 0
  }

  isRemembered(key: Uint8Array): boolean {
    return (this.#keys.get(keyName(key))?.holders.size ?? 0) > 0
  }

  /** Notes that the holder remembers the key. Returns false, and notes nothing, if a write of the key is under way. */
  grant(key: Uint8Array, holder: Holder, expiresAt: number): boolean {
    const name = keyName(key)
    let known = this.#keys.get(name)
    if (known === undefined) {
      known = { name, slot: slotOf(key), holders: new Set(), expiresAt, recalls: new Set(), writes: 0 }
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
   * Recalls the keys of a write before it is in the log, and grants them to nobody until `writeEnded`. The recalls then travel while the disks
   * sync. This only saves time: the write recalls its keys again when it is applied.
   */
  writeBegins(keys: readonly Uint8Array[]): RememberedKey[] {
    const written = this.isEmpty ? [] : keys.flatMap((key) => this.#keys.get(keyName(key)) ?? [])
    for (const known of written) {
      known.writes += 1
      this.#recall(known)
    }
    return written
  }

  writeEnded(written: readonly RememberedKey[]): void {
    for (const known of written) {
      known.writes -= 1
      this.#prune(known)
    }
  }

  /** Recalls a key that may have changed. */
  recall(key: Uint8Array): void {
    const known = this.#keys.get(keyName(key))
    if (known !== undefined) this.#recall(known)
  }

  /**
   * Returns the recalls that an answer about this key has to wait for. An entry expires without a command, when the log clock passes its
   * deadline, so an expired one is recalled here: before the first answer can show that it is gone.
   */
  awaitedFor(key: Uint8Array, clock: number): Recall[] {
    const known = this.#keys.get(keyName(key))
    if (known !== undefined && hasExpired(known, clock)) this.#recall(known)
    const own = known === undefined ? [] : [...known.recalls]
    if (this.#ties.size === 0) return own
    return [...own, ...(this.#ties.get(slotOf(key)) ?? []), ...(this.#ties.get(ALL_SLOTS) ?? [])]
  }

  /** Does the same for all keys that a page of this scan can show. */
  awaitedForScan({ slots, prefix }: ScanSection, clock: number): Recall[] {
    this.#recallExpired(clock)
    const start = keyName(prefix)
    return this.#awaitedIn((slot) => ((slots[slot >> 3] ?? 0) & (1 << (slot & 7))) !== 0, start)
  }

  /** Returns every open recall. */
  awaitedForAll(): Recall[] {
    return this.#awaitedIn(() => true, '')
  }

  /** Recalls all keys of these slots. Returns every open recall in them. */
  recallSlots(slots: readonly number[]): Recall[] {
    const leaving = new Set(slots)
    for (const known of this.#keys.values()) if (leaving.has(known.slot)) this.#recall(known)
    return this.#awaitedIn((slot) => leaving.has(slot), '')
  }

  /**
   * Makes answers about every key of the slot wait for these recalls, as if the slot were one key. An operation on several keys needs that:
   * after a `transact` of a and b, nobody may see the new b while a near cache still has the old a.
   */
  tie(slot: number, recalls: readonly Recall[]): void {
    for (const recall of recalls) {
      const tied = this.#ties.get(slot) ?? new Set()
      if (tied.has(recall)) continue
      this.#ties.set(slot, tied.add(recall))
      recall.whenEnded(() => {
        tied.delete(recall)
        if (tied.size === 0) this.#ties.delete(slot)
      })
    }
  }

  /** Recalls the oldest keys until the table takes at most so many bytes. */
  trim(bytesMax: number): void {
    for (const known of this.#keys.values()) {
      if (this.#bytes <= bytesMax) return
      this.#recall(known)
    }
  }

  /** Removes the holders that are gone. They need no recall, so this only frees memory. */
  dropGone(): void {
    for (const known of this.#keys.values()) {
      this.#bytes -= bytesOf(known)
      for (const holder of known.holders) if (holder.isGone) known.holders.delete(holder)
      this.#bytes += bytesOf(known)
      this.#prune(known)
    }
  }

  #awaitedIn(hasSlot: (slot: number) => boolean, prefix: string): Recall[] {
    const keys = [...this.#recalled].filter(({ slot, name }) => hasSlot(slot) && name.startsWith(prefix))
    const ties = [...this.#ties].filter(([slot]) => slot === ALL_SLOTS || hasSlot(slot))
    return [...keys.flatMap(({ recalls }) => [...recalls]), ...ties.flatMap(([, recalls]) => [...recalls])]
  }

  #recallExpired(clock: number): void {
    if (clock < this.#earliestDeadline) return
    this.#earliestDeadline = Infinity
    for (const known of this.#keys.values())
      if (hasExpired(known, clock)) this.#recall(known)
      else if (known.expiresAt > 0) this.#earliestDeadline = Math.min(this.#earliestDeadline, known.expiresAt)
  }

  #recall(known: RememberedKey): void {
    if (known.holders.size === 0) return
    const key = Buffer.from(known.name, 'latin1')
    for (const holder of known.holders) {
      const recall = holder.recall(key)
      if (!recall.isOpen) continue
      known.recalls.add(recall)
      this.#recalled.add(known)
      recall.whenEnded(() => {
        known.recalls.delete(recall)
        if (known.recalls.size === 0) this.#recalled.delete(known)
        this.#prune(known)
      })
    }
    this.#bytes -= bytesOf(known)
    known.holders.clear()
    this.#prune(known)
  }

  #prune(known: RememberedKey): void {
    if (known.holders.size === 0 && known.recalls.size === 0 && known.writes === 0)
      this.#keys.delete(known.name)
  }
}

const hasExpired = ({ expiresAt }: RememberedKey, clock: number): boolean =>
  expiresAt > 0 && expiresAt <= clock
