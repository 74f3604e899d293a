// Faults that damage a stopped node's data directory: flipping bits, wiping it, or restoring an old copy of it.
import { flag, milliseconds, nodeArguments, integer } from './argument.ts'
import { SEED_MAX, SeededRandom } from '../seeded-random.ts'
import type { SimulatedMachine } from '../../simulator/cluster/simulated-machine.ts'
import {
  type Effect,
  effectOf,
  type Fault,
  fault,
  type FaultContext,
  type VirtualContext,
  virtualFault,
} from './fault.ts'
import { claimOne } from './victims.ts'

const FLIPS_MAX = 3
/** Generous, because a node starts slowly on a busy machine. */
const DETECTION_TIMEOUT_MS = 60_000
/**
 * When a node starts from an old copy of its directory, a peer must detect the copy and the node must halt within this time. The limit
 * allows for several reconnects, handshakes and heartbeats.
 */
const REFUSAL_BUDGET_MS = 4_000
const SETTLE_POLL_MS = 50
/** The maximum number of times that the node runs between taking the copy and restoring it. */
const RESTARTS_MAX = 2

/** The node must detect the damage, by refusing to start or by quarantining the replica, and must never serve the damaged data. */
export const bitRot: Fault = fault({
  name: 'bit-rot',
  about: 'bits flip in the files of a node, which must detect the corruption',
  family: 'crash',
  destroysData: true,
  proofMsMax: DETECTION_TIMEOUT_MS,
  // `chance` seeds the choice of the bits to flip. The node restarts after `back` ms.
  arguments: {
    ...nodeArguments,
    power: flag,
    store: flag,
    flips: integer,
    chance: integer,
    back: milliseconds,
  },
  draw: (context) => {
    const { lab, random } = context
    const { damaged } = lab.disks
    const node = claimOne(context, damaged)
    if (node === null || (damaged !== null && node !== damaged)) return null
    const power = drawPower(context)
    const flips = 1 + random.below(FLIPS_MAX)
    const store = random.chance(0.5)
    const back = random.wholeBetween(50, 1_000)
    const chance = random.below(SEED_MAX)
    return { node, power, store, flips, chance, back, for: back + random.wholeBetween(1_000, 4_000) }
  },
  strike: async ({ lab }, { node, power, store, flips, chance, back }) => {
    if (!lab.disks.bearsLossOf(node)) return null
    await lab.kill(node, { power })
    const rotten = lab.disks.flipBits(node, { store, flips, random: new SeededRandom(chance, 'flips') })
    await lab.sleep(back)
    lab.start(node)
    return effectOf(`bits flip in the files of ${node}`, [node], rotten)
  },
})

/** The node restarts with the same flags but an empty directory, so it is a new node and must not act as the former member. */
export const wipe: Fault = fault({
  name: 'wipe',
  about: 'the data of a node is deleted, and it starts empty at `back`',
  family: 'crash',
  destroysData: true,
  arguments: { ...nodeArguments, power: flag, back: milliseconds },
  draw: (context) => {
    const { lab, random } = context
    const node = lab.disks.damaged === null ? claimOne(context) : null
    if (node === null) return null
    const power = drawPower(context)
    const back = random.wholeBetween(50, 2_000)
    return { node, power, back, for: back + random.wholeBetween(500, 3_000) }
  },
  strike: async ({ lab }, { node, power, back }) => {
    if (lab.disks.damaged !== null || !lab.disks.bearsLossOf(node)) return null
    await lab.kill(node, { power })
    const gone = lab.disks.wipe(node)
    await lab.sleep(back)
    lab.start(node)
    return {
      what: `the data of ${node} is deleted`,
      machines: [node],
      proof: () => gone,
      heal: () => lab.start(node),
    }
  },
})

/** Randomly decides whether the node is stopped by a power loss, if the lab's disks support that. */
const drawPower = ({ lab, random }: FaultContext): boolean =>
  random.chance(0.5) && lab.lacks('own-disks') === null

/**
 * Restarts a node from an old copy of its directory. The node has forgotten writes that it acknowledged, so it must halt before any peer
 * trusts it.
 *
 * Peers detect the copy by its outdated run id. This requires that all peers are running and have seen the node's latest run id, which the
 * fault ensures.
 */
export const oldCopy: Fault = virtualFault({
  name: 'old-copy',
  about: 'the directory of a node is copied, and a few restarts later the node starts from the copy',
  family: 'crash',
  // `chance` seeds the duration of each run of the node.
  arguments: { ...nodeArguments, lives: integer, chance: integer },
  draw: (context) => {
    const { lab, random } = context
    const node = lab.disks.damaged === null ? claimOne(context) : null
    if (node === null) return null
    const lives = 1 + random.below(RESTARTS_MAX)
    return { node, lives, chance: random.below(SEED_MAX), for: random.wholeBetween(8_000, 12_000) }
  },
  strike: (context, { node, lives, chance }) => {
    const { lab, cluster } = context
    if (lab.disks.damaged !== null || !lab.disks.bearsLossOf(node)) return null
    return restartThenRestoreCopy(context, cluster.machine(node), lives, new SeededRandom(chance, 'lives'))
  },
})

function restartThenRestoreCopy(
  context: VirtualContext,
  machine: SimulatedMachine,
  restarts: number,
  random: SeededRandom,
): Effect {
  const { world, cluster } = context
  const { name } = machine
  machine.crash(random.chance(0.5))
  machine.damaged = true
  const copy = machine.copyDirectory()
  let left = restarts
  let healed = false
  let isRestored = false
  const startRun = (): void => {
    left -= 1
    cluster.restartNode(name)
    world.process.schedule(random.between(500, 1_500), 'crash', endRun)
  }
  const endRun = (): void => {
    if (healed || !machine.running) return
    // Wait until every peer has seen the node's latest run id. A restarted peer may have forgotten it, and then could not detect the old
    // copy.
    if (
      !world.conditions.isFullyConnected ||
      !cluster.machines.every((other) => other === machine || other.hasRecentContactWith(name))
    )
      return void world.process.schedule(SETTLE_POLL_MS, 'crash', endRun)
    // A node that starts from an old copy halts permanently, so wait until every group can spare this node. A group may have shrunk to two
    // voters in the meantime.
    if (left === 0 && !cluster.bearsLossOf(name))
      return void world.process.schedule(SETTLE_POLL_MS, 'crash', endRun)
    machine.crash(random.chance(0.5))
    if (left > 0) return void world.process.schedule(random.between(20, 200), 'restart', startRun)
    machine.restoreDirectory(copy)
    isRestored = true
    world.note(name, 'starts from an old copy of its directory')
    cluster.restartNode(name)
    expectRefusal(context, machine, 0)
  }
  world.process.schedule(random.between(20, 200), 'restart', startRun)
  return {
    proof: () => (isRestored && machine.refused ? 'the node has halted' : null),
    heal: () => {
      healed = true
      cluster.restartNode(name)
    },
  }
}

/** Fails the run if the node does not halt in time. The timeout only advances while all nodes are running and connected. */
function expectRefusal(context: VirtualContext, machine: SimulatedMachine, seenMs: number): void {
  const { world, cluster } = context
  world.process.schedule(SETTLE_POLL_MS, 'must-refuse', () => {
    if (machine.refused) return
    if (seenMs > REFUSAL_BUDGET_MS)
      return world.fail(`${machine.name} runs from an old copy of its directory`)
    const reachable =
      world.conditions.isFullyConnected && cluster.machines.every((other) => other.status() !== null)
    expectRefusal(context, machine, reachable ? seenMs + SETTLE_POLL_MS : 0)
  })
}
