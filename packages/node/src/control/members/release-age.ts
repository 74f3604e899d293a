// Measures how long this node has run its release, across restarts (docs/internals/shards.md, "Finalizing").
//
// It counts monotonic time, so a wrong wall clock cannot end the way back early. Every release counts its starts in `boot`, so a start that
// the file does not name was that of another release, or failed. The count then begins again.
import { DamageError, isDiskFullError } from '@quorate/storage'
import type { NodeContext } from '../../base/context.ts'
import { parseObject } from '../../base/json.ts'
import { StateFile, type StateFileDeps } from './state-file.ts'

/** Name of the file in the data directory. */
const UPGRADE_FILE = 'upgrade'

export interface ReleaseAgeDeps extends StateFileDeps, Pick<NodeContext, 'boot' | 'now'> {
  readonly settings: Pick<NodeContext['settings'], 'supportedLevel'>
}

interface SavedAge {
  /** The highest level of the release. */
  readonly level: number
  readonly boot: number
  readonly ms: number
}

export class ReleaseAge {
  readonly #deps: ReleaseAgeDeps
  readonly #file: StateFile
  /** The monotonic time in ms at which the age was 0. */
  readonly #beganAt: number

  constructor(deps: ReleaseAgeDeps) {
    this.#deps = deps
    // An age that is not saved only delays the finalizing, so a full disk must not halt the node (rule 15).
    const halt = (error: Error): void => (isDiskFullError(error) ? undefined : deps.halt(error))
    this.#file = new StateFile({ storage: deps.storage, halt }, UPGRADE_FILE)
    const { level, boot, ms = 0 } = this.#read()
    const continues = level === deps.settings.supportedLevel && boot === deps.boot - 1
    this.#beganAt = deps.now() - (continues ? ms : 0)
  }

  get ms(): number {
    return this.#deps.now() - this.#beganAt
  }

  /** A restart loses the time since the last call. */
  save(): void {
    const { settings, boot } = this.#deps
    const age: SavedAge = { level: settings.supportedLevel, boot, ms: Math.floor(this.ms) }
    this.#file.write(() => Buffer.from(JSON.stringify(age)))
  }

  /** A damaged file only delays the finalizing, so it counts as missing. */
  #read(): Partial<SavedAge> {
    try {
      const bytes = this.#file.read()
      return (bytes && parseObject(Buffer.from(bytes).toString())) ?? {}
    } catch (error) {
      if (error instanceof DamageError) return {}
      throw error
    }
  }
}
