// Tells a client that never meant to wait for its replies from one that has given up (docs/internals/redis-port.md, "After an election").
//
// A script sends its commands and QUIT, and closes its side, as `nc -N` does. A library may also send QUIT and close, but only after a
// timeout. The bytes are the same, so only their times show the difference.
import type { Timers } from '@quorate/runtime'
import type { Pipeline } from '../dispatch/pipeline.ts'
import { afterPoll } from './input-mark.ts'
import type { RequestSource } from './request-source.ts'

/** Input that arrives within this time has come together. One write of the client can take several reads. */
const TOGETHER_MS = 25
/** A close within this time of the last input has followed at once. */
const AT_ONCE_MS = 75
/** The letters of `quit` as one number, and the bits that make four letters lower case. */
const [QUIT, LOWER_CASE] = [0x71_75_69_74, 0x20_20_20_20]
const CR = 0x0d

export interface PlannedCloseDeps {
  readonly source: RequestSource
  readonly pipeline: Pick<Pipeline, 'inFlight'>
  readonly timers: Timers
  readonly now: () => number
}

export class PlannedClose {
  readonly #deps: PlannedCloseDeps
  /** When input last arrived while no command waited. No unanswered command is older. */
  #firstInputAt = -Infinity
  #lastInputAt = -Infinity
  /** True from a QUIT until the next poll has ended. The port cannot see a close sooner, and a busy node may need over `AT_ONCE_MS`. */
  #awaitsPoll = false
  /** Null until the client has left. */
  #isPrompt: boolean | null = null
  /** Null until somebody has asked, because the answer takes a second parse of the input. */
  #hasQuit: boolean | null = null

  constructor(deps: PlannedCloseDeps) {
    this.#deps = deps
  }

  /** Call this before the input is added. */
  received(chunk: Buffer, now: number): void {
    const { source, pipeline, timers } = this.#deps
    if (pipeline.inFlight === 0 && source.isEmpty) this.#firstInputAt = now
    this.#lastInputAt = now
    if (!mayEndWithQuit(chunk)) return
    this.#awaitsPoll = true
    afterPoll(timers, () => (this.#awaitsPoll = false))
  }

  readonly left = (): void => {
    this.#isPrompt ??=
      this.#lastInputAt - this.#firstInputAt <= TOGETHER_MS &&
      (this.#awaitsPoll || this.#deps.now() - this.#lastInputAt <= AT_ONCE_MS)
  }

  /** True if QUIT came together with the waiting commands, and the client left at once. */
  get isPlanned(): boolean {
    return this.#isPrompt === true && (this.#hasQuit ??= this.#deps.source.holdsQuit())
  }
}

/** Spares all other input the cost of `afterPoll`. */
function mayEndWithQuit(chunk: Buffer): boolean {
  const start = chunk.length - (chunk[chunk.length - 2] === CR ? 6 : 5)
  return start >= 0 && (chunk.readInt32BE(start) | LOWER_CASE) === QUIT
}
