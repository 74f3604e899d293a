// Starts a replica on this node by creating its Raft core, its state machine and the components around them.
import { type GroupId, META_GROUP } from '@quorate/protocol'
import { type Configuration, createRaft, type Recovered } from '@quorate/raft'
import { keySeedOf, type ShardState } from '@quorate/state-machine'
import type { ReplicaHead, Storage } from '@quorate/storage'
import type { Checkpointer } from '../../replication/checkpoint/checkpointer.ts'
import { SnapshotReceiver } from '../../replication/checkpoint/snapshot-receiver.ts'
import { SnapshotSender } from '../../replication/checkpoint/snapshot-sender.ts'
import type { ReplicaHost } from '../../replication/group/host.ts'
import { Replica } from '../../replication/group/replica.ts'
import { StateHashes } from '../../replication/group/state-hashes.ts'
import { Shard, type ShardDeps } from '../../shard/shard.ts'
import { restoreState } from './restore-state.ts'

export interface HostedReplica {
  readonly replica: Replica
  /** Null for the meta group. */
  readonly shard: Shard | null
  readonly sender: SnapshotSender
  readonly receiver: SnapshotReceiver
  readonly hashes: StateHashes
}

export interface HostReplicaDeps extends ShardDeps {
  readonly host: ReplicaHost
  readonly storage: Storage
  readonly checkpointer: Checkpointer
  readonly joining: { readonly clusterId: string | null }
  /** The monotonic time of the process start, in ms. */
  readonly startedAt: number
}

/** The initial state of a replica: either recovered from disk, or empty. */
export interface ReplicaStart {
  readonly group: GroupId
  readonly incarnation: number
  readonly recovered: Recovered
  readonly head: ReplicaHead | null
  readonly configuration: Configuration
  readonly configurationIndex: number
  readonly lastStamp: number
}

export async function hostReplica(
  deps: HostReplicaDeps,
  start: ReplicaStart,
  newSnapshotId: () => string,
): Promise<HostedReplica> {
  const { host, storage, joining, startedAt } = deps
  const { group, incarnation, head, recovered } = start
  const draw = host.draw()
  // The key seed reuses the Raft core's random number. The core does not leak that number, which only affects the timing of this replica's
  // elections.
  const options = { keySeed: keySeedOf(draw), ...host.memory.cacheOptions(group) }
  const restore = (from: Parameters<typeof restoreState>[3]): ReturnType<typeof restoreState> =>
    restoreState(storage.store, group, joining.clusterId ?? '', from, options)
  const state = await restore(head)
  const generation = head?.generation ?? (await storage.store.nextGeneration())
  const candidate = recovered.hardState.currentTerm === 0 ? firstCandidateOf(host, group) : undefined
  const firstElection = candidate === undefined ? undefined : { candidate, at: host.now() }
  const raft = createRaft({ self: incarnation, recovered, startedAt, firstElection, draw })
  const firstIndex = recovered.compacted.index + 1
  const replica = new Replica(host, { ...start, raft, state, generation, firstIndex })
  const hashes = new StateHashes(host, replica)
  const shard = group === META_GROUP ? null : new Shard(host, replica as Replica<ShardState>, hashes, deps)
  if (shard !== null) replica.behaviour = shard
  const sender = new SnapshotSender(host, replica, deps, newSnapshotId)
  const receiver = new SnapshotReceiver(host, replica, deps, (identity, fresh) =>
    restore({ ...identity, appliedIndex: identity.index, appliedTerm: identity.term, generation: fresh }),
  )
  return { replica, shard, sender, receiver, hashes }
}

/**
 * Returns the replica that should first lead one of a cluster's initial shards: the one on the first node of the map. Their leaders thus
 * begin together, as the balancer would place them ten seconds later (decision 29). Gathering them then would mean ten seconds of small
 * batches, and transfers that make V8 discard compiled code.
 */
function firstCandidateOf({ map: { map }, settings }: ReplicaHost, group: GroupId): number | undefined {
  // Without the balancer, the first node would keep all leaders however busy it became.
  if (settings.balanceLeadersMs === 0 || settings.randomFirstLeaders === true) return undefined
  const shard = map?.groups.find((one) => one.group === group)
  if (map === null || shard === undefined || shard.foundedAt === 0) return undefined
  const founders = shard.replicas.filter(({ incarnation }) => shard.founders.includes(incarnation))
  return map.nodes.flatMap(({ dirId }) => founders.filter(({ node }) => node === dirId))[0]?.incarnation
}
