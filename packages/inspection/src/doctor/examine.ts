// All checks of `quorate doctor`, keyed by the names used in machine-readable output.
import { absentNodes } from './absent-nodes.ts'
import { sharedAddresses } from './address-checks.ts'
import { exceededLimits, slowNearCaches, throttledClients } from './client-checks.ts'
import { sharedDatabases } from './database-checks.ts'
import { endingLogs, fullDisks, slowDisks, unhealthyDisks } from './disk-checks.ts'
import type { Check, ClusterInfo, Finding } from './finding.ts'
import { distantLeaders, unmetPreference } from './leader-checks.ts'
import { fullThreads } from './load-checks.ts'
import { invalidCertificates, expiringCertificates, lowMemory, skewedClocks } from './machine-checks.ts'
import {
  drainedNodes,
  nonServingNodes,
  mixedVersions,
  unfinalizedUpgrade,
  unreachableNodes,
} from './node-checks.ts'
import {
  unreadablePlan,
  replacementDisabled,
  pausedMoves,
  singleCopies,
  blockedMoves,
  skippedNodes,
} from './plan-checks.ts'
import { fullPinnedQuotas, fullShards } from './pinned-checks.ts'
import { closedRedisPorts, fullPorts } from './port-checks.ts'
import { decliningReplicas, failingReplicas, laggingReplicas } from './replica-checks.ts'
import { crowdedShards } from './room-checks.ts'
import {
  evictedQueues,
  fullDatabases,
  leadingLogClocks,
  unassignedSlots,
  underReplicatedShards,
  unevenLeaders,
  unservedShards,
} from './shard-checks.ts'
import { interruptedLinks, repeatedElections } from './stability-checks.ts'
import { optionalTokens } from './token-checks.ts'
import { sharedFailureDomains } from './failure-domain-checks.ts'

/**
 * The names are stable, and findings of the same level are reported in this order. `npm run fix` copies the comments to
 * docs/reference/commands.md.
 */
export const checks: Readonly<Record<string, Check>> = {
  /** Running nodes that advertise one client address, such as that of a load balancer. */
  'addresses are distinct': sharedAddresses,
  /** A shard without a leader. */
  'shards are served': unservedShards,
  /** A cluster that is still forming. */
  'slots are assigned': unassignedSlots,
  /** A silent or lost node, or the former data directory of a node. */
  'nodes are heard': absentNodes,
  /** A node that this machine cannot reach. */
  'nodes answer': unreachableNodes,
  /** A node that is not serving, for example because it has halted. */
  'nodes serve': nonServingNodes,
  /** A `--redis` port of a cluster that is not standalone, and so refuses all commands. */
  'Redis port is open': closedRedisPorts,
  /** A node whose main thread or worker has been 80 % busy with clients' work for three seconds, and the client that causes most of it. */
  'threads keep up': fullThreads,
  /** A link between running nodes that was silent or lost three times in ten minutes. Only advice after a quiet minute. */
  'links are stable': interruptedLinks,
  /** Likewise, three elections in one shard. Leadership transfers do not count. */
  'elections are rare': repeatedElections,
  /** A full disk. As advice: less free space than twice the reserve, or than the reserve plus a quarter of the node's data. As wrong: no space for the snapshots that the node needs, or a log that has used 75 % of its segment numbers. */
  'disks have space': (info) => [...fullDisks(info), ...endingLogs(info)],
  /** A database of the `--redis` port that is 80 % full; from 95 % on, this counts as wrong. With an eviction policy, only from 95 % on. */
  'databases have space': fullDatabases,
  /** Under `cache=noeviction`, a shard that is 80 % full; from 95 % on, this counts as wrong. */
  'the cache has space': fullShards,
  /** A shard whose locks and `evict: false` entries fill 80 % of their limit; from 95 % on, this counts as wrong. */
  'protected entries have space': fullPinnedQuotas,
  /** A shard that evicts while the cluster is less than 80 % full, usually because of a large hash tag. */
  'shards have room': crowdedShards,
  /** A list or stream without a time to live that was evicted since the nodes started. */
  'queues are kept': evictedQueues,
  /** A disk that hangs or is damaged. */
  'disks are sound': unhealthyDisks,
  /** A disk that takes more than 100 ms per write. */
  'disks are fast': slowDisks,
  /** A node that uses 90 % of its memory limit. */
  'memory suffices': lowMemory,
  /** A port with over 80 % of its limit of connections, and the hosts that hold them. A full port counts as wrong. */
  'ports have room': fullPorts,
  /** A clock that is off by more than 0.5 s, or a shard's log clock that is over 1 s ahead of the wall clock. */
  'clocks agree': (info) => [...skewedClocks(info), ...leadingLogClocks(info)],
  /** A certificate that would be rejected. */
  'certificates are believed': invalidCertificates,
  /** A certificate that expires within three weeks, or a CA within three months. */
  'certificates hold': expiringCertificates,
  /** A node without `--tokens` in a cluster that has tokens. */
  'tokens are required': optionalTokens,
  /** A stopped or quarantined replica, or a voter that needs space or a snapshot. */
  'replicas are sound': (info) => [
    ...failingReplicas(info),
    ...decliningReplicas(info),
    ...laggingReplicas(info),
  ],
  /** A shard with too few copies. */
  'copies are complete': underReplicatedShards,
  /** Moves that are still paused. */
  'moves go on': pausedMoves,
  /** A blocked move. As advice: a node that the planner skips, for example because its disk has too little space. */
  'nothing waits': (info) => [...blockedMoves(info), ...skippedNodes(info)],
  /** An unfinished upgrade. As advice: different builds of one release. */
  'one version': mixedVersions,
  /** A cluster whose level keeps features off that all its nodes support. */
  'upgrade is finalized': unfinalizedUpgrade,
  /** A cluster plan that this machine cannot read. */
  'plan is seen': unreadablePlan,
  /** A shard with most copies in one zone or two on one machine, or nodes that share a machine but no `host` label. */
  'copies are spread': sharedFailureDomains,
  /** A single copy, or fewer than three nodes. */
  'several copies': singleCopies,
  /** A cluster that does not heal automatically. */
  'nodes are replaced': replacementDisabled,
  /** A node that leads too many shards, although leaders should be spread. */
  'leaders are even': unevenLeaders,
  /** A leader whose round trip to a majority is twice as long as another node's would be, and at least 10 ms longer, unless you prefer that leader. */
  'leaders are near': distantLeaders,
  /** A shard without a copy on a node that `--prefer-leaders` names. */
  'leaders can be preferred': unmetPreference,
  /** Two databases of the `--redis` port in one shard, each with 200 calls a second, while another shard could take one. */
  'busy databases are apart': sharedDatabases,
  /** An empty node that you can remove. */
  'drained nodes go': drainedNodes,
  /** A Redis command that has failed at a limit in the last hour. */
  'commands are within limits': exceededLimits,
  /** A client whose near cache delayed other clients by 100 ms or more in the last ten minutes. */
  'near caches are prompt': slowNearCaches,
  /** A client that was throttled for a second or longer in the last ten minutes. */
  'clients keep to their shares': throttledClients,
}

export interface Diagnosis extends Finding {
  readonly check: string
}

/** Runs all checks. Findings of level `wrong` are listed before `advice`. */
export function runChecks(info: ClusterInfo): Diagnosis[] {
  const found = Object.entries(checks).flatMap(([check, run]) =>
    run(info).map((finding) => ({ check, ...finding })),
  )
  return [
    ...found.filter(({ level }) => level === 'wrong'),
    ...found.filter(({ level }) => level === 'advice'),
  ]
}
