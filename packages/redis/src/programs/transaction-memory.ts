// Limits the memory of the values held by one connection's open transactions. A 40-byte SETRANGE can create a 1 MiB value, and a MULTI or
// script could run thousands of them before the cluster rejects the transaction as too large.
import { CommandError } from '@quorate/commands'

/** 256 MiB, the same as the native client's limit for its operations. */
const HELD_BYTES_MAX = 268_435_456

/** A limit that only the fallback has. A leader may still be able to run the program. */
export class FallbackLimitError extends CommandError {}

/** The bytes held by all open transactions of one connection. */
export interface HeldBytes {
  total: number
}

/** Tracks the bytes that one transaction attempt contributes to its connection's `HeldBytes`. */
export class TransactionMemory {
  readonly #held: HeldBytes
  /** The size of the longest value that each key has had. */
  readonly #sizes = new Map<string, number>()

  constructor(held: HeldBytes) {
    this.#held = held
  }

  /**
   * Reserves memory for a value. Call this before retaining the value.
   * @throws FallbackLimitError
   */
  hold(name: string, bytes: number): void {
    const more = bytes - (this.#sizes.get(name) ?? 0)
    if (more <= 0) return
    if (this.#held.total + more > HELD_BYTES_MAX)
      throw new FallbackLimitError(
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
