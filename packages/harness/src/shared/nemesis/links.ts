// Faults that degrade links: delay, low bandwidth, packet loss, resets, or silence on one of the three connections between two nodes.
import { type Channel, channels, decodePeerFrame } from '@quorate/protocol'
import { across, among, bothWays, CLIENTS, type Impairment } from '../lab/network.ts'
import {
  asRate,
  flag,
  listOf,
  milliseconds,
  nodeListArguments,
  oneOf,
  processName,
  rate,
  integer,
} from './argument.ts'
import { type Effect, effectOf, type Fault, fault, type FaultContext, virtualFault } from './fault.ts'
import { names, shuffledNodes } from './victims.ts'

const ONE_MACHINE_PROBABILITY = 0.5
const linkArguments = { from: processName, to: processName, for: milliseconds }

/** Simulates intercontinental latency, which leases, elections and timeouts must tolerate. */
export const delay: Fault = fault({
  name: 'delay',
  about: 'packets are delayed by 10 to 150 ms, with jitter',
  abilities: ['slow-links'],
  isOnRequest: true,
  arguments: { ...nodeListArguments, extra: milliseconds },
  draw: async (context) => ({ ...(await drawLinks(context)), extra: context.random.wholeBetween(10, 150) }),
  strike: (context, { nodes, extra }) => {
    const jitterMs = Math.round(extra / 2)
    return impair(context, nodes, `packets take ${extra} to ${extra + jitterMs} ms longer`, {
      delayMs: extra,
      jitterMs,
    })
  },
})

/** The loss rate is kept to a few percent. More would stall a stream for seconds, because TCP doubles its timeout after each loss. */
export const loss: Fault = fault({
  name: 'loss',
  about: '1 to 5 % of all packets are lost',
  abilities: ['lossy-links'],
  isOnRequest: true,
  arguments: { ...nodeListArguments, share: rate },
  draw: async (context) => ({
    ...(await drawLinks(context)),
    share: asRate(context.random.between(0.01, 0.05)),
  }),
  strike: (context, { nodes, share }) =>
    impair(context, nodes, `${percent(share)} of the packets are lost`, { loss: share }),
})

/** Resets connections in the middle of requests, so that their outcome is unknown. */
export const resets: Fault = fault({
  name: 'resets',
  about: 'connections are reset mid-request',
  abilities: ['links', 'kernel'],
  arguments: { ...nodeListArguments, share: rate },
  draw: async (context) => ({
    ...(await drawLinks(context)),
    share: asRate(context.random.between(0.002, 0.01)),
  }),
  strike: (context, { nodes, share }) =>
    impair(context, nodes, `${percent(share)} of the packets reset their connection`, { resets: share }),
})

export const bandwidth: Fault = fault({
  name: 'bandwidth',
  about: 'bandwidth is so low that heartbeats queue behind data',
  abilities: ['slow-links', 'kernel'],
  arguments: { ...nodeListArguments, bytes: integer },
  draw: async (context) => ({
    ...(await drawLinks(context)),
    bytes: context.random.wholeBetween(20_000, 200_000),
  }),
  strike: (context, { nodes, bytes }) =>
    impair(context, nodes, `links are limited to ${bytes} bytes/s`, { bytesPerSecond: bytes }),
})

/** Randomly picks the machines whose links are impaired: either one machine or all of them. */
async function drawLinks(context: FaultContext): Promise<{ nodes: string[]; for: number }> {
  const { random } = context
  const nodes = random.chance(ONE_MACHINE_PROBABILITY)
    ? (await shuffledNodes(context)).slice(0, 1)
    : names(context)
  return { nodes, for: random.wholeBetween(200, 4_000) }
}

/** Impairs all links to and from these machines, including client links if the lab supports that. */
async function impair(
  context: FaultContext,
  nodes: readonly string[],
  what: string,
  impairment: Impairment,
): Promise<Effect | null> {
  const { network } = context.lab
  const others = [
    ...names(context).filter((name) => !nodes.includes(name)),
    ...(network.hasClients ? [CLIENTS] : []),
  ]
  const links = [...among(nodes), ...bothWays(across(nodes, others))]
  if (links.length === 0) return null
  return effectOf(`${what}, to and from ${nodes.join(', ')}`, nodes, await network.impair(links, impairment))
}

const percent = (fraction: number): string => `${(fraction * 100).toFixed(1)} %`

export const slowLink: Fault = fault({
  name: 'slow-link',
  nemesis: 'delay',
  about: 'one direction between two machines takes up to 800 ms longer',
  abilities: ['slow-links'],
  family: 'partition',
  arguments: { ...linkArguments, extra: milliseconds },
  draw: (context) => {
    const { random } = context
    const [from = '', to] = random.shuffle(names(context))
    if (to === undefined) return null
    return { from, to, extra: random.wholeBetween(20, 800), for: random.wholeBetween(500, 4_000) }
  },
  strike: async ({ lab }, { from, to, extra }) => {
    const impaired = await lab.network.impair([{ from, to }], { delayMs: extra })
    return effectOf(`packets from ${from} to ${to} take ${extra} ms longer`, [from, to], impaired)
  },
})

export const cut: Fault = virtualFault({
  name: 'cut',
  about: 'the connections between two nodes break, and the nodes may connect again at once',
  arguments: { nodes: listOf(processName) },
  draw: (context) => ({ nodes: context.random.shuffle(names(context)).slice(0, 2) }),
  strike: ({ world }, { nodes }) => {
    world.hub.cut((from, to) => nodes.includes(from) && nodes.includes(to))
    return { proof: () => 'the connections broke', heal: () => {} }
  },
})

export const storm: Fault = virtualFault({
  name: 'storm',
  about: 'all frames between nodes are delayed, and some are lost, duplicated or reordered',
  // `delay` and `overtaking` are mean values in ms.
  arguments: { for: milliseconds, delay: rate, loss: rate, duplication: rate, overtaking: rate },
  draw: ({ random }) => ({
    delay: asRate(random.between(1, 15)),
    loss: asRate(random.between(0.02, 0.3)),
    duplication: asRate(random.between(0, 0.5)),
    overtaking: asRate(random.between(0, 60)),
    for: random.wholeBetween(500, 4_000),
  }),
  strike: ({ world: { conditions } }, args) => {
    const { profile, lostOrDuplicated } = conditions
    conditions.profile = {
      delayMsMean: args.delay,
      loss: args.loss,
      duplication: args.duplication,
      overtakingMs: args.overtaking,
    }
    return {
      proof: () =>
        conditions.lostOrDuplicated > lostOrDuplicated
          ? `${conditions.lostOrDuplicated - lostOrDuplicated} frames were lost or duplicated`
          : null,
      heal: () => {
        conditions.profile = profile
      },
    }
  },
})

export const blackHole: Fault = virtualFault({
  name: 'black-hole',
  about: 'one of the three connections that a node keeps to another is silent, in one direction or both',
  // With `once`, only the current connection is silenced, and a new connection works normally.
  arguments: { ...linkArguments, channel: oneOf(channels), ways: oneOf(['out', 'back', 'both']), once: flag },
  draw: (context) => {
    const { random } = context
    const [from = '', to = ''] = random.shuffle(names(context))
    const channel = random.pick(channels)
    const ways = random.pick(['out', 'back', 'both'] as const)
    return { from, to, channel, ways, once: random.chance(0.5), for: random.wholeBetween(300, 6_000) }
  },
  strike: ({ world }, { from: dialler, to: acceptor, channel, ways, once }) => {
    const handshakes = new WeakMap<Uint8Array, Handshake | null>()
    let present: number | null = null
    let held = 0
    world.conditions.hasBlackHole = true
    world.hub.blackHole((connection, from) => {
      if (connection.dialler !== dialler || connection.acceptor !== acceptor) return false
      if (ways !== 'both' && (ways === 'out') !== (from === dialler)) return false
      const { opening } = connection
      if (opening === null) return false
      if (!handshakes.has(opening)) handshakes.set(opening, readHandshake(opening))
      const read = handshakes.get(opening) ?? null
      if (read === null || read.channel !== channel) return false
      present ??= read.link
      if (once && read.link !== present) return false
      held += 1
      return true
    })
    return {
      proof: () => (held > 0 ? 'frames were held' : null),
      heal: () => {
        // Frames dropped on a lossy link are never retransmitted, so its connections must be broken to recover.
        const isPair = (from: string, to: string): boolean => from === dialler && to === acceptor
        if (world.conditions.isLossy(dialler, acceptor)) world.hub.cut(isPair)
        world.hub.blackHole(null)
        world.conditions.hasBlackHole = false
      },
    }
  },
})

interface Handshake {
  readonly channel: Channel
  /** Number of the link that the connection belongs to. */
  readonly link: number
}

/** Decodes the hello frame of a connection between nodes. Returns null for a client connection, which starts with a different frame. */
function readHandshake(opening: Uint8Array): Handshake | null {
  try {
    const frame = decodePeerFrame(opening)
    return frame.type === 'hello' ? { channel: frame.channel, link: frame.link } : null
  } catch {
    return null
  }
}
