// Decides whether anybody still reads the replies of a connection (docs/correctness.md, rule 54).
//
// Once nobody does, a read ends wherever it waits: in the pipeline, in its batch, for memory, or between two attempts, runs or pages.
// `EVAL_RO` counts as a read even if it publishes, and a `MULTI` only if all its commands do. The port's clients share its connection to a
// leader, so a read that the port has already sent can still start there until its deadline.
import type { Socket } from 'node:net'
import { limits } from '@quorate/protocol'
import type { Pipeline } from '../dispatch/pipeline.ts'

/**
 * Until the next reply, TCP does not tell a client that has closed its socket from one that has closed only its side and still reads. Such
 * a client therefore gets as long for each reply as any call of the port.
 */
const HALF_CLOSED_MS = limits.operationTimeoutMsDefault
/** This many such clients of a node get any time. One `KEYS` through `nc -N` is thus answered, but a flood still ends with its client. */
const EXEMPT_MAX = 2

export interface ReaderCheckDeps {
  /** The node's half-closed sockets that are exempt from `HALF_CLOSED_MS`. Invariant: none has emitted `close`. */
  readonly exemptSockets: Set<Socket>
  readonly socket: Socket
  readonly pipeline: Pick<Pipeline, 'answered' | 'first'>
  readonly now: () => number
}

export class ReaderCheck {
  readonly #deps: ReaderCheckDeps
  /** A socket has no address if its client reset it before it was accepted. Node still delivers its input, and then an ordinary end. */
  readonly #wasReset: boolean
  /** The last progress that was noticed since the client closed its side. Null while that side is open. */
  #progress: { readonly at: number; readonly answered: number } | null = null

  constructor(deps: ReaderCheckDeps) {
    this.#deps = deps
    this.#wasReset = deps.socket.remoteAddress === undefined
    deps.socket.prependListener('end', () => {
      this.#noteProgress()
      deps.socket.prependListener('drain', () => this.#noteProgress())
    })
  }

  readonly isUnread = (): boolean => {
    const { socket, pipeline, now } = this.#deps
    if (socket.destroyed || this.#wasReset) return true
    if (this.#progress === null) return false
    // The pipeline starts the successors of a finished job before it answers that job.
    if (this.#progress.answered !== pipeline.answered || pipeline.first?.state === 'finished')
      this.#noteProgress()
    return now() - this.#progress.at > HALF_CLOSED_MS && !this.#mayBeExempt()
  }

  #mayBeExempt(): boolean {
    const { socket, exemptSockets } = this.#deps
    if (!exemptSockets.has(socket) && exemptSockets.size < EXEMPT_MAX)
      exemptSockets.add(socket.once('close', () => exemptSockets.delete(socket)))
    return exemptSockets.has(socket)
  }

  #noteProgress(): void {
    this.#progress = { at: this.#deps.now(), answered: this.#deps.pipeline.answered }
  }
}
