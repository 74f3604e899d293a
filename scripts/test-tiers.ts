// Assigns each test file to `npm test` or to `npm run test:slow` (docs/contributing/testing.md, "The three tiers"). A unit test is quick
// and a system test is slow, unless a list below names its file. Paths start with a package's name, or with `scripts`.

export type Tier = 'quick' | 'slow'

/**
 * Unit tests that compute for more than about two seconds. A few such files stay quick because they guard a main promise: those of Raft,
 * of sessions and of durability, and the property of linearizability in `harness/test/end-to-end/cluster.test.ts`.
 */
export const slowUnitTests: readonly string[] = [
  'bench/test/runs.test.ts',
  'cli/test/files/files-limits.test.ts',
  'cli/test/files/large-values.test.ts',
  'client/test/dispatch/many-keys.test.ts',
  'client/test/link/hostile-node.test.ts',
  'client/test/route/moving-slots.test.ts',
  'cluster/test/large-clusters.test.ts',
  'cluster/test/membership-steps.test.ts',
  'cluster/test/moves-in-flight.test.ts',
  'cluster/test/moves-to-start.test.ts',
  'cluster/test/placement.test.ts',
  'cluster/test/plan-placement.test.ts',
  'cluster/test/plan-transfer.test.ts',
  'cluster/test/slot-plan.test.ts',
  'cluster/test/slots-steps.test.ts',
  'commands/test/collections/groups.test.ts',
  'commands/test/large-work.test.ts',
  'express-session/test/interleavings.test.ts',
  'harness/test/compatibility/released-data.test.ts',
  'harness/test/end-to-end/clients-of-moving-slots.test.ts',
  'harness/test/end-to-end/drain.test.ts',
  'harness/test/end-to-end/fairness.test.ts',
  'harness/test/end-to-end/fill-leases.test.ts',
  'harness/test/end-to-end/lock-capacity.test.ts',
  'harness/test/end-to-end/lock-faults.test.ts',
  'harness/test/end-to-end/locks.test.ts',
  'harness/test/end-to-end/near-cache.test.ts',
  'harness/test/end-to-end/near-faults.test.ts',
  'harness/test/end-to-end/pubsub.test.ts',
  'harness/test/end-to-end/rebuilt-cluster.test.ts',
  'harness/test/end-to-end/relocated-nodes.test.ts',
  'harness/test/end-to-end/watch-faults.test.ts',
  'harness/test/end-to-end/watch.test.ts',
  'harness/test/simulation/near-cache-scenario.test.ts',
  'harness/test/simulation/virtual-lab.test.ts',
  'harness/test/workload/limits.test.ts',
  'harness/test/workload/workloads.test.ts',
  'keyv/test/many-keys.test.ts',
  'linearizability/test/agreement.test.ts',
  'linearizability/test/minimise.test.ts',
  'next/test/build-pages.test.ts',
  'next/test/pages.test.ts',
  'node/test/control/eligibility/node-watchdogs.test.ts',
  'node/test/control/hosting/node-removal.test.ts',
  'node/test/control/hosting/node-replay.test.ts',
  'node/test/control/hosting/node-replicas.test.ts',
  'node/test/control/members/leader-balance.test.ts',
  'node/test/control/members/leader-flow.test.ts',
  'node/test/control/members/node-healing-faults.test.ts',
  'node/test/control/members/node-healing.test.ts',
  'node/test/control/members/node-machines.test.ts',
  'node/test/control/members/node-membership.test.ts',
  'node/test/control/members/node-moves.test.ts',
  'node/test/control/members/node-operations.test.ts',
  'node/test/control/members/node-operators.test.ts',
  'node/test/control/members/node-shards.test.ts',
  'node/test/control/recovery/old-meta.test.ts',
  'node/test/control/recovery/recovered-slots.test.ts',
  'node/test/control/recovery/unsafe-recovery.test.ts',
  'node/test/control/slot-moves/node-slot-moves.test.ts',
  'node/test/control/slot-moves/reconciliation-rows.test.ts',
  'node/test/control/slot-moves/reconciliation.test.ts',
  'node/test/control/slot-moves/slot-moves.test.ts',
  'node/test/lifecycle/node-bootstrap.test.ts',
  'node/test/lifecycle/node-rollout.test.ts',
  'node/test/observability/flight/flight.test.ts',
  'node/test/observability/readiness.test.ts',
  'node/test/replication/checkpoint/node-snapshots.test.ts',
  'node/test/replication/checkpoint/scrubber.test.ts',
  'node/test/replication/heartbeat/quiescence.test.ts',
  'node/test/replication/links/hostile-peer.test.ts',
  'node/test/replication/links/idle-heartbeats.test.ts',
  'node/test/replication/links/node-addresses.test.ts',
  'node/test/replication/links/node-links.test.ts',
  'node/test/replication/links/peer-link.test.ts',
  'node/test/replication/links/read-quorum.test.ts',
  'node/test/server/hostile-wire.test.ts',
  'node/test/server/native/map-pushes.test.ts',
  'node/test/server/node-service.test.ts',
  'node/test/shard/database-eviction.test.ts',
  'node/test/shard/node-eviction.test.ts',
  'node/test/shard/node-expiry.test.ts',
  'node/test/shard/node-relaxed-reads.test.ts',
  'node/test/shard/node-scans.test.ts',
  'node/test/shard/programs/large-programs.test.ts',
  'protocol/test/client/requests-writer.test.ts',
  'protocol/test/hostile-bytes.test.ts',
  'redis/test/commands/command-limits.test.ts',
  'redis/test/commands/large-strings.test.ts',
  'state-machine/test/deadlines/deadlines.test.ts',
  'state-machine/test/entries/entry-table.test.ts',
  'state-machine/test/entries/hot-entries.test.ts',
  'state-machine/test/eviction/eviction-policies.test.ts',
  'state-machine/test/reads/scans.test.ts',
  'state-machine/test/scrub.test.ts',
  'state-machine/test/sessions/answer-window.test.ts',
  'state-machine/test/shard-state.test.ts',
  'state-machine/test/slots/slot-moves.test.ts',
  'state-machine/test/slots/slot-ownership.test.ts',
  'state-machine/test/slots/slot-steps.test.ts',
  'state-machine/test/slots/slot-world.test.ts',
  'storage/test/log/crash.test.ts',
  'storage/test/log/damage.test.ts',
  'storage/test/log/disk-usage.test.ts',
  'storage/test/log/reclaim.test.ts',
  'storage/test/state/memory-state-store.test.ts',
  'storage/test/state/rows.test.ts',
  'testing/test/large-values.test.ts',
]

/** One example of each main promise on real processes. They must need nothing but Node, npm and git. */
export const quickSystemTests: readonly string[] = [
  // The command line, and a cluster of real processes that loses a node by `kill -9`.
  'cli/test/dev/kill-leader.system.test.ts',
  // One simulated seed.
  'harness/test/sim-command/one-seed.system.test.ts',
  // The Redis port.
  'harness/test/redis-port/redis-guarantees.system.test.ts',
]

/** System tests that run on virtual time, so that no load can change their result. */
export const virtualSystemTests: readonly string[] = ['harness/test/sim-command/simulation.system.test.ts']

/** System tests that saturate the nodes, and fail at an election that no fault explains. */
export const exclusiveSystemTests: readonly string[] = [
  'bench/test/bench.system.test.ts',
  'harness/test/command/harness-load.system.test.ts',
]

/**
 * The slow tier has three parts. Unit tests and the simulator run in the `background`, at a lower priority, while the system tests on real
 * clocks run in the `foreground`. The `exclusive` ones follow when both have ended.
 */
export type Part = 'background' | 'foreground' | 'exclusive'

/** Returns where a project or a listed file is, from the root. The checks of the repository are in `scripts`, which is not a package. */
export const pathOf = (name: string): string => (name.startsWith('scripts') ? name : `packages/${name}`)

export interface Selection {
  readonly include: string[]
  readonly exclude: string[]
}

/**
 * Returns the patterns of a package's unit or system tests in both tiers, in one tier, or in one part of the slow tier. They start at the
 * package's folder.
 */
export function selectTests(name: string, kind: 'unit' | 'system', tier?: Tier, part?: Part): Selection {
  const own = (...lists: (readonly string[])[]): string[] =>
    lists.flat().flatMap((file) => (file.startsWith(`${name}/`) ? [file.slice(name.length + 1)] : []))
  const only = (...lists: (readonly string[])[]): Selection => ({ include: own(...lists), exclude: [] })
  const allBut = (...lists: (readonly string[])[]): Selection => ({
    include: [kind === 'unit' ? 'test/**/!(*.system).test.ts' : 'test/**/*.system.test.ts'],
    exclude: own(...lists),
  })
  if (tier === undefined) return allBut()
  if (tier === 'quick') return kind === 'unit' ? allBut(slowUnitTests) : only(quickSystemTests)
  if (kind === 'unit') return part === undefined || part === 'background' ? only(slowUnitTests) : only()
  if (part === 'background') return only(virtualSystemTests)
  if (part === 'exclusive') return only(exclusiveSystemTests)
  if (part === 'foreground') return allBut(quickSystemTests, virtualSystemTests, exclusiveSystemTests)
  return allBut(quickSystemTests)
}

/** Reads the variable `TEST_TIER`, which `scripts/test.mjs` sets. */
export function parseTier(text: string | undefined): Tier | undefined {
  if (text === undefined || text === 'quick' || text === 'slow') return text
  throw new Error(`TEST_TIER must be quick or slow, not "${text}"`)
}

/** Reads the variable `TEST_PART`, which `scripts/test.mjs` sets. */
export function parsePart(text: string | undefined): Part | undefined {
  if (text === undefined || text === 'background' || text === 'foreground' || text === 'exclusive')
    return text
  throw new Error(`TEST_PART must be background, foreground or exclusive, not "${text}"`)
}
