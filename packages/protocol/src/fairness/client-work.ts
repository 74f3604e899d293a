// The work that clients cause, as nodes, their Redis ports and the command line account for it (docs/internals/node.md, "Clients' work").
//
// Decisions use counted work, which keeps the simulator deterministic. Reports use the clock, because a count can be several times too low,
// and an operator looks for exactly the command that it has missed. As in Redis, a pause of the process counts for the command that it
// interrupts.
//
// Only a Redis port's own clients get the times, so other clients' frames do not grow. Any client could claim to be one: it would move to
// the end of `quorate clients` and out of the summaries, but gain no right. A full thread is only advice in `doctor`, because a bulk job
// fills one on purpose.

/** The time that one unit of a request's cost stands for, where reading the clock would slow the request down. */
export const COST_UNIT_US = 4
/** Sending a reply only copies its bytes, so they cost less than those of a request. */
export const SENT_BYTES_PER_US = 512

/** Connections that seem to be one application. They share protocol, token and name, or else their host. */
export interface ClientGroup {
  /** `quorate` or `redis`. */
  readonly protocol: 'quorate' | 'redis'
  /** The remote address of the busiest connection. */
  readonly address: string
  /** The token's name; null without a token, or if the viewer lacks the `admin` right. */
  readonly token: string | null
  /** The name from `CLIENT SETNAME`, with `*` for each number; null without one, or if the viewer lacks the `admin` right. */
  readonly name: string | null
  /** For the links of a node's own Redis and operator ports, the name of that node; otherwise null. */
  readonly link: string | null
  /** Open connections. */
  readonly connections: number
  /** The work of about the last five seconds, including that of closed connections. 1,000 would fill a thread. */
  readonly workMsPerSecond: number
}

export type ClientIdentity = Omit<ClientGroup, 'connections' | 'workMsPerSecond'>

/** One connection's account of work at its node. */
export interface ConnectionMeter {
  readonly workMsPerSecond: number
  /** Reads no clock and allocates nothing. It may be called after `close`. */
  charge(workUs: number): void
  /** Notes that the client reads, writes or publishes, and does not merely check the node or keep its connection open. */
  recordCall(): void
  close(): void
}

/** Returns null if the node has not started yet. The node calls `identify` only for a report, and at the close. */
export type OpenMeter = (identify: () => ClientIdentity) => ConnectionMeter | null

export const groupKeyOf = ({ protocol, token, link, name, address }: ClientIdentity): string =>
  `${protocol} ${token ?? ''} ${link ?? ''} ${name ?? address.slice(0, address.lastIndexOf(':') + 1)}`

/** Adds up the parts of each group, and returns the busiest group first. A group has the address of its busiest part. */
export function mergeGroups(parts: readonly ClientGroup[]): ClientGroup[] {
  const groups = new Map<string, { -readonly [Field in keyof ClientGroup]: ClientGroup[Field] }>()
  for (const part of parts.toSorted(byWork)) {
    const key = groupKeyOf(part)
    const group = groups.get(key)
    if (group === undefined) groups.set(key, { ...part })
    else {
      // Operators need an address that they can disconnect. Without a name, the open connection could belong to another program of the host.
      if (group.connections === 0 && part.connections > 0 && part.name !== null) group.address = part.address
      group.connections += part.connections
      group.workMsPerSecond += part.workMsPerSecond
    }
  }
  return [...groups.values()].toSorted(byWork)
}

const byWork = (one: ClientGroup, other: ClientGroup): number => other.workMsPerSecond - one.workMsPerSecond
