// Whether a replica serves reads, as both the status and the metrics report it.
import type { HostedReplica } from '../control/hosting/host-replica.ts'
import type { NodeDeps } from '../lifecycle/node-deps.ts'

/** A leader below the level refuses every client, so neither `health` nor an alert may count its shard as served. */
export const servesReads = ({ replica, shard }: HostedReplica, { level }: Pick<NodeDeps, 'level'>): boolean =>
  replica.raft.servesReads && (shard === null || !level.awaitsRaise)
