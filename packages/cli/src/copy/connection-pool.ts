// Runs transactions side by side. Quorate commits the transactions of one connection one after another, so a single connection would
// write only one key for each commit.
import { Semaphore } from './semaphore.ts'
import type { RedisConnection } from './redis-connection.ts'
import type { Command, Reply } from './resp.ts'

const CONNECTIONS_MAX = 128

export class ConnectionPool {
  readonly #open: () => Promise<RedisConnection>
  readonly #permits = new Semaphore(CONNECTIONS_MAX)
  readonly #idle: RedisConnection[] = []
  #isClosed = false

  constructor(open: () => Promise<RedisConnection>) {
    this.#open = open
  }

  /** Like `RedisConnection.send`, on a connection that has no other request. */
  send(...commands: readonly Command[]): Promise<Reply> {
    return this.#permits.run(1, async () => {
      if (this.#isClosed) throw new Error('the connections were closed')
      const connection = this.#idle.pop() ?? (await this.#open())
      try {
        return await connection.send(...commands)
      } finally {
        this.#idle.push(connection)
        if (this.#isClosed) this.close()
      }
    })
  }

  /** A connection with a request in flight closes after its reply. */
  close(): void {
    this.#isClosed = true
    for (const connection of this.#idle.splice(0)) connection.close()
  }
}
