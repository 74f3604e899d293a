// Information about a Redis port and its node, for the introspection commands that tools send.
import type { TopicKind } from '@quorate/protocol'
import type { PortReply, RespVersion } from '../protocol/reply.ts'
import type { SlowLogView } from './slow-log.ts'

/** Statistics for the whole cluster, as far as this node knows them. */
export interface KeyspaceStats {
  readonly keys: number
  /** The total size of all entries. */
  readonly bytes: number
  /** This counter and the counters below cover only this node, since it started. */
  readonly hits: number
  readonly misses: number
  readonly evictions: number
  readonly expiries: number
}

export const emptyStats: KeyspaceStats = {
  keys: 0,
  bytes: 0,
  hits: 0,
  misses: 0,
  evictions: 0,
  expiries: 0,
}

/** A client's address and the details that the client has reported about itself. */
export interface KnownClient {
  readonly id: number
  /** The `host:port` that the client connected from. */
  readonly address: string
  /** When the client connected, in wall-clock ms. */
  readonly since: number
  readonly version: RespVersion
  readonly name: string
  /** The name of the client library, if the library reports it. */
  readonly library: string
  readonly database: number
  /** Ends the wait of a blocking command with this reply. Null unless the client is blocked. */
  readonly unblock: ((reply: PortReply) => void) | null
  /** Closes the client's connection. */
  readonly end: () => void
}

/** A client with the number of its subscriptions of each kind. */
export interface ListedClient extends KnownClient {
  readonly count: (kind: TopicKind) => number
}

export interface ServerInfo {
  /** True if this port serves cluster-mode clients, which send each node only the commands for that node's slots. */
  readonly isCluster: boolean
  readonly port: number
  readonly numbers: () => KeyspaceStats
  /** Returns the connected clients that use the same token as the requesting client. */
  readonly clients: () => readonly ListedClient[]
  readonly slowLog: SlowLogView
  /** Returns the total number of connected clients. */
  readonly connections: () => number
  /** The master names that clients may look up on this port to get a server address, as with Redis Sentinel. */
  readonly masters: readonly string[]
}
