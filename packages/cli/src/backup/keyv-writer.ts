// Restores Keyv entries from a file (docs/operations/backup.md, "Keyv's entries"). Each Keyv namespace has a generation key, and the
// namespace's entries embed that key's version. Versions cannot be restored, so the entries are rewritten with the version that the
// generation key has in the target cluster.
//
// This works with the files and adapters of every release. If the file lacks the generation, its entries are written only where that
// generation still lasts; older releases saved none with `--prefix keyv:`. Only the number is compared, so another cluster may have it by
// chance. A generation never gets a deadline from `import --ttl`, and `--replace` does not write it again. The same holds for any other
// key that contains `/generation/` and has the value 1.
//
// A key that maps the old generation to the new one would avoid the rewrite, but released adapters would not read it, and new ones would
// pay for it on reads. Values of a custom codec cannot be renumbered.
import { AS_KEPT } from '@quorate/protocol'
import type { CliCache } from '../context.ts'
import { NO_VERSION, setIfMissing } from '../connection/set-if-missing.ts'
import { type KeyvValue, parseKeyvValue, withGeneration } from './keyv-entry.ts'
import { GENERATION_VALUE, type KeyvRole, type SavedEntry } from './saved-generations.ts'

type SetOptions = Parameters<CliCache['set']>[2]

export type KeyvOutcome = 'written' | 'present' | 'cleared'

interface Generation {
  readonly version: number
  readonly isNew: boolean
}

/** The maximum number of cached generations. Generations that are not cached are fetched from the cluster again. */
const MEMOIZED_MAX = 100_000

export class KeyvWriter {
  readonly #cache: Pick<CliCache, 'set'>
  readonly #replace: boolean
  readonly #ensured = new Map<string, Promise<Generation>>()
  readonly #found = new Map<string, Promise<number>>()

  /** `cache` must use `storedCodec`. */
  constructor(cache: Pick<CliCache, 'set'>, replace: boolean) {
    this.#cache = cache
    this.#replace = replace
  }

  /**
   * `options` must not contain a write condition.
   * @throws QuorateError
   */
  async write(entry: SavedEntry, role: KeyvRole, options: SetOptions): Promise<KeyvOutcome> {
    switch (role.type) {
      case 'generation':
        // With `--replace`, the key ends up with the file's value either way, so always report it as written.
        return (await this.#ensureGeneration(role.generation, options)).isNew || this.#replace
          ? 'written'
          : 'present'
      case 'current': {
        const { version } = await this.#ensureGeneration(role.generation, options)
        return this.#writeEntry(entry, role.value, version, options)
      }
      case 'cleared':
        // Skip the entry. A new generation could happen to reuse the old number, which would make the cleared entry readable again.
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

  /**
   * Creates the generation key if it is missing. An existing one is kept even with `--replace`, because a new version would clear the
   * namespace's entries that are not in the file.
   */
  #ensureGeneration(name: string, { timeout, signal, evict = true }: SetOptions): Promise<Generation> {
    return memoized(this.#ensured, name, async () => {
      const [key, options] = [Buffer.from(name), { ...AS_KEPT, timeout, signal, evict }]
      let result = await setIfMissing(this.#cache, key, GENERATION_VALUE, options)
      // If the key holds a different value, it is not a real generation key, so replace it like any other key.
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

  /** Resolves with the namespace's current generation, or 0 if it has none. */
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
    const result = await (this.#replace
      ? this.#cache.set(key, value, options)
      : setIfMissing(this.#cache, key, value, options))
    if (result.applied) return 'written'
    if (!isCleared(parseKeyvValue(result.value), saved, generation)) return 'present'
    return (await this.#cache.set(key, value, { ...options, ifVersion: result.version })).applied
      ? 'written'
      : 'present'
  }
}

/**
 * Returns true if Keyv would treat the existing entry as missing. That happens if the entry was cleared, or if an older release restored it
 * without updating its generation.
 *
 * These entries are kept:
 * - any other entry with a higher generation, which may have started during the restore
 * - an entry with a different `length`, which belongs to another namespace
 */
const isCleared = (present: KeyvValue | null, saved: KeyvValue, generation: number): boolean =>
  present !== null &&
  present.length === saved.length &&
  present.generation !== generation &&
  (present.generation < generation || present.generation === saved.generation)

/** Calls `load` once per key and caches the result. Failures are not cached. */
function memoized<T>(known: Map<string, Promise<T>>, key: string, load: () => Promise<T>): Promise<T> {
  const found = known.get(key)
  if (found !== undefined) return found
  const answer = load()
  if (known.size >= MEMOIZED_MAX) known.clear()
  known.set(key, answer)
  answer.catch(() => known.delete(key))
  return answer
}
