// What a link gets from its owners, and what it tells them apart from the results of attempts.
import type { GroupId, SessionGrant, ShardMap } from '@quorate/protocol'
import type { Call } from '../calls/call.ts'
import type { Deadlines } from '../calls/deadlines.ts'
import type { Failure } from '../calls/outcome.ts'
import type { NearCache } from '../near/near-cache.ts'
import type { NodeDialler } from '../route/node-dialler.ts'
import type { Topology } from '../route/topology.ts'
import type { ClientRuntime } from '../runtime.ts'
import type { AttemptEvents } from './attempt-events.ts'

export interface NodeLinkDeps {
  readonly runtime: ClientRuntime
  readonly topology: Topology
  readonly dialler: NodeDialler
  readonly deadlines: Deadlines
  readonly calls: AttemptEvents
  /** Null for a client without a near cache. */
  readonly near: NearCache | null
}

/** The part of `LinkPair` that links report to. */
export interface StandbyOwner<Link> {
  /** Whether reads have stayed on an earlier link to the node, which was blocked. */
  readonly isDraining: boolean
  /** The link may be dead or is blocked, and needs a standby. */
  paused(link: Link): void
  /** The link works after all, and no other link to the node has completed its handshake. */
  resumed(link: Link): void
  /** The link's handshake has completed, failed or become overdue. */
  handshakeEnded(link: Link): void
}

/** The callbacks through which a link reports its own state and cluster updates. */
export interface LinkEvents<Link> {
  /** The node sent its shard map. */
  map(map: ShardMap): void
  /** A reply showed that the node's shard map has this epoch. */
  mapEpoch(epoch: number): void
  /** The node sent a session grant. Returns false if the session is not known yet, because the answer that opens it has not arrived. */
  granted(grant: SessionGrant): boolean
  /** The handshake has completed, and the node with this name accepts requests. */
  welcomed(link: Link, node: string): void
  /** A needed handshake is overdue but may still complete. Called before the queued calls are reported as unsent. */
  handshakeDelayed(link: Link, failure: Failure): void
  /** A frame from the node is overdue. Called repeatedly, until the node speaks or this returns false because nothing waits for it. */
  silent(link: Link, silentMs: number): boolean
  /** The call has waited long for its shard at a node that is not silent. */
  slow(link: Link, call: Call, group: GroupId): void
  /** The link accepts no more work. `failure` is null if no work has needed the link. Called before the link's calls are reported. */
  retired(link: Link, failure: Failure | null, isUnresponsive: boolean): void
}
