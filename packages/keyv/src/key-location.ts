// Reads and writes one Keyv entry at its storage key, checking that the stored value belongs to the right namespace and generation.
import { type Cache, type Entry, type Keyspace, QuorateError, recountRead } from '@quorate/client'
import { AS_LOADED, keepRemoval, type KeyReservation, type ReservedFor, reserveKey } from '@quorate/protocol'

/**
 * The stored value: the generation, the value as Keyv serialized it, and the length of the key's namespace. If one namespace is a prefix of
 * another (`a` and `a:b`), their keys can collide, and the length distinguishes them. Release 0.1.0 did not store the length.
 */
export type Stored = readonly [generation: number, data: unknown, length?: number]

/** The maximum number of attempts for a delete that conflicts with concurrent writes. */
const DELETE_ATTEMPTS_MAX = 100

export interface LocationRead {
  /** The entry as Keyv wrote it, if it belongs to the current generation. */
  readonly entry: Entry | undefined
  /** What the read has counted as in the hit rate. A cleared entry is still stored, and so a hit. */
  readonly counted: 'hit' | 'miss'
}

export class KeyLocation {
  readonly #cache: Cache
  readonly #keyspace: Keyspace<Stored>
  readonly #key: string
  readonly #length: number | undefined

  /** `length` is the length of the namespace, if the key starts with the namespace. */
  constructor(cache: Cache, keyspace: Keyspace<Stored>, key: string, length?: number) {
    this.#cache = cache
    this.#keyspace = keyspace
    this.#key = key
    this.#length = length
  }

  /** Keeps a place among the client's calls on the key, because a write has to read the generation first. */
  reserve(kind: ReservedFor): KeyReservation {
    return reserveKey(this.#keyspace, this.#key, kind)
  }

  async read(current: Promise<number>): Promise<LocationRead> {
    const [generation, entry] = await Promise.all([current, this.#keyspace.getEntry(this.#key)])
    if (entry === undefined) return { entry, counted: 'miss' }
    return { entry: dataOf(entry, generation, this.#length), counted: 'hit' }
  }

  /** Writes the entry. `ttl` is in ms, or undefined for no expiry. */
  async write(generation: number, data: unknown, ttl: number | undefined): Promise<void> {
    const stored: Stored = this.#length === undefined ? [generation, data] : [generation, data, this.#length]
    await this.#keyspace.set(this.#key, stored, { ...AS_LOADED, ttl })
  }

  /** Like `tryRemove`, but the client keeps and repeats a removal that fails. */
  remove(current: Promise<number>, place: KeyReservation): Promise<boolean> {
    return this.tryRemove(current, place).catch((error: unknown) => {
      throw keepRemoval(this.#keyspace, this.#key, error)
    })
  }

  /** Deletes the entry. Resolves with true if there was one. */
  async tryRemove(current: Promise<number>, place: KeyReservation): Promise<boolean> {
    for (let attempt = 0; attempt < DELETE_ATTEMPTS_MAX; attempt += 1) {
      const { entry, counted } = await place.within(() => this.read(current))
      recountRead(this.#cache, counted, 'nothing')
      if (entry === undefined) return false
      // Delete only the version that was read, because an entry written since then has not been checked.
      const deleted = await place.within(() => this.#keyspace.del(this.#key, { ifVersion: entry.version }))
      if (deleted.applied) return true
    }
    throw new QuorateError('CONFLICT', 'not-done', 'cannot delete the key: too many concurrent writes')
  }
}

/** Returns the entry as Keyv wrote it; undefined if it was cleared or belongs to another namespace. */
export function dataOf<E extends Pick<Entry<Stored>, 'value'>>(
  entry: E,
  generation: number,
  length: number | undefined,
): (Omit<E, 'value'> & { readonly value: unknown }) | undefined {
  const [written, data, writtenLength] = entry.value
  if (generation === 0 || written !== generation) return undefined
  return writtenLength === undefined || writtenLength === length ? { ...entry, value: data } : undefined
}
