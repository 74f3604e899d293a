// The share of a Redis connection. The port is open before its node has started, so the connection may be older than the node's shares.
import type { CommandShare, CommandSize } from '@quorate/protocol'

export class LateShare implements CommandShare {
  /** Returns null while the node has no shares yet. */
  readonly #open: () => CommandShare | null
  /** Null until the first command that finds the node's shares. */
  #share: CommandShare | null = null
  #token: string | null = null
  #isClosed = false

  constructor(open: () => CommandShare | null) {
    this.#open = open
  }

  get heldMs(): number {
    return this.#share?.heldMs ?? 0
  }

  useToken(token: string | null): void {
    this.#token = token
    this.#share?.useToken(token)
  }

  asksAlone(): boolean {
    if (this.#share === null && !this.#isClosed) {
      this.#share = this.#open()
      this.#share?.useToken(this.#token)
    }
    return this.#share?.asksAlone() ?? true
  }

  carryOut<Reply>(size: CommandSize, run: () => Promise<Reply>): Promise<Reply> {
    return this.#share?.carryOut(size, run) ?? run()
  }

  close(): void {
    this.#isClosed = true
    this.#share?.close()
  }
}
