// Throttles the checkpoints that clients trigger by requesting shard copies. Each checkpoint takes disk and event loop time away from
// writers, so the node pauses between them.
import type { Timer } from '@quorate/runtime'
import type { GroupId } from '@quorate/protocol'
import type { NodeContext } from '../../base/context.ts'
import type { Checkpointer } from './checkpointer.ts'

export interface ThrottledCheckpointsDeps extends Pick<NodeContext, 'now' | 'timers'> {
  readonly checkpointer: Pick<Checkpointer, 'now'>
}

/** The cooldown is this multiple of the last checkpoint's duration, so these checkpoints use at most a fifth of the node's time. */
const COOLDOWN_FACTOR = 4

export class ThrottledCheckpoints {
  readonly #deps: ThrottledCheckpointsDeps
  /** Resolves when the next checkpoint may start. */
  #ready: Promise<void> = Promise.resolve()
  #timer: Timer | null = null

  constructor(deps: ThrottledCheckpointsDeps) {
    this.#deps = deps
  }

  /** Makes a checkpoint that includes everything the group has applied when this is called. */
  make(group: GroupId): Promise<number> {
    const { checkpointer, now } = this.#deps
    let startedAt = 0
    const made = this.#ready.then(() => {
      startedAt = now()
      return checkpointer.now(group)
    })
    const cooldown = (): Promise<void> => this.#cooldown(COOLDOWN_FACTOR * (now() - startedAt))
    this.#ready = made.then(cooldown, cooldown)
    return made
  }

  close(): void {
    this.#timer?.cancel()
  }

  #cooldown(ms: number): Promise<void> {
    return new Promise((resolve) => {
      if (ms === 0) return resolve()
      this.#timer = this.#deps.timers.after(ms, resolve)
    })
  }
}
