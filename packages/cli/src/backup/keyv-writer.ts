// Writes Keyv's entries from a file. Each holds its namespace's generation, which is the version of another entry and so cannot be
// restored. The entries get the generation that the namespace has in the cluster now (docs/guide/adapters.md, "Backups").
import type { Cache } from '../context.ts'
import { type KeyvValue, parseKeyvValue, withGeneration } from './keyv-entry.ts'
import { GENERATION_VALUE, type KeyvRole, type SavedEntry } from './saved-generations.ts'

type SetOptions = Parameters<Cache['set']>[2]

export type KeyvOutcome = 'written' | 'present' | 'cleared'

interface Generation {
  readonly version: number
  readonly isNew: boolean
}

/** No entry has this version. A write with this condition only reports the present version, and needs no right to read. */
const NO_VERSION = Number.MAX_SAFE_INTEGER
/** The writer remembers this many generations, and asks the cluster again for others. */
const MEMOIZED_MAX = 100_000

export class KeyvWriter {
  readonly #cache: Pick<Cache, 'set'>
  readonly #replace: boolean
  readonly #ensured = new Map<string, Promise<Generation>>()
  readonly #found = new Map<string, Promise<number>>()

  /** The codec of `cache` is `raw`. */
  constructor(cache: Pick<Cache, 'set'>, replace: boolean) {
    this.#cache = cache
    this.#replace = replace
  }

  /** `options` has no condition. @throws QuorateError */
  async write(entry: SavedEntry, role: KeyvRole, options: SetOptions): Promise<KeyvOutcome> {
    switch (role.type) {
      case 'generation':
        // With `--replace` the key has the file's value either way, and no key counts as kept.
        return (await this.#ensureGeneration(role.generation, options)).isNew || this.#replace
          ? 'written'
          : 'present'
      case 'current': {
        const { version } = await this.#ensureGeneration(role.generation, options)
        return this.#writeEntry(entry, role.value, version, options)
      }
      case 'cleared':
        // A new generation may happen to have the old number, and the entry would be readable again.
        return 'cleared'
      case 'orphan':
        for (const key of role.generations) {
          const version = await this.#find(key, options)
          if (version > 0 && version === role.value.generation)
            return this.#writeEntry(entry, role.value, version, options)
        }
        return 'cleared'
    }
  }

  /** An existing generation stays even with `--replace`: a new version would clear the entries that the file does not have. */
  #ensureGeneration(name: string, { timeout, signal, evict = true }: SetOptions): Promise<Generation> {
    return memoized(this.#ensured, name, async () => {
      const [key, options] = [Buffer.from(name), { timeout, signal, evict }]
      let result = await this.#cache.set(key, GENERATION_VALUE, { ...options, ifAbsent: true })
      // A key with another value only looks like a generation, and is replaced like any other.
      if (
        !result.applied &&
        this.#replace &&
        result.valueOmitted !== true &&
        result.value !== GENERATION_VALUE
      )
        result = await this.#cache.set(key, GENERATION_VALUE, options)
      return { version: result.version, isNew: result.applied }
    })
  }

  /** Resolves with the namespace's present generation; 0 if it has none. */
  #find(name: string, { timeout, signal }: SetOptions): Promise<number> {
    return memoized(this.#found, name, async () => {
      const options = { timeout, signal, ifVersion: NO_VERSION }
      return (await this.#cache.set(Buffer.from(name), GENERATION_VALUE, options)).version
    })
  }

  async #writeEntry(
    { key, stored }: SavedEntry,
    saved: KeyvValue,
    generation: number,
    options: SetOptions,
  ): Promise<KeyvOutcome> {
    const value = withGeneration(stored as Uint8Array, saved, generation)
    const write = (condition: Pick<SetOptions, 'ifAbsent' | 'ifVersion'>) =>
      this.#cache.set(key, value, { ...options, ...condition })
    let result = await write(this.#replace ? {} : { ifAbsent: true })
    // The answer to a retried write may lack the value that is there.
    if (!result.applied && result.valueOmitted === true) result = await write({ ifAbsent: true })
    if (result.applied) return 'written'
    if (!isCleared(parseKeyvValue(result.value), saved, generation)) return 'present'
    return (await write({ ifVersion: result.version })).applied ? 'written' : 'present'
  }
}

/**
 * Returns true if the entry in the cluster is missing for Keyv: it was cleared, or an older release restored it with the saved generation.
 * Any other higher generation may have begun during the restore, and an entry with another length belongs to another namespace.
 */
const isCleared = (present: KeyvValue | null, saved: KeyvValue, generation: number): boolean =>
  present !== null &&
  present.length === saved.length &&
  present.generation !== generation &&
  (present.generation < generation || present.generation === saved.generation)

/** Asks once for each key, and again after a failure. */
function memoized<T>(known: Map<string, Promise<T>>, key: string, load: () => Promise<T>): Promise<T> {
  const found = known.get(key)
  if (found !== undefined) return found
  const answer = load()
  if (known.size >= MEMOIZED_MAX) known.clear()
  known.set(key, answer)
  answer.catch(() => known.delete(key))
  return answer
}
