// Facts of a port for Redis clients and of its node, for the commands with which tools ask for them.
import type { TopicKind } from '@quorate/protocol'
import type { RespVersion } from '../protocol/reply.ts'

/** Numbers of the whole cluster, as far as this node knows it. */
export interface KeyspaceStats {
  readonly keys: number
  /** Bytes of all entries. */
  readonly bytes: number
  /** Counted by this node since its start, as are the numbers below. */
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

/** A client as it has described itself, and its address. */
export interface KnownClient {
  readonly id: number
  /** `host:port` from which it came. */
  readonly address: string
  /** Wall clock, ms, of its connection. */
  readonly since: number
  readonly version: RespVersion
  readonly name: string
  /** The name of its library, if that tells it. */
  readonly library: string
  /** Stands in front of its keys in the cluster: each database has its own keys. */
  readonly prefix: Buffer
  /** Ends its connection. */
  readonly end: () => void
}

/** A client with the number of its subscriptions of each kind. */
export interface ListedClient extends KnownClient {
  readonly count: (kind: TopicKind) => number
}

export interface ServerInfo {
  /** True for a port whose clients ask each node for its own slots. */
  readonly isCluster: boolean
  readonly port: number
  readonly numbers: () => KeyspaceStats
  /** The connected clients that gave the same token as the one that asks. */
  readonly clients: () => readonly ListedClient[]
  /** All connected clients. */
  readonly connections: () => number
  /** Names under which clients may ask this port for the address of a server, as they ask Redis Sentinel. */
  readonly masters: readonly string[]
}
