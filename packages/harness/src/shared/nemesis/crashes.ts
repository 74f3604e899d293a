// Faults that terminate processes: kills, power losses, crashes just before a disk operation, and a kill followed by a power loss.
import type { BoundaryHook } from '@quorate/runtime'
import { flag, listOf, milliseconds, nodeArguments, nodeListArguments, integer } from './argument.ts'
import { effectOf, type Fault, fault, type FaultContext, virtualFault } from './fault.ts'
import { claimAll, claimMinority, claimOne } from './victims.ts'

/** `crash-at-boundary` picks its crash point among this many upcoming disk operations. */
const BOUNDARIES_MAX = 40
/** The maximum time from the restart to the power loss. It is longer for a real process, which must start up before it reads any data. */
const RECOVERING_MS_MAX = { virtual: 400, real: 1_500 }

/** The page cache survives a kill, so this fault does not test durability. */
export const crash: Fault = killFault({
  name: 'crash',
  about: 'kill -9 of a node, which then restarts',
  sparesMajority: true,
  victims: ({ claim }) => claim(1)?.map(({ name }) => name) ?? null,
  power: false,
})

/** All nodes lose their memory at once, so every acknowledged write must be recoverable from the data directories. */
export const crashAll: Fault = killFault({
  name: 'crash-all',
  nemesis: 'outage',
  about: 'kill -9 of all nodes at once',
  victims: claimAll,
  power: false,
})

export const powerLoss: Fault = killFault({
  name: 'power-loss',
  about: 'a minority of the machines loses power and all unsynced data',
  victims: claimMinority,
  power: true,
})

export const powerLossAll: Fault = killFault({
  name: 'power-loss-all',
  nemesis: 'power-loss',
  about: 'all machines lose power at once',
  // Drawn often, because when only a minority loses power, the intact majority masks any data loss.
  isEverySecond: true,
  victims: claimAll,
  power: true,
})

interface KillFaultSpec extends Pick<
  Fault,
  'name' | 'nemesis' | 'about' | 'sparesMajority' | 'isEverySecond'
> {
  readonly victims: (context: FaultContext) => string[] | null
  readonly power: boolean
}

function killFault({ victims, power, ...described }: KillFaultSpec): Fault {
  return fault({
    ...described,
    abilities: power ? ['own-disks'] : [],
    family: 'crash',
    // `back` is each node's restart delay after the fault ends, in ms. The first nodes to restart may elect a leader without the others.
    arguments: { ...nodeListArguments, back: listOf(milliseconds) },
    draw: (context) => {
      const { random } = context
      const nodes = victims(context)
      if (nodes === null) return null
      const forMs = random.wholeBetween(50, 3_000)
      return { nodes, for: forMs, back: nodes.map(() => random.wholeBetween(0, 300)) }
    },
    strike: async ({ lab }, { nodes, back }) => {
      const killed = await Promise.all(nodes.map((node) => lab.kill(node, { power })))
      const effect = effectOf(`${power ? 'power loss' : 'kill -9'} of ${nodes.join(', ')}`, nodes, ...killed)
      const restart = async (node: string, at: number): Promise<void> => {
        await lab.sleep(back[at] ?? 0)
        lab.start(node)
      }
      return effect && { ...effect, heal: async () => void (await Promise.all(nodes.map(restart))) }
    },
  })
}

/**
 * The page cache survives the crash, so recovery may read data that is not on disk yet. The node must sync that data before relying on it.
 */
export const crashThenPowerLoss: Fault = fault({
  name: 'crash-then-power-loss',
  nemesis: 'power-loss',
  about: 'nodes are killed, restart at `back`, and lose power at `dark`',
  abilities: ['own-disks'],
  family: 'crash',
  arguments: { ...nodeListArguments, back: milliseconds, dark: milliseconds },
  draw: (context) => {
    const { lab, random } = context
    const nodes = random.chance(0.5) ? claimAll(context) : claimMinority(context)
    if (nodes === null) return null
    const back = random.wholeBetween(20, 500)
    const dark = back + random.wholeBetween(0, RECOVERING_MS_MAX[lab.kind])
    return { nodes, back, dark, for: dark + random.wholeBetween(50, 1_000) }
  },
  strike: async ({ lab }, { nodes, back, dark }) => {
    await Promise.all(nodes.map((node) => lab.kill(node)))
    await lab.sleep(back)
    for (const node of nodes) lab.start(node)
    await lab.sleep(Math.max(0, dark - back))
    const killed = await Promise.all(nodes.map((node) => lab.kill(node, { power: true })))
    return effectOf(`power loss of ${nodes.join(', ')}, right after a crash`, nodes, ...killed)
  },
})

export const crashAtBoundary: Fault = virtualFault({
  name: 'crash-at-boundary',
  about: 'a node crashes just before its nth write, sync or rename takes effect',
  family: 'crash',
  arguments: { ...nodeArguments, nth: integer, power: flag },
  draw: (context) => {
    const { random } = context
    const node = claimOne(context)
    if (node === null) return null
    const power = random.chance(0.5)
    return { node, power, nth: 1 + random.below(BOUNDARIES_MAX), for: random.wholeBetween(200, 3_000) }
  },
  strike: ({ lab, world, cluster }, { node, nth, power }) => {
    const machine = cluster.machine(node)
    const { process } = machine
    if (!machine.running) return null
    let left = nth
    const hook: BoundaryHook = (operation, path) => {
      left -= 1
      if (left > 0) return
      machine.hooks.delete(hook)
      world.note(node, `crashes at ${operation} ${path}`)
      machine.crash(power)
    }
    machine.hooks.add(hook)
    return {
      proof: () => (process.alive ? null : `${node} crashed`),
      heal: () => {
        machine.hooks.delete(hook)
        lab.start(node)
      },
    }
  },
})
