// What one connection holds of its node's memory for large commands and replies.
import type { LargeMemory } from '../state/large-memory.ts'
import type { Reservation } from '../state/byte-semaphore.ts'

/** After this long, a client that still sends its large command or reads its large reply is disconnected as soon as another one waits. */
export const TRANSFER_MS = 10_000

export interface LargeHolderOwner {
  /** Returns true while the rest of a large command or transaction has yet to arrive. */
  awaitsInput(): boolean
  /** Called when the reservation for input has been granted. */
  proceed(): void
  /** Has to close the connection. */
  stalled(limit: 'argument_bytes' | 'reply_bytes'): void
}

export class LargeHolder {
  /** True if the connection may hold a large command or transaction. */
  hasRoom = false
  /** The number of the last job that the reservation covers, or 0 while its first command is incomplete. */
  lastJob = 0
  readonly #memory: LargeMemory
  readonly #after: (ms: number, run: () => void) => void
  readonly #owner: LargeHolderOwner
  #input: Reservation | null = null

  constructor(memory: LargeMemory, after: (ms: number, run: () => void) => void, owner: LargeHolderOwner) {
    this.#memory = memory
    this.#after = after
    this.#owner = owner
  }

  /** Asks for the most that the input can need, because RESP does not announce the size, and a second request could deadlock. */
  reserveInput(bytesMax: number): void {
    if (this.#input !== null) return
    const input = this.#memory.input.reserve(bytesMax, () => {
      this.hasRoom = true
      this.#after(TRANSFER_MS, () =>
        input.markOverdue(() => {
          if (this.#input === input && this.#owner.awaitsInput()) this.#owner.stalled('argument_bytes')
        }),
      )
      this.#owner.proceed()
    })
    this.#input = input
  }

  releaseInput(): void {
    this.#input?.release()
    this.#input = null
    this.hasRoom = false
    this.lastJob = 0
  }

  /** Counts a reply until `drained` resolves. */
  async holdReply(bytes: number, drained: Promise<void>): Promise<void> {
    const reply = this.#memory.output.charge(bytes)
    this.#after(TRANSFER_MS, () => reply.markOverdue(() => this.#owner.stalled('reply_bytes')))
    await drained
    reply.release()
  }
}
