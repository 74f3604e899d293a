// The messages of a transaction or a script. They leave after it has committed: it may run several times, and a subscriber may read its keys.
import type { PreparedMessage } from '@quorate/protocol'
import { CommandError } from '../commands/arguments.ts'

/** 16 MiB for the messages of one transaction, where each message counts 128 bytes extra. */
const BYTES_MAX = 16_777_216
const MESSAGE_BYTES = 128

export class PendingPublishes {
  /** The place in MULTI of the command that runs now. Slots commit in any order, but messages leave in the order of their commands. */
  commandIndex: number
  readonly #outer: PendingPublishes | undefined
  readonly #messages: { readonly message: PreparedMessage; readonly commandIndex: number }[] = []
  #bytes = 0

  /** `outer` belongs to the MULTI or the script of which this transaction is one part. */
  constructor(outer?: PendingPublishes) {
    this.#outer = outer
    this.commandIndex = outer?.commandIndex ?? 0
  }

  get #allBytes(): number {
    return this.#bytes + (this.#outer === undefined ? 0 : this.#outer.#allBytes)
  }

  /** @throws Refused */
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
    // A node that stops loses messages, but the client still has to learn that its transaction has committed.
    if (messages.length > 0) await Promise.allSettled(messages.map(({ message }) => message.send()))
  }
}
