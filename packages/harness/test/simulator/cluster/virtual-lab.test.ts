// Faults for both labs that no seed draws: each takes effect in the simulator, too, and is healed.
import { expect, it } from 'vitest'
import type { CrashableClients } from '../../../src/shared/nemesis/fault.ts'
import { parseSchedule } from '../../../src/shared/nemesis/schedule.ts'
import { Nemesis } from '../../../src/simulator/seed/nemesis.ts'
import { SimulatedCluster } from '../../../src/simulator/cluster/simulated-cluster.ts'
import type { RunPlan } from '../../../src/simulator/seed/run-plan.ts'
import { Trace } from '../../../src/simulator/cluster/trace.ts'
import { World } from '../../../src/simulator/cluster/world.ts'

const BUDGET_MS = 30_000

const SCHEDULE = `
  1 partition-deaf node=n1 for=500
  1 delay nodes=n2 for=1000 extra=50
  2 partition-ring nodes=n1,n2,n3,n4 for=1000 reject=yes flap=200,300
  2 loss nodes=n1,n2,n3,n4 for=1000 share=0.2
  4 slots-and-back from=1 to=2 for=2000
  6 drain node=n1 for=3000
  9 disks-full nodes=n1,n2 for=1500 restart=no
  11 starve for=3000 up-to=800`

it('each fault takes effect in the simulated lab, and the cluster serves requests afterwards', async () => {
  const world = new World(1, new Trace(), (host) => host.startsWith('n'))
  const options = { nodes: 3, spares: 1, shards: 2, settings: {}, maxBytes: 0, removed: () => {} }
  const cluster = new SimulatedCluster(world, options)
  for (const { name } of cluster.machines) cluster.restartNode(name)
  await world.until(() => cluster.served(), BUDGET_MS)

  const schedule = parseSchedule(SCHEDULE)
  const nemesis = new Nemesis({ world, cluster, clients: {} as CrashableClients }, {} as RunPlan, schedule)
  nemesis.start()
  await world.until(() => nemesis.total === schedule.length, BUDGET_MS)
  await nemesis.stop()

  expect(nemesis.counts).toEqual(new Map(schedule.map(({ kind }) => [kind, 1])))
  expect(world.conditions.isFullyConnected).toBe(true)
  expect(await world.until(() => cluster.served(), BUDGET_MS)).toBe(true)
  expect(world.violations).toEqual([])
})
