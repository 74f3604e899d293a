// Faults for clients that have a near cache. Each tries to make a client keep a cached value that the leader assumes it has dropped.
//
// A pause lasts 0.1 to 3 s. Wrong clocks run at 0.5 to 2 times their rate, and the wall clock jumps by up to an hour. A client with wrong
// clocks never sleeps, because both clocks could miss the sleep. A client notices broken connections up to 1 s after the nodes.
import type { ClientHost, Direction } from '../lab/client-host.ts'
import type { FaultHandle } from '../lab/network.ts'
import { type Arguments, asRate, milliseconds, offset, oneOf, processName, rate } from './argument.ts'
import type { SeededRandom } from '../seeded-random.ts'
import { type Effect, effectOf, type Fault, virtualFault } from './fault.ts'

const HOUR_MS = 3_600_000
/**
 * The shortest fault ends while the client still trusts its cached values. The longest lasts several times the leader's invalidation
 * timeout.
 */
const DURATION_MS = [100, 3_000] as const
/** Clock faults last longer, so that other faults overlap with them. */
const CLOCK_DURATION_MS = [2_000, 10_000] as const
/** Node clocks use the same range of rates, so the clock speeds of a client and a node differ by at most a factor of four. */
const [RATE_MIN, RATE_MAX] = [0.5, 2]

const DIRECTIONS: readonly Direction[] = ['in', 'out', 'both']

/** The context of a client fault, which does not need a lab. */
export interface ClientContext {
  /** The hosts of the clients that have a near cache. */
  readonly hosts: ReadonlySet<ClientHost>
  readonly random: SeededRandom
}

export interface ClientFault<Args = Arguments> extends Pick<Fault<Args>, 'name' | 'about' | 'arguments'> {
  draw(context: ClientContext): NoInfer<Args> | null
  strike(context: ClientContext, args: NoInfer<Args>): Effect | null
}

const clientFault = <Args extends Arguments>(description: ClientFault<Args>): ClientFault => description

const clientArguments = { client: processName, for: milliseconds }

const clientPause: ClientFault = clientFault({
  name: 'client-pause',
  about: 'a client is paused, and reads from its near cache as soon as it resumes',
  arguments: clientArguments,
  draw: (context) => drawVictim(context),
  strike: (context, { client }) => impairClient(context, client, 'is paused', (host) => host.pause()),
})

const clientSleep: ClientFault = clientFault({
  name: 'client-sleep',
  about: 'a client is suspended: its monotonic clock stops while its wall clock runs',
  arguments: clientArguments,
  draw: (context) => drawVictim(context, (host) => host.allowsClockFault('sleep')),
  strike: (context, { client }) => impairClient(context, client, 'sleeps', (host) => host.sleep()),
})

const clientClock: ClientFault = clientFault({
  name: 'client-clock',
  about: 'both clocks of a client run too fast or too slowly, and its wall clock jumps',
  arguments: { ...clientArguments, rate, wall: offset },
  draw: (context) => {
    const { random } = context
    const victim = drawVictim(context, (host) => host.allowsClockFault('skew'))
    if (victim === null) return null
    return {
      client: victim.client,
      for: random.wholeBetween(...CLOCK_DURATION_MS),
      // Favour the slowest rate, because a slow client clock is the most dangerous case.
      rate: random.chance(0.5) ? RATE_MIN : asRate(random.between(RATE_MIN, RATE_MAX)),
      wall: random.pick([0, HOUR_MS, -HOUR_MS, random.wholeBetween(1, 500), -random.wholeBetween(1, 500)]),
    }
  },
  strike: (context, { client, rate: speed, wall }) =>
    impairClient(context, client, `has clocks at ${speed} times normal speed, offset by ${wall} ms`, (host) =>
      host.skewClocks({ rate: speed, wallOffsetMs: wall }),
    ),
})

const clientCut: ClientFault = clientFault({
  name: 'client-cut',
  about: 'traffic to a client, from it, or both is blocked',
  arguments: { ...clientArguments, direction: oneOf(DIRECTIONS) },
  draw: (context) => {
    const victim = drawVictim(context)
    return victim && { ...victim, direction: context.random.pick(DIRECTIONS) }
  },
  strike: (context, { client, direction }) =>
    impairClient(context, client, `is cut off (${direction})`, (host) => host.cut(direction)),
})

const clientDisconnect: ClientFault = clientFault({
  name: 'client-disconnect',
  about: 'the connections of a client break, and it notices that later than the nodes',
  arguments: clientArguments,
  draw: (context) => {
    const victim = drawVictim(context)
    return victim && { ...victim, for: context.random.wholeOfAnyScale(1, 1_000) }
  },
  strike: (context, { client }) =>
    impairClient(context, client, 'loses its connections', (host) => host.disconnect()),
})

export const nearClientFaults: readonly ClientFault[] = [
  clientPause,
  clientSleep,
  clientClock,
  clientCut,
  clientDisconnect,
]

/** The same faults, adapted for the simulator's fault registry. On real processes they are enabled by `--near` instead of `--nemesis`. */
export const simulatedClientFaults: readonly Fault[] = nearClientFaults.map((fault) =>
  virtualFault({
    ...fault,
    isOnRequest: true,
    draw: ({ clients: { hosts }, random }) => fault.draw({ hosts, random }),
    strike: ({ clients: { hosts }, random }, args) => fault.strike({ hosts, random }, args),
  }),
)

/**
 * Picks a client, and prefers one with skewed clocks half of the time. Skew only matters when a second fault keeps the client from renewing
 * its near cache lease.
 */
function drawVictim(
  { hosts, random }: ClientContext,
  isCandidate: (host: ClientHost) => boolean = () => true,
): { client: string; for: number } | null {
  const candidates = [...hosts].filter(isCandidate)
  if (candidates.length === 0) return null
  const skewed = candidates.filter(({ isSkewed }) => isSkewed)
  const { name } = random.pick(skewed.length > 0 && random.chance(0.5) ? skewed : candidates)
  return { client: name, for: random.wholeOfAnyScale(...DURATION_MS) }
}

function impairClient(
  { hosts }: ClientContext,
  client: string,
  what: string,
  impair: (host: ClientHost) => FaultHandle | null,
): Effect | null {
  const host = [...hosts].find(({ name }) => name === client)
  return host === undefined ? null : effectOf(`${client} ${what}`, [], impair(host))
}
