// Sends the transactions of many keys in one MULTI. Quorate runs the transactions of one connection one after another, so a MULTI for each
// key would write only one key for each commit.
import type { RedisConnection } from './redis-connection.ts'
import { PAGE_BYTES } from './page.ts'
import { type Command, listOf, type Reply, sizeOf } from './resp.ts'

interface Transaction {
  readonly commands: readonly Command[]
  readonly resolve: (replies: readonly Reply[]) => void
  readonly reject: (error: unknown) => void
}

/** The most commands in one MULTI, unless a single transaction has more. */
export const MULTI_COMMANDS_MAX = 500
const CONNECTIONS_MAX = 4

export class TransactionBatcher {
  readonly #open: () => Promise<RedisConnection>
  readonly #waiting: Transaction[] = []
  readonly #idle: RedisConnection[] = []
  /** The loops that send batches. Each holds at most one connection, so there are at most `CONNECTIONS_MAX`. */
  #senders = 0
  #isClosed = false

  constructor(open: () => Promise<RedisConnection>) {
    this.#open = open
  }

  /** Runs the commands, which must use one slot, in a transaction. Resolves with their replies. */
  run(commands: readonly Command[]): Promise<readonly Reply[]> {
    return new Promise((resolve, reject) => {
      this.#waiting.push({ commands, resolve, reject })
      if (this.#senders >= CONNECTIONS_MAX) return
      this.#senders += 1
      // The other keys of this turn of the event loop join the batch.
      setImmediate(() => void this.#sendAll())
    })
  }

  /** A connection with a batch in flight closes after its reply. */
  close(): void {
    this.#isClosed = true
    for (const connection of this.#idle.splice(0)) connection.close()
  }

  async #sendAll(): Promise<void> {
    while (this.#waiting.length > 0) {
      const batch = this.#takeBatch()
      let connection = this.#idle.pop()
      try {
        if (this.#isClosed) throw new Error('the connections were closed')
        connection ??= await this.#open()
        await this.#send(connection, batch)
      } catch (error) {
        for (const { reject } of batch) reject(error)
      }
      if (connection !== undefined) this.#idle.push(connection)
      if (this.#isClosed) this.close()
    }
    this.#senders -= 1
  }

  #takeBatch(): Transaction[] {
    let [count, commands, bytes] = [0, 0, 0]
    for (const transaction of this.#waiting) {
      commands += transaction.commands.length
      for (const command of transaction.commands) bytes += sizeOf(command)
      if (count > 0 && (commands > MULTI_COMMANDS_MAX || bytes > PAGE_BYTES)) break
      count += 1
    }
    return this.#waiting.splice(0, count)
  }

  async #send(connection: RedisConnection, batch: readonly Transaction[]): Promise<void> {
    const refused = new Set<Transaction>()
    const queue = (transaction: Transaction): Promise<unknown> =>
      connection.send(...transaction.commands).catch((error: unknown) => {
        refused.add(transaction)
        transaction.reject(error)
      })
    const [begun, , executed] = await Promise.allSettled([
      connection.send(['MULTI']),
      Promise.all(batch.map(queue)),
      connection.send(['EXEC']),
    ])
    if (begun.status === 'rejected') throw begun.reason
    if (executed.status === 'rejected') {
      if (refused.size === 0 || !String(executed.reason).includes('EXECABORT')) throw executed.reason
      // A command that the server refuses to queue aborts the whole MULTI, so the others have not run.
      this.#waiting.unshift(...batch.filter((transaction) => !refused.has(transaction)))
      return
    }
    const replies = [...listOf(executed.value)]
    for (const { commands, resolve } of batch) resolve(replies.splice(0, commands.length))
  }
}
