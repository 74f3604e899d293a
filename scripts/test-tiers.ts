// Assigns each test file to `npm test`, `npm run test:slow` or `npm run test:long` (docs/contributing/testing.md, "The tiers"). A unit
// test is quick and a system test is slow, unless a list below names its file. Paths start with a package's name, or with `scripts`.

export type Tier = 'quick' | 'slow' | 'long'

/**
 * Unit tests that compute for more than about two seconds. A few such files stay quick because they guard a main promise: those of Raft,
 * of sessions, of tags and of durability, and the property of linearizability in `harness/test/end-to-end/cluster.test.ts`.
 */
export const slowUnitTests: readonly string[] = [
  'cli/test/backup/backup-format.test.ts',
  'cli/test/commands/shard-slots.test.ts',
  'inspection/test/doctor/followed-advice.test.ts',
  'inspection/test/doctor/stability-checks.test.ts',
  'cli/test/files/files.test.ts',
  'cli/test/files/large-values.test.ts',
  'cli/test/operator/operator.test.ts',
  'client/test/dispatch/many-keys.test.ts',
  'client/test/fill/uncacheable-loads.test.ts',
  'client/test/link/hostile-node.test.ts',
  'client/test/route/moving-slots.test.ts',
  'client/test/tags/failed-invalidations-property.test.ts',
  'client/test/tags/large-pages.test.ts',
  'client/test/values/extended-values.test.ts',
  'client/test/values/values.test.ts',
  'cluster/test/membership-steps.test.ts',
  'cluster/test/moves-in-flight.test.ts',
  'cluster/test/moves-to-start.test.ts',
  'cluster/test/placement.test.ts',
  'cluster/test/plan-placement.test.ts',
  'cluster/test/plan-transfer.test.ts',
  'cluster/test/slots/slot-plan.test.ts',
  'cluster/test/slots/slots-steps.test.ts',
  'redis-commands/test/collections/groups.test.ts',
  'redis-commands/test/collections/growth.test.ts',
  'redis-commands/test/collections/large-members.test.ts',
  'redis-commands/test/collections/storage.test.ts',
  'redis-commands/test/collections/stream-counts.test.ts',
  'redis-commands/test/program/large-programs.test.ts',
  'redis-commands/test/strings/string-edits.test.ts',
  'express-session/test/interleavings.test.ts',
  'harness/test/real/redis-comparison/replay.test.ts',
  'harness/test/compatibility/released-data.test.ts',
  'harness/test/compatibility/released-loads.test.ts',
  'harness/test/end-to-end/abandoned-commands.test.ts',
  'harness/test/end-to-end/batches.test.ts',
  'harness/test/end-to-end/failed-removals.test.ts',
  'harness/test/end-to-end/fairness.test.ts',
  'harness/test/end-to-end/fill-leases.test.ts',
  'harness/test/end-to-end/inherited-tags.test.ts',
  'harness/test/end-to-end/link-recovery.test.ts',
  'harness/test/end-to-end/lock-capacity.test.ts',
  'harness/test/end-to-end/lock-faults.test.ts',
  'harness/test/end-to-end/locks.test.ts',
  'harness/test/end-to-end/near-cache.test.ts',
  'harness/test/end-to-end/near-faults.test.ts',
  'harness/test/end-to-end/program-latency.test.ts',
  'harness/test/end-to-end/pubsub.test.ts',
  'harness/test/end-to-end/rebuilt-cluster.test.ts',
  'harness/test/end-to-end/redis-round-trips.test.ts',
  'harness/test/end-to-end/relocated-nodes.test.ts',
  'harness/test/end-to-end/round-trips.test.ts',
  'harness/test/end-to-end/slow-link.test.ts',
  'harness/test/end-to-end/watch-faults.test.ts',
  'harness/test/end-to-end/watch.test.ts',
  'harness/test/redis-port/copy-mirror.test.ts',
  'harness/test/redis-port/copy-servers.test.ts',
  'harness/test/redis-port/copy.test.ts',
  'harness/test/simulator/seed/near-cache-scenario.test.ts',
  'harness/test/shared/workload/workloads.test.ts',
  'keyv/test/keyv.test.ts',
  'keyv/test/many-keys.test.ts',
  'linearizability/test/agreement.test.ts',
  'lua/test/libraries.test.ts',
  'lua/test/limits.test.ts',
  'next/test/build-pages.test.ts',
  'next/test/pages.test.ts',
  'node/test/control/eligibility/expired-certificates.test.ts',
  'node/test/control/eligibility/node-watchdogs.test.ts',
  'node/test/control/eligibility/starved-nodes.test.ts',
  'node/test/control/hosting/cache-maintainer.test.ts',
  'node/test/control/hosting/node-replay.test.ts',
  'node/test/control/hosting/node-replicas.test.ts',
  'node/test/control/members/cluster-level.test.ts',
  'node/test/control/members/leaders-under-load.test.ts',
  'node/test/control/members/level-raiser.test.ts',
  'node/test/control/members/move-progress.test.ts',
  'node/test/control/members/node-healing.test.ts',
  'node/test/control/members/node-machines.test.ts',
  'node/test/control/members/node-membership.test.ts',
  'node/test/control/members/node-operations.test.ts',
  'node/test/control/members/node-operators.test.ts',
  'node/test/control/members/upgrade-finalizer.test.ts',
  'node/test/control/recovery/old-meta.test.ts',
  'node/test/control/recovery/recovered-slots.test.ts',
  'node/test/control/recovery/unsafe-recovery.test.ts',
  'node/test/control/slot-moves/node-slot-moves.test.ts',
  'node/test/control/slot-moves/reconciliation-rows.test.ts',
  'node/test/control/slot-moves/reconciliation.test.ts',
  'node/test/control/slot-moves/slot-moves.test.ts',
  'node/test/flight/flight.test.ts',
  'node/test/lifecycle/node-bootstrap.test.ts',
  'node/test/lifecycle/node-rollout.test.ts',
  'node/test/observability/hot/hot-keys.test.ts',
  'node/test/observability/hot/size-sample.test.ts',
  'node/test/observability/readiness.test.ts',
  'node/test/replication/checkpoint/follower-space.test.ts',
  'node/test/replication/checkpoint/node-snapshots.test.ts',
  'node/test/replication/checkpoint/scrubber.test.ts',
  'node/test/replication/heartbeat/quiescence.test.ts',
  'node/test/replication/links/hostile-peer.test.ts',
  'node/test/replication/links/idle-heartbeats.test.ts',
  'node/test/replication/links/node-addresses.test.ts',
  'node/test/replication/links/node-links.test.ts',
  'node/test/replication/links/peer-link.test.ts',
  'node/test/replication/links/read-quorum.test.ts',
  'node/test/replication/pacing.test.ts',
  'node/test/server/hostile-wire.test.ts',
  'node/test/server/node-service.test.ts',
  'node/test/shard/abandoned-reads.test.ts',
  'node/test/shard/database-eviction.test.ts',
  'node/test/shard/hot-keys-survive.test.ts',
  'node/test/shard/node-eviction.test.ts',
  'node/test/shard/node-expiry.test.ts',
  'node/test/shard/node-relaxed-reads.test.ts',
  'node/test/shard/node-scans.test.ts',
  'node/test/shard/programs/bundles.test.ts',
  'node/test/shard/programs/full-disk.test.ts',
  'node/test/shard/programs/large-programs.test.ts',
  'node/test/shard/programs/node-collections.test.ts',
  'node/test/shard/programs/node-programs.test.ts',
  'node/test/shard/programs/rows-on-disk.test.ts',
  'dashboard/test/views/frame.test.ts',
  'protocol/test/client/requests-writer.test.ts',
  'protocol/test/hostile-bytes.test.ts',
  'protocol/test/frame/released-frames.test.ts',
  'protocol/test/section/command-cursor.test.ts',
  'redis/test/commands/entry-classes.test.ts',
  'redis/test/blocking/outages.test.ts',
  'redis/test/commands/command-limits.test.ts',
  'redis/test/commands/large-strings.test.ts',
  'redis/test/commands/logged-edits.test.ts',
  'redis/test/commands/moving-slots.test.ts',
  'redis/test/commands/scans.test.ts',
  'redis/test/keyspace/flush-at-once.test.ts',
  'redis/test/dispatch/order.test.ts',
  'redis/test/dispatch/pipelines-property.test.ts',
  'redis/test/dispatch/program-order.test.ts',
  'redis/test/dispatch/sequential-property.test.ts',
  'redis/test/keyspace/count-keys.test.ts',
  'redis/test/keyspace/native-databases.test.ts',
  'redis/test/keyspace/native-transactions.test.ts',
  'redis/test/keyspace/values.test.ts',
  'redis/test/multi/atomicity.test.ts',
  'redis/test/multi/one-redis.test.ts',
  'redis/test/peers/scan-cursors.test.ts',
  'redis/test/programs/absolute-times.test.ts',
  'redis/test/programs/long-reads.test.ts',
  'redis/test/programs/script-limits.test.ts',
  'redis/test/programs/main-thread-budget.test.ts',
  'redis/test/server/failover.test.ts',
  'redis/test/server/large-calls.test.ts',
  'redis/test/tracking/invalidations.test.ts',
  'state-machine/test/databases/database-counts.test.ts',
  'state-machine/test/deadlines/deadlines.test.ts',
  'state-machine/test/entries/entry-table.test.ts',
  'state-machine/test/entries/hot-entries.test.ts',
  'state-machine/test/eviction/lasting-collections.test.ts',
  'state-machine/test/eviction/victim-search.test.ts',
  'state-machine/test/loading/shard-loader.test.ts',
  'state-machine/test/reads/key-search.test.ts',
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
  'storage/test/state/memory/store.test.ts',
  'storage/test/state/rows.test.ts',
  'testing/test/has-and-clear.test.ts',
  'testing/test/large-values.test.ts',
  'testing/test/test-cache.test.ts',
]

/** One example of each main promise on real processes. They must need nothing but Node, npm and git. */
export const quickSystemTests: readonly string[] = [
  // The command line, and a cluster of real processes that loses a node by `kill -9`.
  'cli/test/dev/kill-leader.system.test.ts',
  // Two simulated seeds.
  'harness/test/simulator/command-line/one-seed.system.test.ts',
  // The Redis port.
  'harness/test/redis-port/redis-guarantees.system.test.ts',
  // These need a process of their own: one makes real timers throw, and the other traces every later call of a client.
  'harness/test/simulator/cluster/age.system.test.ts',
  'harness/test/end-to-end/opentelemetry.system.test.ts',
]

/** System tests that run on virtual time, so that no load can change their result. */
export const virtualSystemTests: readonly string[] = [
  'harness/test/simulator/command-line/simulation.system.test.ts',
  'harness/test/simulator/command-line/workloads.system.test.ts',
  'harness/test/shared/workload/limits.system.test.ts',
]

/** Unit tests of our tools, and those that repeat a shorter test at a large size or under many faults. */
export const longUnitTests: readonly string[] = [
  'bench/test/runs.test.ts',
  'inspection/test/doctor/followed-advice-faults.test.ts',
  'cli/test/files/files-limits.test.ts',
  'cli/test/operator/waiting.test.ts',
  'cluster/test/large-clusters.test.ts',
  'redis-commands/test/large-work.test.ts',
  'harness/test/end-to-end/clients-of-moving-slots.test.ts',
  'harness/test/end-to-end/drain.test.ts',
  'harness/test/end-to-end/nested-loads.test.ts',
  'harness/test/simulator/cluster/virtual-lab.test.ts',
  'linearizability/test/minimise.test.ts',
  'node/test/control/hosting/node-removal.test.ts',
  'node/test/control/members/leader-balance.test.ts',
  'node/test/control/members/leader-flow.test.ts',
  'node/test/control/members/node-healing-faults.test.ts',
  'node/test/control/members/node-moves.test.ts',
  'node/test/control/members/node-shards.test.ts',
  'node/test/control/members/preferred-leaders.test.ts',
  'node/test/server/native/map-pushes.test.ts',
  'state-machine/test/eviction/eviction-policies.test.ts',
]

/**
 * System tests of rarer faults and commands, of our tools, and of dependencies. Those that saturate the nodes must be here too, because
 * the slow tier's background would cause elections in them.
 */
export const longSystemTests: readonly string[] = [
  'bench/test/bench.system.test.ts',
  'bench/test/runs/machines/emulation.system.test.ts',
  'cli/test/commands/connect-hints.system.test.ts',
  'cli/test/commands/replay.system.test.ts',
  'cli/test/commands/unreachable.system.test.ts',
  'cli/test/docs/frameworks.system.test.ts',
  'cli/test/docs/proxy.system.test.ts',
  'server/test/dashboard/data.system.test.ts',
  'server/test/hostile-sockets.system.test.ts',
  'server/test/process/memory.system.test.ts',
  'harness/test/real/redis-comparison/redis-answers.system.test.ts',
  'harness/test/real/command-line/first-run.system.test.ts',
  'harness/test/real/command-line/harness-faults.system.test.ts',
  'harness/test/real/command-line/harness-load.system.test.ts',
  'harness/test/features/more-features.system.test.ts',
  'harness/test/real/fuzz/fuzz.system.test.ts',
  'harness/test/real/lab/steady-delays.system.test.ts',
  'harness/test/shared/nightly/seeds.system.test.ts',
  'harness/test/real/named-runs/first-start.system.test.ts',
  'harness/test/real/named-runs/machines.system.test.ts',
  'harness/test/real/named-runs/network.system.test.ts',
  'harness/test/simulator/command-line/contention-seeds.system.test.ts',
  'harness/test/simulator/command-line/full-seeds.system.test.ts',
  'harness/test/simulator/command-line/replay.system.test.ts',
  'harness/test/shared/workload/buffers.system.test.ts',
  'keyv/test/suite.system.test.ts',
  'scripts/test/release.system.test.ts',
  'storage/test/state/leveldb/versions.system.test.ts',
]

/**
 * The slow tier has two parts. Unit tests and the simulator run in the `background`, at a lower priority, while the system tests on real
 * clocks run in the `foreground`.
 */
export type Part = 'background' | 'foreground'

/** Returns where a project or a listed file is, from the root. The checks of the repository are in `scripts`, which is not a package. */
export const pathOf = (name: string): string => (name.startsWith('scripts') ? name : `packages/${name}`)

export interface Selection {
  readonly include: string[]
  readonly exclude: string[]
}

/**
 * Returns the patterns of a package's unit or system tests in all tiers, in one tier, or in one part of a tier. They start at the
 * package's folder.
 */
export function selectTests(name: string, kind: 'unit' | 'system', tier?: Tier, part?: Part): Selection {
  const own = (...lists: (readonly string[])[]): string[] =>
    lists.flat().flatMap((file) => (file.startsWith(`${name}/`) ? [file.slice(name.length + 1)] : []))
  const only = (...lists: (readonly string[])[]): Selection => ({ include: own(...lists), exclude: [] })
  const pattern = kind === 'unit' ? '**/!(*.system).test.ts' : '**/*.system.test.ts'
  const allBut = (...lists: (readonly string[])[]): Selection => ({
    include: [`test/${pattern}`],
    exclude: own(...lists),
  })
  if (tier === undefined) return allBut()
  if (tier === 'long') return only(kind === 'unit' ? longUnitTests : longSystemTests)
  if (tier === 'quick') return kind === 'unit' ? allBut(slowUnitTests, longUnitTests) : only(quickSystemTests)
  if (kind === 'unit') return part === 'foreground' ? only() : only(slowUnitTests)
  if (part === 'background') return only(virtualSystemTests)
  return allBut(quickSystemTests, longSystemTests, part === 'foreground' ? virtualSystemTests : [])
}

/** Reads the variable `TEST_TIER`, which `scripts/test.mjs` sets. */
export function parseTier(text: string | undefined): Tier | undefined {
  if (text === undefined || text === 'quick' || text === 'slow' || text === 'long') return text
  throw new Error(`TEST_TIER must be quick, slow or long, not "${text}"`)
}

/** Reads the variable `TEST_PART`, which `scripts/test.mjs` sets. */
export function parsePart(text: string | undefined): Part | undefined {
  if (text === undefined || text === 'background' || text === 'foreground') return text
  throw new Error(`TEST_PART must be background or foreground, not "${text}"`)
}
