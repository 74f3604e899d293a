// The messages of a transaction or a script. They leave after it has committed: it may run several times, and a subscriber may read its keys.
import type { PreparedMessage } from '@quorate/protocol'
import { Refused } from './commands/read-argument.ts'

/** 16 MiB for the messages of one transaction, each counted with 128 bytes more. */
const BYTES_MAX = 16_777_216
const MESSAGE_BYTES = 128

export class Outgoing {
  readonly #messages: PreparedMessage[] = []
  #bytes = 0

  /** @throws Refused */
  add(message: PreparedMessage, bytes: number): void {
    this.#bytes += bytes + MESSAGE_BYTES
    if (this.#bytes > BYTES_MAX) throw new Refused(`ERR a transaction publishes at most ${BYTES_MAX} bytes`)
    this.#messages.push(message)
  }

  /** Sends the messages, or hands them to the MULTI of which this transaction is one part. */
  async release(outer?: Outgoing): Promise<void> {
    const messages = this.#messages.splice(0)
    if (outer !== undefined) for (const message of messages) outer.#messages.push(message)
    // A node that stops loses messages, but the client still has to learn that its transaction has committed.
    else if (messages.length > 0) await Promise.allSettled(messages.map((message) => message.send()))
  }
}
