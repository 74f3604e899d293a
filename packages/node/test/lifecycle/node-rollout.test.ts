// Programs replace servers one by one, each as soon as the one before is ready. With empty disks, too, nothing may be lost on the way, and no
// step may wait for ever.
import { createSeededRandom, type Random } from '@quorate/runtime'
import { describe, expect, it, vi } from 'vitest'
import { TestCluster } from '../support/cluster.ts'
import { type Machine, peerAddress } from '../support/machine.ts'
import { settled } from '../support/members.ts'
import { Writer } from '../support/writer.ts'
import { checkNothingIsLost } from '../support/writers.ts'

// Virtual time costs real time where many share a machine.
vi.setConfig({ testTimeout: 240_000 })

const SHARDS = [1, 2]
const settings = { replaceAfterMs: 5_000 }
/** As long as a program waits for a node before it gives up. */
const TIMEOUT_MS = 120_000

const failing = (machine: Machine): string[] =>
  (machine.node?.readiness() ?? []).filter(({ ok }) => !ok).map(({ name, detail }) => `${name}: ${detail}`)
const isReady = (machine: Machine): boolean => machine.started && failing(machine).length === 0

async function ready(cluster: TestCluster, machine: Machine): Promise<void> {
  await cluster.until(`${machine.name} is ready`, () => isReady(machine), TIMEOUT_MS)
}

/** Ends the node as a signal does. */
async function end(cluster: TestCluster, machine: Machine): Promise<void> {
  await cluster.wait(machine.node?.leave(TIMEOUT_MS) ?? Promise.resolve(), TIMEOUT_MS)
  await cluster.wait(machine.stop())
  machine.crash({ powerLoss: false })
}

/** Ends the node, and starts it with an empty disk. */
async function empty(cluster: TestCluster, machine: Machine): Promise<void> {
  await end(cluster, machine)
  machine.wipe()
  machine.start()
}

/** Writes seldom, as virtual time is long here. */
async function written(cluster: TestCluster): Promise<Writer[]> {
  const writers = SHARDS.map((group) => new Writer(cluster, group, { pauseMs: 100 }))
  for (const writer of writers) writer.start()
  for (const writer of writers) await writer.more(10)
  return writers
}

/** In half of the runs the process of a new node dies once before it is ready, and is started again. */
async function perhapsDies(cluster: TestCluster, random: Random, machine: Machine): Promise<void> {
  if (random.next() < 0.5) return
  const join = cluster.machines.map(({ place }) => peerAddress(place))
  await cluster.run(random.next() * 8_000)
  if (isReady(machine)) return
  machine.crash({ powerLoss: random.next() < 0.5 })
  await cluster.run(random.next() * 2_000)
  machine.start(cluster.options.names.includes(machine.name) ? {} : { bootstrap: [], join })
}

type Program = (cluster: TestCluster, old: Machine, random: Random) => Promise<Machine>

/** Each replaces one node, and returns the one that has to be ready before the next is replaced. */
const programs: Readonly<Record<string, Program>> = {
  'with the same names': async (cluster, old, random) => {
    await empty(cluster, old)
    await perhapsDies(cluster, random, old)
    return old
  },
  'with new names, the new node first': async (cluster, old, random) => {
    const added = cluster.join(`n${cluster.machines.length + 1}`)
    await perhapsDies(cluster, random, added)
    await ready(cluster, added)
    await end(cluster, old)
    return added
  },
  'with new names, the old node first': async (cluster, old, random) => {
    await end(cluster, old)
    const added = cluster.join(`n${cluster.machines.length + 1}`)
    await perhapsDies(cluster, random, added)
    return added
  },
}

describe('rollouts onto empty disks', () => {
  // The nightly tier sets ROLLOUT_SEEDS=6.
  const seeds = Array.from({ length: Number(process.env['ROLLOUT_SEEDS'] ?? 1) }, (_, at) => at + 1)
  const runs = Object.entries(programs).flatMap(([how, program]) =>
    seeds.map((seed) => ({ how, seed, program })),
  )
  it.each(runs)(
    'replacing every node by an empty node loses no write, $how (seed $seed)',
    async ({ seed, program }) => {
      const cluster = new TestCluster({ shards: SHARDS.length, settings, seed })
      const random = createSeededRandom(cluster.seedFor('rollout'))
      await cluster.formed()
      const writers = await written(cluster)
      const first = [...cluster.machines]
      for (const machine of first) await ready(cluster, machine)
      for (const old of first) await ready(cluster, await program(cluster, old, random))
      await checkNothingIsLost(cluster, writers)
    },
  )
})

describe('stopping a node while another node is refilled', () => {
  /** Returns a cluster of three whose second node has lost its disk, and is back. */
  async function refilling(): Promise<TestCluster> {
    const cluster = new TestCluster({ shards: SHARDS.length, settings })
    await cluster.formed()
    await empty(cluster, cluster.machine('n2'))
    await cluster.until('it is back', () => cluster.machine('n1').status()?.nodes.length === 4)
    return cluster
  }

  it('a stopping node waits until another node has its copies back, so that wiping its own disk loses nothing', async () => {
    const cluster = await refilling()
    const writers = await written(cluster)
    await empty(cluster, cluster.machine('n1'))
    expect(cluster.machine('n1').saw('stop_waits')).toHaveLength(1)
    for (const group of SHARDS) await settled(cluster, group, ['n1', 'n2', 'n3'])
    await checkNothingIsLost(cluster, writers)
  })

  it('a stopping node does not wait for copies if all other nodes are stopping too', async () => {
    const cluster = await refilling()
    const began = cluster.time.nowMs
    const all = cluster.machines.flatMap(({ node }) => (node === null ? [] : [node.leave(TIMEOUT_MS)]))
    await cluster.wait(Promise.all(all), TIMEOUT_MS)
    expect(cluster.time.nowMs - began).toBeLessThan(2_000)
  })

  it('a stopping node does not wait for copies if no peer answers', async () => {
    const cluster = await refilling()
    cluster.isolate('n1')
    await cluster.run(1_000)
    const began = cluster.time.nowMs
    await cluster.wait(cluster.machine('n1').node?.leave(TIMEOUT_MS) ?? Promise.resolve(), TIMEOUT_MS)
    expect(cluster.time.nowMs - began).toBeLessThan(1_000)
  })
})
