/**
 * An index of the *cold* keys: those that have an entry, but no record in memory. It holds only their hashes, so it can prove that a key is
 * absent, which saves the look-up in the store (docs/internals/memory.md).
 *
 * Invariant: the index holds one hash for each cold key that `#indexed` has passed, and no other hash. Apply relies on it, so a missing hash
 * would make this replica diverge.
 *
 * Saving a look-up matters beyond the read itself: LevelDB rewrites a table after a few hundred look-ups have passed it in vain. A hash
 * is added when a key's last record is dropped, and removed when the key gets a record again. A shard that fits into memory therefore has
 * an empty index, and pays nothing for it. Overwriting or evicting a cold key still reads its row, because the state hash needs the old
 * entry. If the index would take over half of the quota, the shard gives it up and asks the store for every key that is not in memory. It
 * builds the index again when a quarter would do.
 *
 * An index of all keys would have to follow every insertion and removal, and a shard that outgrows its memory would first have to walk
 * its store to build it. A Bloom filter cannot forget a key, and the commonest miss in a full cache is for a key that was evicted.
 */
import { HashMultiset } from './hash-multiset.ts'
import { WalkPosition } from './walk-position.ts'

/** The average memory that the index uses for a key. */
export const COLD_KEY_BYTES = 8

export class ColdKeys {
  #hashes: HashMultiset = new HashMultiset()
  /** The position of the loader that builds the index. A new shard's store is empty, so its index is complete from the start. */
  #indexed: WalkPosition = WalkPosition.atEnd()
  #entryBytes = 0

  get isComplete(): boolean {
    return this.#indexed.isAtEnd
  }

  /** True if every entry is known to be in memory. */
  get isEmpty(): boolean {
    return this.#hashes.size === 0 && this.isComplete
  }

  get count(): number {
    return this.#hashes.size
  }

  /** The memory that the index uses. */
  get bytes(): number {
    return this.#hashes.size * COLD_KEY_BYTES
  }

  /** The total size of the indexed keys' entries. */
  get entryBytes(): number {
    return this.#entryBytes
  }

  /** Returns false if a key with this hash is absent, provided that it has no record in memory. */
  mayInclude(hash: number): boolean {
    return !this.isComplete || (this.#hashes.size > 0 && this.#hashes.has(hash))
  }

  /** Empties the index. It covers no key until the caller advances the returned position. */
  reset(): WalkPosition {
    this.#hashes = new HashMultiset()
    this.#entryBytes = 0
    this.#indexed = new WalkPosition()
    return this.#indexed
  }

  /** Returns false if the index was reset again after `reset` had returned this position. */
  isBuiltBy(position: WalkPosition): boolean {
    return this.#indexed === position
  }

  /** Records that the key bytes[at..at + length) has become cold. If the loader has yet to reach the key, it will add it then. */
  add(bytes: Uint8Array, at: number, length: number, hash: number, entryBytes: number): void {
    if (!this.#indexed.hasPassed(bytes, at, length)) return
    this.#hashes.add(hash)
    this.#entryBytes += entryBytes
  }

  /** Records that a cold key gets a record in memory. */
  remove(bytes: Uint8Array, at: number, length: number, hash: number, entryBytes: number): void {
    // A key ahead of the loader has no hash here. Removing one would take it from another key with the same hash.
    if (!this.#indexed.hasPassed(bytes, at, length)) return
    this.#hashes.remove(hash)
    this.#entryBytes -= entryBytes
  }
}
