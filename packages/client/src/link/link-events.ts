// What a link tells its owner, apart from the results of attempts.
import type { GroupId, SessionGrant, ShardMap } from '@quorate/protocol'
import type { Call } from '../calls/call.ts'
import type { Failure } from '../calls/outcome.ts'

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
