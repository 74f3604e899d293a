// Waits until the target of a move can take more rows.
import { type StagedEntry, stagedEntryBytes } from '@quorate/protocol'
import type { MovingShard } from '../shard/moving-shard.ts'
import type { Waits } from '../waits.ts'

/** Pause before the target is looked at again. */
const AGAIN_MS = 25
/** How often the source is asked whether it serves the slots still. */
const LOOK_MS = 500

export interface RoomParts {
  readonly target: Pick<MovingShard, 'mayStage' | 'pace'>
  /** Monotonic ms. */
  readonly now: () => number
  readonly waits: Waits
  /** False once the copy is over. */
  readonly goesOn: () => boolean
}

export class Room {
  readonly #parts: RoomParts

  constructor(parts: RoomParts) {
    this.#parts = parts
  }

  /** Resolves with true once there is room, with false if there is none in time, or the copy is over before that. */
  async comes(patienceMs: number = Infinity): Promise<boolean> {
    const { target, waits, now, goesOn } = this.#parts
    const until = now() + patienceMs
    while (goesOn() && !target.mayStage && now() < until) await waits.pause(AGAIN_MS)
    return goesOn() && target.mayStage
  }

  /**
   * The same for these entries, as long as their source serves them. A late command of an earlier leader may have frozen them, so that
   * clients wait: then it resolves with false.
   */
  async comesFor(entries: readonly StagedEntry[], isServed: () => Promise<boolean>): Promise<boolean> {
    const { target, waits, goesOn } = this.#parts
    const delayMs = entries.length === 0 ? 0 : target.pace(bytesOf(entries))
    if (delayMs > 0) await waits.pause(delayMs)
    while (!(await this.comes(LOOK_MS))) if (!goesOn() || !(await isServed())) return false
    return true
  }
}

const bytesOf = (entries: readonly StagedEntry[]): number =>
  entries.reduce((sum, entry) => sum + stagedEntryBytes(entry), 0)
