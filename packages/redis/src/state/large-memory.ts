// Bounds the memory of large commands and large replies.
//
// The ports of a node share two budgets, whose unit is the largest body that the node accepts. Input has 4 units, and holds a command or
// MULTI from its first 4 MiB until its reply. Output has 6 units, and holds 3 for each large program in flight, and each unread reply of
// over 4 MiB. After five seconds without a leader, a large program fails, or gives up its budget if an attempt is open.
import { largeProgramLimits } from '@quorate/protocol'
import type { Timers } from '@quorate/runtime'
import { ByteSemaphore } from './byte-semaphore.ts'

/** How many commands of the greatest size may be in memory at once. */
const COMMANDS_MAX = 4
/** How many large programs may be in flight at once. A node runs only one at a time, so more would mostly wait. */
const CALLS_MAX = 2
const REPLY_BYTES_PER_BODY_BYTE = largeProgramLimits.replyBytes / largeProgramLimits.bodyBytes

/** A holder of `input` may wait for `output`, but never the other way round, so the two budgets cannot deadlock. */
export class LargeMemory {
  /** The size of the largest command that the node accepts. */
  readonly commandBytesMax: number
  /** Holds large commands and transactions, from their arrival until their reply. */
  readonly input: ByteSemaphore
  /** Holds the largest possible reply for each large program in flight, and the large replies that clients have not read. */
  readonly output: ByteSemaphore
  readonly #replyBytesMax: number
  readonly #timers: Timers

  constructor(timers: Timers, commandBytesMax: number = largeProgramLimits.bodyBytes) {
    this.#timers = timers
    this.commandBytesMax = commandBytesMax
    this.#replyBytesMax = Math.ceil(REPLY_BYTES_PER_BODY_BYTE * commandBytesMax)
    this.input = new ByteSemaphore(COMMANDS_MAX * commandBytesMax)
    this.output = new ByteSemaphore(CALLS_MAX * this.#replyBytesMax)
  }

  /**
   * Makes a call as soon as there is room for its reply. A call that waits for a shard without a leader has to release the room early, or
   * it would hold up the calls to all other shards. Its reply then counts only from its arrival.
   */
  async withRoomForReply<Result>(call: (release: () => void) => Promise<Result>): Promise<Result> {
    let release: (() => void) | undefined
    await new Promise<void>((resolve) => {
      const reservation = this.output.reserve(this.#replyBytesMax, resolve)
      release = () => reservation.release()
    })
    try {
      return await call(() => release?.())
    } finally {
      // By the next turn, the connection has charged the reply itself. Until then, the next call would find too much room.
      this.#timers.endOfTurn(() => release?.())
    }
  }
}
