// Turns a position of SCAN into a number, and back. A cursor is a slot plus 16,384 times the hash of the last key that the scan has
// passed in that slot. The cursor's node remembers the key, and other nodes ask for it (docs/internals/redis-port.md, "Whole databases").
//
// A cursor has a hash only within a very large slot. A count of keys would not do, because deletions would shift it. A lost or unknown
// cursor repeats keys, and no cursor passes a slot that is not listed.
import { createHash } from 'node:crypto'
import { EMPTY_BUFFER } from '@quorate/redis-commands'
import { limits, type ScanCursor } from '@quorate/protocol'
import type { Peers } from './peers.ts'

/** Clients may abandon a scan at any time, so a node forgets all but the keys of its newest cursors, up to 10 MiB. */
const CURSORS_MAX = 10_000
const KEY_BYTES_MAX = 10_485_760
/** With 14 bits for the slot, a cursor stays below 2^53, so that JavaScript and Lua hold it as a number. */
const HASHES = 2 ** 39 - 1

function cursorOf({ slot, after }: ScanCursor): number {
  if (after.length === 0) return slot
  const hash = 1 + (createHash('sha256').update(after).digest().readUIntBE(0, 6) % HASHES)
  return hash * limits.slots + slot
}

export class ScanCursors {
  readonly #peers: Peers
  /** The key of each cursor, the oldest first. */
  readonly #keys = new Map<number, Uint8Array>()
  #keyBytes = 0

  constructor(peers: Peers) {
    this.#peers = peers
    peers.serve('findCursor', (body) => this.#keys.get(Number(body.toString('latin1'))) ?? null)
  }

  cursorAt(position: ScanCursor): string {
    const cursor = cursorOf(position)
    if (cursor < limits.slots) return String(cursor)
    this.#forget(cursor)
    // The key is copied, because a view would keep its whole page alive.
    this.#keys.set(cursor, new Uint8Array(position.after))
    this.#keyBytes += position.after.length
    for (const oldest of this.#keys.keys()) {
      if (this.#keys.size <= CURSORS_MAX && this.#keyBytes <= KEY_BYTES_MAX) break
      this.#forget(oldest)
    }
    return String(cursor)
  }

  #forget(cursor: number): void {
    this.#keyBytes -= this.#keys.get(cursor)?.length ?? 0
    this.#keys.delete(cursor)
  }

  /**
   * Returns the start of the database if no node in reach remembers the cursor. Such a cursor may come from a script,
   * and then its low bits are no slot. SCAN may repeat keys, but must not miss any (docs/correctness.md, rule 43).
   */
  async positionOf(cursor: number): Promise<ScanCursor> {
    const slot = cursor % limits.slots
    if (cursor === slot) return { slot, after: EMPTY_BUFFER }
    const after =
      this.#keys.get(cursor) ?? (await this.#peers.askAny('findCursor', Buffer.from(String(cursor))))
    return after === null ? { slot: 0, after: EMPTY_BUFFER } : { slot, after }
  }
}
