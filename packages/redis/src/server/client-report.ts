// Describes a connection to operators, and for CLIENT LIST.
import type { Socket } from 'node:net'
import type { ClientState } from '../context.ts'
import type { Subscriber } from '../pubsub/subscriber.ts'
import type { ListedClient } from '../state/server-info.ts'
import type { ClientTracking } from '../tracking/client-tracking.ts'

/** A connected client, as reported to operators. */
export interface ConnectionReport {
  readonly address: string
  /** When the client connected, in wall-clock ms. */
  readonly since: number
  /** The client's secret token, which must never be displayed. Null until the client has sent a token. */
  readonly token: string | null
  /** The number of commands in flight. `done` is the number already answered. */
  readonly underWay: number
  readonly done: number
  /** How long fair queuing has throttled this client's commands, in ms. */
  readonly heldMs: number
  readonly name: string | null
  readonly workMsPerSecond: number
  /** The replies and messages that the kernel has not taken. */
  readonly unreadBytes: number
}

interface ListedConnection {
  readonly client: ClientState
  readonly subscriber: Subscriber
  readonly tracking: ClientTracking
}

export function listedClientOf(
  { client, subscriber, tracking }: ListedConnection,
  socket: Socket,
  { activeAt, command, inputBytes }: Pick<ListedClient, 'activeAt' | 'command' | 'inputBytes'>,
): ListedClient {
  // Spreading the client's state would take several times as long.
  const { id, address, since, version, name, library, libraryVersion, database, settings, unblock, end } =
    client
  return {
    id,
    address,
    since,
    version,
    name,
    library,
    libraryVersion,
    database,
    settings,
    unblock,
    end,
    count: (kind) => subscriber.count(kind),
    // Redis shows an unknown address like this. The socket of a client that has left has none.
    localAddress: `${socket.localAddress ?? '?'}:${socket.localPort ?? 0}`,
    activeAt,
    command,
    tracking: tracking.listed,
    queued: client.queue?.commands.length ?? -1,
    watchedKeys: client.watched.size,
    inputBytes,
    // Most unread messages are in the socket's buffer too.
    outputBytes: Math.max(socket.writableLength, subscriber.pushes.bytes),
  }
}
