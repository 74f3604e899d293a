// Tells a client that never meant to wait for its replies from one that has given up (docs/correctness.md, rule 53).
//
// A script sends its commands and QUIT, and closes its side, as `nc -N` does. A library may also send QUIT and close, but only after a
// timeout. The bytes are the same, so only their times show the difference.
import type { Pipeline } from '../dispatch/pipeline.ts'
import type { RequestSource } from './request-source.ts'

/** Input that arrives within this time has come together. One write of the client can take several reads. */
const TOGETHER_MS = 25
/** A close within this time of the last input has followed at once. A busy node sees it a turn of the event loop later. */
const AT_ONCE_MS = 75

export interface PlannedCloseDeps {
  readonly source: RequestSource
  readonly pipeline: Pick<Pipeline, 'inFlight'>
  readonly now: () => number
}

export class PlannedClose {
  readonly #deps: PlannedCloseDeps
  /** When input last arrived while no command waited. No unanswered command is older. */
  #firstInputAt = -Infinity
  #lastInputAt = -Infinity
  /** Null until the client has left. */
  #isPrompt: boolean | null = null
  /** Null until somebody has asked, because the answer takes a second parse of the input. */
  #hasQuit: boolean | null = null

  constructor(deps: PlannedCloseDeps) {
    this.#deps = deps
  }

  /** Call this before the input is added. */
  received(now: number): void {
    const { source, pipeline } = this.#deps
    if (pipeline.inFlight === 0 && source.isEmpty) this.#firstInputAt = now
    this.#lastInputAt = now
  }

  readonly left = (): void => {
    this.#isPrompt ??=
      this.#lastInputAt - this.#firstInputAt <= TOGETHER_MS &&
      this.#deps.now() - this.#lastInputAt <= AT_ONCE_MS
  }

  /** True if QUIT came together with the waiting commands, and the client left at once. */
  get isPlanned(): boolean {
    return this.#isPrompt === true && (this.#hasQuit ??= this.#deps.source.holdsQuit())
  }
}
