// Recognizes the entries that Keyv's `clear` has ended. They stay stored until they expire (docs/internals/adapters.md, "Stored format").
import type { CallOptions } from '@quorate/inspection'
import { KeyMap, QuorateError } from '@quorate/protocol'
import { type SavedEntry, SavedGenerations } from '../backup/saved-generations.ts'
import type { ScannedCache } from '../backup/scan-selected.ts'

export class ClearedKeyvEntries {
  readonly #cache: ScannedCache
  readonly #call: CallOptions
  /** It knows no generation, so it names the keys of all generations that an entry may belong to. */
  readonly #roles = new SavedGenerations()
  /** By a generation and its key, whether it was current. A generation that has ended never returns. */
  readonly #wasCurrent = new KeyMap<string, boolean>()

  constructor(cache: ScannedCache, call: CallOptions) {
    this.#cache = cache
    this.#call = call
  }

  /** Resolves with true if the entry certainly belongs to Keyv, and its generation has ended. */
  async has(entry: SavedEntry): Promise<boolean> {
    const role = this.#roles.roleOf(entry)
    if (role?.type !== 'orphan') return false
    for (const key of role.generations) if (await this.#isCurrent(key, role.value.generation)) return false
    return true
  }

  async #isCurrent(key: string, generation: number): Promise<boolean> {
    const name = `${generation} ${key}`
    const isCurrent = this.#wasCurrent.get(name) ?? (await this.#read(key, generation))
    this.#wasCurrent.set(name, isCurrent)
    return isCurrent
  }

  async #read(key: string, generation: number): Promise<boolean> {
    try {
      return (await this.#cache.getEntry(key, this.#call))?.version === generation
    } catch (error) {
      if (!(error instanceof QuorateError)) throw error
      // A token that covers only a part of a namespace cannot read its generation, and an import then decides.
      if (error.code === 'NOT_ALLOWED') return true
      // A name that is too long for a key never had a generation.
      if (error.code === 'KEY_INVALID') return false
      throw error
    }
  }
}
