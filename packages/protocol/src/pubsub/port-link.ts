// The interface through which a node's Redis ports ask those of the other nodes (docs/internals/pubsub.md, "Requests between ports").
import type { ShardMap } from '../map/shard-map.ts'

/** Resolves with the response, which is empty if the node has nothing to report. */
export type PortRequestHandler = (request: Uint8Array) => Promise<Uint8Array>

export interface PortLink {
  /** Returns a number from 1 to 65,535 that no other member has, or 0 until the node has started. */
  nodeNumber(): number
  /**
   * Sends the request to every reachable peer, and resolves with the responses that are not empty. With `first`, it resolves at the first
   * of them. It never rejects: a peer that is down, too old or silent for a second is left out. Requests and responses are dropped if they
   * exceed `limits.publishedBytes`.
   */
  ask(request: Uint8Array, wanted: 'all' | 'first'): Promise<Uint8Array[]>
  /** Sets the handler for the requests of peers. */
  listen(handler: PortRequestHandler): void
}

export interface ClusterMember {
  readonly name: string
  readonly clientAddress: string
  readonly peerAddress: string
  readonly isOwn: boolean
  /** True for this node, and for a peer that it has heard from within the election timeout. */
  readonly isActive: boolean
}

/** How a node's Redis ports add to its hit rate. */
export interface PortReadCounter {
  /** Counts `GET`s that no shard has counted: those merged with another `GET` of their key, and those that found a fill lease. */
  readonly countReads: (count: number, isHit: boolean) => void
}

/** What a node's Redis ports know of its contact with the other nodes. */
export interface ClusterContact {
  /** Returns true if the node reaches the leader of at least one shard. */
  reachesLeader(): boolean
  /** Returns true if the cluster has this feature level. A node without a plan takes its cluster for new, and so for up to date. */
  hasLevel(level: number): boolean
  /** Returns each member once, or none until the node has started. */
  members(): readonly ClusterMember[]
  /** Returns the node's shard map, or null until it has one. Unlike in a client's map, `bytesMax` follows changes of the limit. */
  shardMap(): ShardMap | null
  /** Returns how far the node's wall clock is ahead of the majority's in ms, or null while no majority reports. */
  clockAheadMs(): number | null
}

/** A line of the audit log. `by` is the token's name, and `from` is the address of the Redis client. */
export type PortRefusal = { readonly by: string | null; readonly from: string } & (
  | { readonly code: 'access_refused'; readonly reason: string }
  | { readonly code: 'right_refused'; readonly right: 'read' | 'write'; readonly command: string }
)

/** How a node's Redis ports check tokens. */
export interface PortAccess {
  /** Returns why the node refuses the token. Returns null if it accepts the token, or has not yet heard the plan from the cluster. */
  refusalOf(token: string): string | null
  /** Returns null if the node does not know the token. */
  nameOf(token: string): string | null
  /** Returns true if the node knows the token, and it has the right `admin` without a prefix. */
  isAdmin(token: string): boolean
  /** Returns the cluster's tokens. `hash` is the `tokenHash` of the secret. */
  tokens(): readonly { readonly name: string; readonly hash: string }[]
  /** Calls `listener` after each change of the plan, which holds the tokens. */
  watchTokens(listener: () => void): void
  logRefusal(refusal: PortRefusal): void
}
