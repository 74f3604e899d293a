// Faults that make a running node's disk slow, failing or full.
import type { Lab } from '../lab/lab.ts'
import { flag, milliseconds, nodeArguments, nodeListArguments, oneOf, integer } from './argument.ts'
import { effectOf, type Fault, fault } from './fault.ts'
import { claimAll, claimMinority, claimOne } from './victims.ts'

/** The range for the maximum sync delay. A real run has few faults, so it always uses a delay that is long enough to matter. */
const SYNC_MS = { virtual: [10, 3_000], real: [500, 500] } as const
const OPERATIONS = ['write', 'sync', 'syncDirectory'] as const
/** The failing operation is picked among this many upcoming disk operations. */
const OPERATIONS_MAX = 40
/** The most free space left on a "full" disk, which is enough for a few more batches. */
const FREE_BYTES_MAX = 262_144
/** In a simulated run, a disk often stays full for longer than `replaceAfter`, so that the node's replicas are replaced. */
const FULL_MS_MAX = { virtual: 14_000, real: 6_000 } as const

export const diskSlow: Fault = fault({
  name: 'disk-slow',
  nemesis: 'slow-sync',
  about: 'every disk sync on a node is slow',
  abilities: ['syncs'],
  arguments: { ...nodeArguments, 'up-to': milliseconds },
  draw: (context) => {
    const { lab, random } = context
    const node = claimOne(context)
    if (node === null) return null
    const [minMs, maxMs] = SYNC_MS[lab.kind]
    return { node, 'up-to': random.wholeOfAnyScale(minMs, maxMs), for: random.wholeBetween(500, 6_000) }
  },
  strike: async ({ lab }, { node, 'up-to': msMax }) =>
    effectOf(`syncs of ${node} take ${msMax} ms`, [node], await lab.disks.slow(node, msMax)),
})

export const diskError: Fault = fault({
  name: 'disk-error',
  nemesis: 'failing-sync',
  about: 'the disk of a node fails with EIO, after which the node must halt',
  abilities: ['syncs'],
  arguments: { ...nodeArguments, operation: oneOf(OPERATIONS), store: flag, nth: integer },
  draw: (context) => {
    const { random } = context
    const node = claimOne(context)
    if (node === null) return null
    const operation = random.pick(OPERATIONS)
    const store = random.chance(0.3)
    const nth = 1 + random.below(OPERATIONS_MAX)
    return { node, operation, store, nth, for: random.wholeBetween(2_000, 5_000) }
  },
  strike: async ({ lab }, { node, ...failure }) =>
    effectOf(`the disk of ${node} fails`, [node], await lab.disks.fail(node, failure)),
})

/** The node is expected to refuse writes or transfer its leaderships, and to halt if it still runs out of space. */
export const diskFull: Fault = fault({
  name: 'disk-full',
  nemesis: 'full-disk',
  about: 'the disk of a node is full or nearly full',
  abilities: ['own-disks'],
  arguments: { ...nodeArguments, free: integer },
  draw: (context) => {
    const { lab, random } = context
    const node = claimOne(context)
    if (node === null) return null
    // A real run has few faults, so it always fills the disk completely. With some space left, the fault might have no effect.
    const free = lab.kind === 'real' || random.chance(0.3) ? 0 : random.below(FREE_BYTES_MAX)
    return { node, free, for: random.wholeBetween(2_000, FULL_MS_MAX[lab.kind]) }
  },
  strike: async ({ lab }, { node, free }) =>
    effectOf(`no space on ${node}`, [node], await lab.disks.fill(node, free)),
})

export const disksFull: Fault = fault({
  name: 'disks-full',
  nemesis: 'full-disk',
  about: 'the disks of a minority or of all nodes are full, and those nodes may restart',
  abilities: ['own-disks'],
  isEverySecond: true,
  // This fault is opt-in. It can restart all nodes, which makes them forget each other's latest run ids, so a concurrent `old-copy` fault
  // would fail spuriously.
  isOnRequest: true,
  arguments: { ...nodeListArguments, restart: flag },
  draw: (context) => {
    const { random } = context
    const nodes = (random.chance(1 / 3) ? claimAll(context) : null) ?? claimMinority(context)
    return nodes === null
      ? null
      : { nodes, restart: random.chance(1 / 3), for: random.wholeBetween(1_000, 6_000) }
  },
  strike: async ({ lab }, { nodes, restart }) => {
    const filled = await Promise.all(nodes.map((node) => lab.disks.fill(node, 0)))
    const what = `no space on ${nodes.join(', ')}${restart ? ', followed by a restart' : ''}`
    const effect = effectOf(what, nodes, ...filled)
    if (effect === null || !restart) return effect
    await restartAll(lab, nodes)
    return {
      ...effect,
      heal: async () => {
        await effect.heal()
        // Restart again, because a node that started on a full disk may be about to exit.
        await restartAll(lab, nodes)
      },
    }
  },
})

/** Restarts the nodes. Some of them may already have exited after a failed write. */
async function restartAll(lab: Lab, nodes: readonly string[]): Promise<void> {
  const running = lab.machines.filter((machine) => machine.running && nodes.includes(machine.name))
  await Promise.all(running.map(({ name }) => lab.kill(name)))
  for (const node of nodes) lab.start(node)
}
