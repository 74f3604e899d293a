// Buffers the messages that a transaction or script publishes. They are sent only after the commit, because the transaction may be retried,
// and subscribers may read the keys that it writes.
import type { PreparedMessage } from '@quorate/protocol'
import { CommandError } from '../commands/arguments.ts'

/** 16 MiB for the messages of one transaction, including 128 bytes of overhead each. */
const BYTES_MAX = 16_777_216
const MESSAGE_BYTES = 128

export class PendingPublishes {
  /** The position of the current command in the MULTI. Slots commit in any order, but messages are sent in command order. */
  commandIndex: number
  readonly #outer: PendingPublishes | undefined
  readonly #messages: { readonly message: PreparedMessage; readonly commandIndex: number }[] = []
  #bytes = 0

  /** `outer` is the buffer of the enclosing MULTI or script. */
  constructor(outer?: PendingPublishes) {
    this.#outer = outer
    this.commandIndex = outer?.commandIndex ?? 0
  }

  get #allBytes(): number {
    return this.#bytes + (this.#outer === undefined ? 0 : this.#outer.#allBytes)
  }

  /** @throws CommandError */
  add(message: PreparedMessage, bytes: number): void {
    if (this.#allBytes + bytes + MESSAGE_BYTES > BYTES_MAX)
      throw new CommandError(`ERR a transaction can publish at most ${BYTES_MAX} bytes`)
    this.#bytes += bytes + MESSAGE_BYTES
    this.#messages.push({ message, commandIndex: this.commandIndex })
  }

  /** Sends the messages, or hands them to the outer transaction. */
  async release(): Promise<void> {
    const messages = this.#messages.splice(0).toSorted((one, other) => one.commandIndex - other.commandIndex)
    if (this.#outer !== undefined) {
      for (const one of messages) this.#outer.#messages.push(one)
      this.#outer.#bytes += this.#bytes
      return
    }
    // Ignore send failures. A stopping node may drop messages, but the client must still learn that its transaction committed.
    if (messages.length > 0) await Promise.allSettled(messages.map(({ message }) => message.send()))
  }
}
