// All checks of `quorate doctor`, by the names under which programs know them.
import { slowNearCaches, throttledClients } from './client-checks.ts'
import type { Check, ClusterInfo, Finding } from './finding.ts'
import {
  invalidCertificates,
  expiringCertificates,
  lowMemory,
  slowDisks,
  skewedClocks,
} from './machine-checks.ts'
import {
  drainedNodes,
  fullDisks,
  nonServingNodes,
  mixedVersions,
  silentNodes,
  unhealthyDisks,
  unreachableNodes,
} from './node-checks.ts'
import {
  unreadablePlan,
  replacementDisabled,
  pausedMoves,
  singleCopies,
  blockedMoves,
} from './plan-checks.ts'
import {
  failingReplicas,
  unassignedSlots,
  underReplicatedShards,
  unevenLeaders,
  unservedShards,
} from './shard-checks.ts'
import { sharedFailureDomains } from './failure-domain-checks.ts'

/** The names are stable, and findings of one level come in this order. `npm run fix` copies the comments to docs/operations/commands.md. */
export const checks: Readonly<Record<string, Check>> = {
  /** A shard without a leader. */
  'shards are served': unservedShards,
  /** A cluster that is still forming. */
  'slots are assigned': unassignedSlots,
  /** A silent or lost node. */
  'nodes are heard': silentNodes,
  /** A node that this machine cannot reach. */
  'nodes answer': unreachableNodes,
  /** A node that does not serve, for example because it has halted. */
  'nodes serve': nonServingNodes,
  /** A full disk. */
  'disks have space': fullDisks,
  /** A disk that hangs or is damaged. */
  'disks are sound': unhealthyDisks,
  /** A disk that needs more than 100 ms for a write. */
  'disks are fast': slowDisks,
  /** A node that uses 90 % of its memory limit. */
  'memory suffices': lowMemory,
  /** A clock that is off by more than 0.5 s. */
  'clocks agree': skewedClocks,
  /** A certificate that others reject. */
  'certificates are believed': invalidCertificates,
  /** A certificate that expires within three weeks, or an authority within three months. */
  'certificates hold': expiringCertificates,
  /** A stopped or condemned replica. */
  'replicas are sound': failingReplicas,
  /** A shard with too few copies. */
  'copies are complete': underReplicatedShards,
  /** Moves that are still paused. */
  'moves go on': pausedMoves,
  /** A move that cannot be made. */
  'nothing waits': blockedMoves,
  /** An unfinished upgrade. */
  'one version': mixedVersions,
  /** A node that does not show the plan to this machine. */
  'plan is seen': unreadablePlan,
  /** Most copies of a shard in one zone, two on one machine, or nodes that share a machine unknown to the cluster. */
  'copies are spread': sharedFailureDomains,
  /** A single copy, or fewer than three nodes. */
  'several copies': singleCopies,
  /** A cluster that does not heal automatically. */
  'nodes are replaced': replacementDisabled,
  /** A node that leads too many shards, although leaders should be spread. */
  'leaders are even': unevenLeaders,
  /** An empty node that you can remove. */
  'drained nodes go': drainedNodes,
  /** A program whose near cache has delayed others by 100 ms or more in the last ten minutes. */
  'near caches are prompt': slowNearCaches,
  /** A program that has asked for more than its share for a second or longer in the last ten minutes. */
  'clients keep to their shares': throttledClients,
}

export interface Diagnosis extends Finding {
  readonly check: string
}

/** Runs all checks. What is wrong comes before advice. */
export function runChecks(info: ClusterInfo): Diagnosis[] {
  const found = Object.entries(checks).flatMap(([check, run]) =>
    run(info).map((finding) => ({ check, ...finding })),
  )
  return [
    ...found.filter(({ level }) => level === 'wrong'),
    ...found.filter(({ level }) => level === 'advice'),
  ]
}
