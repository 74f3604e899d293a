// Adds and removes nodes under load, while the cluster places its replicas automatically. After each step every shard must have three live
// replicas again. No operation may fail, and no acknowledged write may be lost.
//
// With `--kill-every`, a kill while another node has lost its disk can cost a shard its majority. The killed node must then restart within
// the client's timeout of 5 s.
import { connect } from '@quorate/client'
import type { NodeStatus } from '@quorate/node'
import { assessGroups, META_GROUP } from '@quorate/protocol'
import { rmSync } from 'node:fs'
import { amount, count, duration, text, toggle } from '../../shared/command-line/flags.ts'
import type { NamedRun } from '../../shared/command-line/named-run.ts'
import { scriptedRun } from '../command-line/scripted-run.ts'
import type { Machine } from '../../shared/lab/machine.ts'
import { startKeyed } from '../../shared/workload/keyed.ts'
import type { QuorateCluster } from '../store/quorate-cluster.ts'
import { dataDirectoryOf } from '../store/quorate-serve.ts'
import { steadyShape } from '../../shared/history/plan.ts'
import { RandomKills } from './random-kills.ts'

const STEP_TIMEOUT_MS = 180_000
/** Polling more often would take a tenth of the CPU away from the observed nodes. */
const POLL_MS = 250
const COPIES = 3

interface Step {
  readonly what: string
  /** The machines on which the step acts. */
  readonly machines: readonly string[]
  readonly act: (machine: Machine, cluster: QuorateCluster, kills: RandomKills) => unknown
  /** The nodes that must host all replicas after the step. */
  readonly hosts: readonly string[]
}

const growthSteps: readonly Step[] = [
  { what: 'the cluster grows to three nodes', machines: ['n2', 'n3'], act: join, hosts: ['n1', 'n2', 'n3'] },
]

const churnSteps: readonly Step[] = [
  { what: 'two nodes join', machines: ['n4', 'n5'], act: join, hosts: ['n1', 'n2', 'n3', 'n4', 'n5'] },
  { what: 'a node is drained', machines: ['n1'], act: drain, hosts: ['n2', 'n3', 'n4', 'n5'] },
  { what: 'a disk is lost', machines: ['n2'], act: loseDisk, hosts: ['n2', 'n3', 'n4', 'n5'] },
  { what: 'a node fails permanently', machines: ['n3'], act: killPermanently, hosts: ['n2', 'n4', 'n5'] },
]

export const elastic: NamedRun = scriptedRun({
  name: 'elastic',
  about: 'add, drain, wipe and kill nodes under load, and check that replicas are rebalanced',
  flags: {
    shards: count('number of shards', 8),
    clients: count('number of concurrent clients', 64),
    // On two cores, a think time of 20 ms would use up the CPU that new nodes need to start.
    think: duration('ms', amount('mean think time between operations, in ms', 60)),
    calm: duration('s', amount('seconds of baseline load before the first step', 25)),
    replaceAfter: text('passed to `quorate serve --replace-after`', '10s'),
    killEvery: duration(
      's',
      amount('kill and restart a random node at this interval in seconds; 0 = never', 0),
    ),
    grow: toggle('begin with a single node, which two others join'),
  },
  scenario: ({ shards, clients, think, calm, replaceAfter, killEvery, grow }) => ({
    nodes: grow ? 3 : 5,
    bootstrapNodes: grow ? 1 : 3,
    survivors: grow ? 3 : 4,
    shards,
    clients,
    flags: { 'replace-after': replaceAfter },
    start: async (context, cluster) => ({
      ...(await startKeyed(context, 'elastic', { ...steadyShape, thinkMsMean: think })),
      play: async (steps) => {
        await steps.baseline(calm)
        const kills = new RandomKills(cluster.machines, steps, context.random, killEvery * 1_000)
        for (const { what, machines, act, hosts } of grow ? growthSteps : churnSteps)
          await steps.run(what, machines, async () => {
            for (const name of machines) await act(cluster.machine(name), cluster, kills)
            const wanted = `all replicas are on ${hosts.join(' ')} (${what})`
            await cluster.waitFor(wanted, STEP_TIMEOUT_MS, (seen) => isPlaced(seen, shards, hosts), POLL_MS)
          })
        await kills.stop()
      },
    }),
  }),
})

function join(machine: Machine): void {
  machine.start()
}

async function drain({ name }: Machine, { endpoints }: QuorateCluster): Promise<void> {
  const cache = await connect(endpoints)
  await cache.admin.drain(name)
  await cache.close()
}

async function loseDisk(machine: Machine, _: QuorateCluster, kills: RandomKills): Promise<void> {
  await kills.killNow(machine)
  rmSync(dataDirectoryOf(machine), { recursive: true })
  machine.start()
}

function killPermanently(machine: Machine, _: QuorateCluster, kills: RandomKills): Promise<void> {
  return kills.killNow(machine)
}

/** Returns whether every shard has three voters and three live replicas, spread evenly over `hosts` and on no other node. */
function isPlaced(answers: readonly NodeStatus[], shards: number, hosts: readonly string[]): boolean {
  // A wiped node responds twice, for its new and for its former data directory, so remove the duplicates.
  const statuses = [...new Map(answers.map((status) => [status.dirId, status])).values()]
  if (statuses.some(({ changes }) => changes.length > 0)) return false
  const groups = assessGroups(statuses).filter(({ group }) => group !== META_GROUP)
  const live = groups.flatMap(({ replicas }) => replicas.filter(({ state }) => state === 'live'))
  if (live.length !== shards * COPIES || live.some(({ node }) => !hosts.includes(node))) return false
  const replicasPerNode = Math.floor(live.length / hosts.length)
  const complete = groups.filter(
    ({ leader }) => leader?.voters.length === COPIES && leader.learners.length === 0,
  )
  return (
    complete.length === shards &&
    hosts.every((name) => live.filter(({ node }) => node === name).length >= replicasPerNode)
  )
}
