// Counts the connections, commands and bytes of a port, for INFO. Open connections are added up on demand, so a command pays nothing.
import type { Socket } from 'node:net'
import { isSubscriber } from '../peers/client-directory.ts'
import type { Connection } from './connection.ts'
import type { PortActivity } from './server-info.ts'

type Totals = Record<'commands' | 'inputBytes' | 'outputBytes', number>

function addTo(totals: Totals, { report }: Connection, socket: Socket): void {
  totals.commands += report.done
  totals.inputBytes += socket.bytesRead
  totals.outputBytes += socket.bytesWritten
}

export class PortCounters {
  readonly #open = new Map<Connection, Socket>()
  readonly #closed: Totals = { commands: 0, inputBytes: 0, outputBytes: 0 }
  #accepted = 0
  #peakBytes = 0

  add(connection: Connection, socket: Socket): void {
    this.#accepted += 1
    this.#open.set(connection, socket)
    socket.once('close', () => {
      this.#open.delete(connection)
      addTo(this.#closed, connection, socket)
    })
  }

  get activity(): PortActivity {
    const totals = { ...this.#closed, blocked: 0, subscribers: 0 }
    for (const [connection, socket] of this.#open) {
      addTo(totals, connection, socket)
      if (connection.client.unblock !== null) totals.blocked += 1
      if (isSubscriber({ count: (kind) => connection.subscriber.count(kind) })) totals.subscribers += 1
    }
    return { ...totals, connected: this.#open.size, accepted: this.#accepted }
  }

  peakOf(bytes: number): number {
    this.#peakBytes = Math.max(this.#peakBytes, bytes)
    return this.#peakBytes
  }
}
