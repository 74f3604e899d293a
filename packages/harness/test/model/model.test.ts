// Runs random programs on real clients and nodes, and demands that the model allows their results (README.md).
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { propertySeed } from '../../../../scripts/property-runs.ts'
import { printRun } from './print-program.ts'
import { programs } from './programs.ts'
import { ModelCluster } from './run-program.ts'
import { disagreementOf } from './search.ts'

const PROGRAMS = Number(process.env['MODEL_PROGRAMS'] ?? 300)
/** The state of tags and the log grow with each program. */
const PROGRAMS_PER_CLUSTER = 500
const TIMEOUT_MS = Math.max(360_000, 100 * PROGRAMS)

// One node is cheaper, and its second shard lets calls on different keys pass each other. Only with followers can a write pass a read.
test.each([
  { nodes: 1, shards: 2, share: 0.85 },
  { nodes: 3, shards: 1, share: 0.15 },
])(
  'the client does what the model says, with $nodes nodes and $shards shards',
  async ({ nodes, shards, share }) => {
    let cluster: ModelCluster | null = null
    const property = fc.asyncProperty(programs, async (program) => {
      if (cluster === null || cluster.programs >= PROGRAMS_PER_CLUSTER)
        cluster = await ModelCluster.start({ seed: propertySeed(1), nodes, shards })
      const used = cluster
      // A program that throws or hangs may leave work behind.
      cluster = null
      const record = await used.run(program)
      expect(used.near.world.violations).toEqual([])
      if (record.hung === undefined) cluster = used
      const disagreement = record.hung
        ? { call: record.hung, problem: 'the call never ends' }
        : disagreementOf(record.calls)
      if (disagreement !== null)
        throw new Error(`\n${printRun(record, program.hasNearCache, disagreement)}\n`)
    })
    await fc.assert(property, {
      numRuns: Math.ceil(share * PROGRAMS),
      unbiased: true,
      seed: propertySeed(nodes),
    })
  },
  TIMEOUT_MS,
)
