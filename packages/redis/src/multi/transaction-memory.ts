// Bounds the values that the open transactions of one connection hold. A SETRANGE of 40 bytes makes a value of 1 MiB, and a MULTI or a
// script may have thousands of them, long before the cluster refuses the transaction for its size.
import { CommandError } from '../commands/arguments.ts'

/** 256 MiB, as for the operations of a client. */
const HELD_BYTES_MAX = 268_435_456

/** The count of one connection. */
export interface HeldBytes {
  total: number
}

/** The part that one attempt of a transaction has in that count. */
export class TransactionMemory {
  readonly #held: HeldBytes
  /** The size of the longest value that each key has had. */
  readonly #sizes = new Map<string, number>()

  constructor(held: HeldBytes) {
    this.#held = held
  }

  /** Call it before the value is kept. @throws Refused */
  hold(name: string, bytes: number): void {
    const more = bytes - (this.#sizes.get(name) ?? 0)
    if (more <= 0) return
    if (this.#held.total + more > HELD_BYTES_MAX)
      throw new CommandError(
        `ERR the open transactions of a connection can hold at most ${HELD_BYTES_MAX} bytes of values`,
      )
    this.#held.total += more
    this.#sizes.set(name, bytes)
  }

  release(): void {
    for (const bytes of this.#sizes.values()) this.#held.total -= bytes
    this.#sizes.clear()
  }
}
