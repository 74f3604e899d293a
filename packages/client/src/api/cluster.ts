// The types that describe the cluster to a client's user: events, health, status and topology.
import type { ErrorCode, GroupId, QuorateError } from '@quorate/protocol'

/** The events of {@link Cache.on}, each with the object that its listeners receive. */
export interface ClientEvents {
  /** A node accepted this client's connection. */
  ready: { readonly address: string }
  /** The client learned of a newer shard map. */
  topology: { readonly epoch: number }
  /** The client learned that a shard has a new leader. */
  leader: { readonly shard: GroupId; readonly address: string }
  /** The connection to a node ended. The client connects again when it needs that node. */
  reconnecting: { readonly address: string; readonly code: ErrorCode; readonly message: string }
  /**
   * A shard, or the whole cluster, has answered none of this client's operations for 3 s. `error` names the first such shard and the reason.
   * The event comes once for an outage, however many shards it affects (docs/guide/observing.md, "Away and back").
   */
  away: { readonly error: QuorateError }
  /** All shards that were away have been answering again for 5 s. `awayMs` is the length of the outage, without those 5 s. */
  back: { readonly awayMs: number }
  /**
   * Another cluster answers at this client's addresses, and no node of its own cluster does. Calls, watches and locks fail with `error`, whose
   * code is `WRONG_CLUSTER`. To use the new cluster, restart the application or connect again.
   */
  replaced: { readonly error: QuorateError }
  /** An error occurred outside any operation's promise, for example in a listener. */
  error: { readonly error: unknown }
  /** The client was closed. */
  close: { readonly type: 'close' }
}

/** A function for {@link Cache.on}. */
export type Listener<Type extends keyof ClientEvents> = (event: ClientEvents[Type]) => void

/** The answer of one node to `status`, or the reason why there is none. */
export interface NodeReport {
  /** The name that the operator gave the node, or its address if it has none. */
  readonly name: string
  /** The `host:port` at which the client queried the node. */
  readonly clientAddress: string
  /** The node's status document, parsed: the one that `quorate status -o json` prints. Null if the node did not answer. */
  readonly status: Readonly<Record<string, unknown>> | null
  /** Why the node did not answer; null if it did. */
  readonly error: QuorateError | null
  /** The node's feature bits (packages/protocol/README.md, "Feature bits"); absent if the node did not answer. */
  readonly features?: number
}

/** The state of one shard in {@link Health}. */
export interface ShardHealth {
  /** Number of the shard; 0 is the meta group. */
  readonly shard: GroupId
  /** Name of the node that leads the shard and serves its reads; null if no node that answered does. */
  readonly leader: string | null
  /** How many replicas the shard map gives the shard. */
  readonly replicas: number
  /** How many of these replicas are live on nodes that answered. */
  readonly live: number
}

/** The result of {@link Cache.health}. */
export interface Health {
  /**
   * `ok`: everything is up. `degraded`: every shard is served, but something is down, far behind or out of space. `unavailable`: a shard
   * has no leader.
   */
  readonly status: 'ok' | 'degraded' | 'unavailable'
  /** Every node of the shard map. */
  readonly nodes: readonly {
    readonly name: string
    readonly clientAddress: string
    /** Null if the node answered. */
    readonly error: ErrorCode | null
  }[]
  /** In the order of the shard map, with the meta group as shard 0. */
  readonly shards: readonly ShardHealth[]
}

/** The nodes and shards as one client knows them. */
export interface TopologyView {
  /** The cluster's random identity: 32 hex digits. */
  readonly clusterId: string
  /** Version of the shard map: grows with every change of the map. */
  readonly epoch: number
  /** Every node of the shard map, with its `host:port` for clients. */
  readonly nodes: readonly { readonly name: string; readonly clientAddress: string }[]
  /** Every shard, with its leader and replicas. */
  readonly shards: readonly {
    readonly shard: GroupId
    /** Client address of the last known leader; null if this client knows of none. */
    readonly leader: string | null
    /** Client addresses of the nodes with a replica. */
    readonly replicas: readonly string[]
    /** How many slots the shard has. */
    readonly slots: number
  }[]
}
