// Limits the memory of the values that one connection's runs at the port have read.
import { CommandError } from '@quorate/redis-commands'

/** 256 MiB, the same as the native client's limit for its operations. */
const HELD_BYTES_MAX = 268_435_456

/** A limit that only a run at the port has. A leader may still be able to run the program. */
export class PortLimitError extends CommandError {}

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
   * @throws PortLimitError
   */
  hold(name: string, bytes: number): void {
    const more = bytes - (this.#sizes.get(name) ?? 0)
    if (more <= 0) return
    if (this.#held.total + more > HELD_BYTES_MAX)
      throw new PortLimitError(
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
