// Network partitions. Each partition shape is defined by the set of links that it cuts.
import type { Lab } from '../lab/lab.ts'
import { across, among, bothWays, CLIENTS, type FaultHandle, type Link } from '../lab/network.ts'
import { waitFor } from '../lab/wait-for.ts'
import {
  type Arguments,
  flag,
  listOf,
  milliseconds,
  nodeListArguments,
  optional,
  processName,
  type ArgumentTypes,
} from './argument.ts'
import type { SeededRandom } from '../seeded-random.ts'
import { effectOf, type Fault, fault } from './fault.ts'
import { names, shuffledNodes } from './victims.ts'

const REJECT_PROBABILITY = 0.25
const FLAPPING_PROBABILITY = 0.2
const FLAP_MS = [100, 1_000] as const
const FLAPS = 6
/**
 * A flapping partition keeps its links cut until some traffic has been blocked, because some links are mostly idle. This is the longest
 * extra wait.
 */
const EFFECT_TIMEOUT_MS = { virtual: 1_000, real: 15_000 }

const node = processName
const nodes = listOf(processName)
const without = (all: readonly string[], some: readonly string[]): string[] =>
  all.filter((one) => !some.includes(one))
const between = (some: readonly string[], all: readonly string[]): Link[] =>
  bothWays(across(some, without(all, some)))

export const partitionOne: Fault = partition({
  name: 'partition-one',
  about: 'one machine is isolated',
  arguments: { node },
  draw: ([first = '']) => ({ node: first }),
  cut: (args, all) => ({ what: `${args.node} is isolated`, links: between([args.node], all) }),
})

export const partitionHalves: Fault = partition({
  name: 'partition-halves',
  about: 'up to half of the machines are cut off from the others',
  arguments: { nodes },
  draw: (all, random) => {
    const half = Math.floor(all.length / 2)
    return { nodes: all.slice(0, random.wholeBetween(Math.min(2, half), half)) }
  },
  cut: (args, all) => ({
    what: `the links between ${args.nodes.join(', ')} and the others are cut`,
    links: between(args.nodes, all),
  }),
})

export const partitionBridge: Fault = partition({
  name: 'partition-bridge',
  about: '`nodes` and the other machines are connected only through `node`',
  arguments: { node, nodes },
  draw: ([first = '', ...others]) => ({ node: first, nodes: others.slice(0, Math.floor(others.length / 2)) }),
  cut: (args, all) => ({
    what: `${args.nodes.join(', ')} and the others are connected only through ${args.node}`,
    links: between(without(args.nodes, [args.node]), without(all, [args.node])),
  }),
})

/** Tests that the election attempts of a node that cannot send do not disrupt the other nodes forever. */
export const partitionOneWay: Fault = partition({
  name: 'partition-one-way',
  about: 'all traffic from one machine is blocked',
  arguments: { node },
  draw: ([first = '']) => ({ node: first }),
  cut: (args, all) => ({
    what: `${args.node} can receive but not send`,
    links: across([args.node], without(all, [args.node])),
  }),
})

/** Tests that a leader steps down when it receives no messages. */
export const partitionDeaf: Fault = partition({
  name: 'partition-deaf',
  about: 'all traffic to one machine is blocked',
  isOnRequest: true,
  arguments: { node },
  draw: ([first = '']) => ({ node: first }),
  cut: (args, all) => ({
    what: `${args.node} can send but not receive`,
    links: across(without(all, [args.node]), [args.node]),
  }),
})

export const partitionRing: Fault = partition({
  name: 'partition-ring',
  about: 'each machine reaches a different majority',
  nodesMin: 4,
  isOnRequest: true,
  arguments: { nodes },
  draw: (all) => ({ nodes: all }),
  cut: ({ nodes: ring }) => {
    const reach = Math.ceil(Math.floor(ring.length / 2) / 2)
    const links = among(ring).filter(({ from, to }) => {
      const steps = Math.abs(ring.indexOf(from) - ring.indexOf(to))
      return Math.min(steps, ring.length - steps) > reach
    })
    return { what: `each machine reaches only its neighbours in the ring ${ring.join(', ')}`, links }
  },
})

/** The other machines can still reach the node, so no failover happens. */
export const partitionClients: Fault = partition({
  name: 'partition-clients',
  about: 'clients cannot reach one machine',
  abilities: ['client-links'],
  arguments: { node },
  draw: ([first = '']) => ({ node: first }),
  cut: (args) => ({
    what: `clients cannot reach ${args.node}`,
    links: bothWays(across([CLIENTS], [args.node])),
  }),
})

interface PartitionShape<Args> extends Pick<
  Fault,
  'name' | 'about' | 'abilities' | 'isOnRequest' | 'nodesMin'
> {
  readonly arguments: ArgumentTypes<Args>
  /** Assigns machines to the roles in the partition, by their order in `all`. */
  draw(all: readonly string[], random: SeededRandom): NoInfer<Args>
  /** Returns the links to cut. The list is empty if there are too few machines for this shape. */
  cut(args: NoInfer<Args>, all: readonly string[]): { readonly what: string; readonly links: readonly Link[] }
}

/** The arguments common to all partition shapes. */
type PartitionOptions = {
  readonly for: number
  /** If true, connections are reset. Otherwise packets are silently dropped. */
  readonly reject: boolean
  /** A repeating pattern of durations in ms, for which the links are alternately cut and restored. If it is empty, the links stay cut. */
  readonly flap: readonly number[]
}

function partition<Args extends Arguments>(shape: PartitionShape<Args>): Fault {
  const commonArguments: ArgumentTypes<PartitionOptions> = {
    for: milliseconds,
    reject: optional(flag, false),
    flap: optional(listOf(milliseconds), []),
  }
  return fault<Args & PartitionOptions>({
    abilities: ['links'],
    ...shape,
    nemesis: 'partition',
    family: 'partition',
    arguments: { ...shape.arguments, ...commonArguments } as ArgumentTypes<Args & PartitionOptions>,
    draw: async (context) => {
      const { random } = context
      const args = shape.draw(await shuffledNodes(context), random)
      if (shape.cut(args, names(context)).links.length === 0) return null
      const flaps = random.chance(FLAPPING_PROBABILITY) ? FLAPS : 0
      const flap = Array.from({ length: flaps }, () => random.wholeBetween(...FLAP_MS))
      return {
        ...args,
        for: random.wholeBetween(200, 5_000),
        reject: random.chance(REJECT_PROBABILITY),
        flap,
      }
    },
    strike: async (context, args) => {
      const { lab } = context
      const { what, links } = shape.cut(args, names(context))
      const machines = names(context).filter((name) =>
        links.some(({ from, to }) => from === name || to === name),
      )
      const cut = (): Promise<FaultHandle> =>
        lab.network.impair(links, { cut: args.reject ? 'reject' : 'drop' })
      if (args.flap.length === 0) return effectOf(what, machines, await cut())
      return effectOf(`${what} (flapping)`, machines, flapping(lab, cut, args.flap))
    },
  })
}

/**
 * Alternately cuts and restores the links. Calling `evidence` stops the flapping after the current cut completes, so that even the shortest
 * fault includes one full cut.
 */
function flapping(lab: Lab, cut: () => Promise<FaultHandle>, periodsMs: readonly number[]): FaultHandle {
  let isOver = false
  const wait = (period: number): Promise<void> => lab.sleep(periodsMs[period % periodsMs.length] ?? 0)
  const flap = async (): Promise<string | null> => {
    for (let cuts = 1; ; cuts++) {
      const impaired = await cut()
      await wait(2 * cuts - 2)
      const evidence = await waitFor(() => impaired.evidence(), EFFECT_TIMEOUT_MS[lab.kind], lab)
      await impaired.end()
      // Stop after a cut that had no effect, so that the fault is reported as having no proof.
      if (evidence === null) return null
      if (!isOver) await wait(2 * cuts - 1)
      if (isOver) return `${cuts} cuts; during the last one: ${evidence}`
    }
  }
  const done = flap()
  // Prevent an unhandled rejection. `evidence` and `end` rethrow the error.
  done.catch(() => {})
  const end = (): Promise<string | null> => {
    isOver = true
    return done
  }
  return { evidence: end, end: async () => void (await end()) }
}

/** A real run fails if a fault has no measurable effect, so a cut must last long enough for some node to send a packet. */
const REAL_CLOG_MS_MIN = 2_000

/** Modelled on swizzle-clogging in FoundationDB's simulator. A link between two victims is only restored once both are unclogged. */
export const swizzle: Fault = fault({
  name: 'swizzle',
  nemesis: 'partition',
  about:
    'some machines lose all their links one after another, at `clog`, and get them back in another order, at `unclog`',
  abilities: ['links'],
  family: 'partition',
  arguments: { ...nodeListArguments, clog: listOf(milliseconds), unclog: listOf(milliseconds) },
  draw: (context) => {
    const { lab, random } = context
    const all = names(context)
    if (all.length < 2) return null
    const victims = random.shuffle(all).slice(0, 1 + random.below(all.length))
    const halfMs = random.wholeBetween(300, 2_500)
    const clog = victims.map(() => random.wholeBetween(0, halfMs))
    const holdMs = lab.kind === 'real' ? REAL_CLOG_MS_MIN : 0
    const unclog = victims.map(() => holdMs + random.wholeBetween(halfMs, 2 * halfMs))
    return { nodes: victims, clog, unclog, for: holdMs + 2 * halfMs }
  },
  strike: (context, { nodes: victims, clog, unclog }) => {
    const { lab } = context
    const clogOne = async (victim: string, at: number): Promise<string | null> => {
      const [fromMs = 0, toMs = 0] = [clog[at], unclog[at]]
      await lab.sleep(fromMs)
      const impaired = await lab.network.impair(between([victim], names(context)), { cut: 'drop' })
      await lab.sleep(Math.max(0, toMs - fromMs))
      const evidence = await impaired.evidence()
      await impaired.end()
      return evidence
    }
    const clogged = Promise.all(victims.map(clogOne))
    // Prevent an unhandled rejection. `proof` rethrows the error.
    clogged.catch(() => {})
    return {
      what: `the links of ${victims.join(', ')} are cut one after another`,
      machines: victims,
      proof: async () => (await clogged).find((evidence) => evidence !== null) ?? null,
      heal: () => {},
    }
  },
})
