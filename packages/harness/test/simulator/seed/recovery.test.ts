// The end of a simulated run, when all faults have healed.
import { expect, it } from 'vitest'
import { heal } from '../../../src/simulator/seed/recovery.ts'
import { planRun } from '../../../src/simulator/seed/swarm.ts'
import { nodeNames, SimulatedCluster } from '../../../src/simulator/cluster/simulated-cluster.ts'
import { Trace } from '../../../src/simulator/cluster/trace.ts'
import { World } from '../../../src/simulator/cluster/world.ts'
import { smallSegments } from '../../support/small-segments.ts'

const BUDGET_MS = 10_000
/** Between regions, a move is still open when the harness next looks for changes to cancel. */
const LINK_DELAY_MS = 30

it('after healing, a move that the planner starts again is left to finish', async () => {
  const world = new World(1, new Trace(), (host) => host.startsWith('n'))
  const names = nodeNames(4)
  const delays = Object.fromEntries(names.map((name) => [name, LINK_DELAY_MS]))
  world.linkDelays = Object.fromEntries(names.map((name) => [name, { ...delays, [name]: 0 }]))
  const cluster = new SimulatedCluster(world, {
    nodes: 3,
    spares: 1,
    shards: 2,
    settings: { ...smallSegments, replaceAfterMs: 60_000 },
    maxBytes: 0,
    removed: () => {},
  })
  for (const name of names) cluster.startNode(name)
  const movesToSpare = (): boolean =>
    cluster.statuses().some(({ changes }) => changes.some(({ target }) => target.includes('n4')))
  expect(await world.until(movesToSpare, BUDGET_MS)).toBe(true)

  await heal(cluster, planRun(1))

  const spareVotes = (): boolean => cluster.leaders().some(({ voters }) => voters.includes('n4'))
  expect(await world.until(() => spareVotes() && cluster.converged(), BUDGET_MS)).toBe(true)
})
