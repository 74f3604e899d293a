// Manages a blocking command from its first empty result until its reply (docs/internals/redis-port.md, "Blocking commands").
//
// A timeout waits for a pop in flight. Before each attempt of a pop, Quorate's client asks the port whether the blocked connection is
// still open. The connection keeps reading, because a paused socket reports no end. `XREAD` polls with the command itself, and consumer
// groups with `XUNDELIVERED`, which only the port can call.
import assert from 'node:assert/strict'
import { NULL_ARRAY } from '@quorate/protocol'
import type { Timer } from '@quorate/runtime'
import type { ClientState, Context } from '../context.ts'
import { errorReplyOf } from '../protocol/failure-of.ts'
import type { CommandReply, PortReply } from '../protocol/reply.ts'

export const isNothing = (reply: PortReply): boolean => reply === null || reply === NULL_ARRAY

export class BlockedClient {
  readonly reply: Promise<PortReply>
  #resolve: (reply: Promise<PortReply>) => void = () => undefined
  /** The pop in flight. Invariant: there is at most one, and none begins once `#isOver` is set. */
  #attempt: Promise<CommandReply> | null = null
  #isOver = false
  readonly #client: ClientState
  readonly #timer: Timer | undefined

  /** A timeout of 0 means none. The connection may end the wait before the constructor returns. */
  constructor({ client, blocked, runtime }: Context, timeoutMs: number) {
    this.#client = client
    this.reply = new Promise((resolve) => {
      this.#resolve = resolve
    })
    if (timeoutMs > 0) this.#timer = runtime.timers.after(timeoutMs, () => this.end(NULL_ARRAY))
    client.unblock = (reply): void => this.end(reply)
    blocked()
  }

  get isOver(): boolean {
    return this.#isOver
  }

  /** The pop in flight, or null. It can last as long as an outage of its shard. */
  get popInFlight(): Promise<unknown> | null {
    return this.#attempt
  }

  end(reply: PortReply): void {
    this.#endWith(() => reply)
  }

  fail(cause: unknown): void {
    this.#endWith(() => errorReplyOf(cause))
  }

  /** Ends the wait. If a pop is in flight, its result takes precedence, because the pop may still commit and its element would be lost. */
  #endWith(replyOf: () => PortReply): void {
    if (this.#isOver) return
    const attempt = this.#attempt ?? Promise.resolve(null)
    this.#settle(attempt.then((popped) => (isNothing(popped) ? replyOf() : popped)))
  }

  /** Pops. No other pop may be in flight. Resolves when the client has its reply or waits again. */
  async attempt(pop: () => Promise<CommandReply>): Promise<void> {
    if (this.#isOver) return
    assert(this.#attempt === null, 'a blocked client would take two elements')
    const attempt = pop()
    this.#attempt = attempt
    this.#client.isPopping = true
    const foundNothing = await attempt.then(isNothing, () => false)
    this.#client.isPopping = false
    if (foundNothing) this.#attempt = null
    else this.#settle(attempt)
  }

  #settle(reply: Promise<PortReply>): void {
    if (this.#isOver) return
    this.#isOver = true
    this.#timer?.cancel()
    this.#client.unblock = null
    this.#resolve(reply)
  }
}
