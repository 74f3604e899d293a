// Assigns each test file to `npm test` or to `npm run test:slow` (docs/contributing/testing.md, "The three tiers"). A unit test is quick
// and a system test is slow, unless a list below names its file. Paths start at `packages/`.

export type Tier = 'quick' | 'slow'

/** Unit tests that compute for more than about three seconds. */
export const slowUnitTests: readonly string[] = [
  'client/test/many-keys.test.ts',
  'cluster/test/slot-plan.test.ts',
  'harness/test/clients-of-moving-slots.test.ts',
  'harness/test/fill-leases.test.ts',
  'harness/test/locks.test.ts',
  'harness/test/near-cache.test.ts',
  'harness/test/near-faults.test.ts',
  'harness/test/pubsub.test.ts',
  'harness/test/released-data.test.ts',
  'harness/test/watch-faults.test.ts',
  'harness/test/workloads.test.ts',
  'node/test/census-rows.test.ts',
  'node/test/census.test.ts',
  'node/test/hostile-wire.test.ts',
  'node/test/leader-balance.test.ts',
  'node/test/map-pushes.test.ts',
  'node/test/node-addresses.test.ts',
  'node/test/node-bootstrap.test.ts',
  'node/test/node-eviction.test.ts',
  'node/test/node-healing-faults.test.ts',
  'node/test/node-healing.test.ts',
  'node/test/node-machines.test.ts',
  'node/test/node-membership.test.ts',
  'node/test/node-moves.test.ts',
  'node/test/node-operations.test.ts',
  'node/test/node-operators.test.ts',
  'node/test/node-removal.test.ts',
  'node/test/node-replay.test.ts',
  'node/test/node-replicas.test.ts',
  'node/test/node-rollout.test.ts',
  'node/test/node-shards.test.ts',
  'node/test/node-slot-moves.test.ts',
  'node/test/node-snapshots.test.ts',
  'node/test/old-meta.test.ts',
  'node/test/quiet-groups.test.ts',
  'node/test/recovered-slots.test.ts',
  'node/test/slot-moves.test.ts',
  'protocol/test/hostile-bytes.test.ts',
]

/** One example of each main promise on real processes. They must need nothing but Node, npm and git. */
export const quickSystemTests: readonly string[] = [
  // The command line, and a cluster of real processes that loses a node by `kill -9`.
  'cli/test/dev.system.test.ts',
  // One simulated seed.
  'harness/test/one-seed.system.test.ts',
  // The Redis port.
  'harness/test/redis-promises.system.test.ts',
]

export interface Selection {
  readonly include: string[]
  readonly exclude: string[]
}

/** Returns the patterns of a package's unit or system tests in a tier, or in both tiers. They start at the package's folder. */
export function selectTests(name: string, kind: 'unit' | 'system', tier: Tier | undefined): Selection {
  const all = [kind === 'unit' ? 'test/**/!(*.system).test.ts' : 'test/**/*.system.test.ts']
  if (tier === undefined) return { include: all, exclude: [] }
  const [exceptions, usualTier] = kind === 'unit' ? [slowUnitTests, 'quick'] : [quickSystemTests, 'slow']
  const own = exceptions
    .filter((file) => file.startsWith(`${name}/`))
    .map((file) => file.slice(name.length + 1))
  return tier === usualTier ? { include: all, exclude: own } : { include: own, exclude: [] }
}

/** Reads the variable `TEST_TIER`, which `scripts/test.mjs` sets. */
export function parseTier(text: string | undefined): Tier | undefined {
  if (text === undefined || text === 'quick' || text === 'slow') return text
  throw new Error(`TEST_TIER must be quick or slow, not "${text}"`)
}
