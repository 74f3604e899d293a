// Spreads the TLS handshakes of a port over turns of the event loop. Each takes a millisecond or more, so a thousand in one turn would
// cause an election (docs/correctness.md, rule 20).
import { realTurns, type TurnDeps } from './accept-priority.ts'

/** Each port has this slice instead of a lane of the turn's budget, because peers need handshakes too, and must not wait for clients. */
const SLICE_MS = 10

/** The subset of `Socket` from `node:net` that this module needs. */
interface Socket {
  /** False once the socket is destroyed, or its client has closed its side and no input is left. */
  readonly readable: boolean
  pause(): unknown
  unshift(chunk: Uint8Array): void
  destroy(): unknown
}

export class HandshakeQueue {
  readonly #deps: TurnDeps
  /** Oldest first. A slice is scheduled or running while this is not empty. */
  readonly #waiting: (() => void)[] = []

  constructor(deps: TurnDeps = realTurns) {
    this.#deps = deps
  }

  /** Calls `start` with the socket paused and its first bytes put back, unless the client leaves while it waits. */
  add(socket: Socket, first: Uint8Array, start: () => void): void {
    socket.pause()
    const length = this.#waiting.push(() => {
      if (!socket.readable) return void socket.destroy()
      // A socket with unread input does not report its end, so the bytes go back only now.
      socket.unshift(first)
      start()
    })
    if (length === 1) this.#deps.endOfTurn(this.#runSlice)
  }

  readonly #runSlice = (): void => this.#startNext(this.#deps.now() + SLICE_MS)

  #startNext(endsAt: number): void {
    this.#waiting.shift()?.()
    if (this.#waiting.length === 0) return
    // A new TLS socket processes its buffered input in the next tick, so only a later tick sees the time that it took.
    process.nextTick(() =>
      this.#deps.now() < endsAt ? this.#startNext(endsAt) : this.#deps.endOfTurn(this.#runSlice),
    )
  }
}
