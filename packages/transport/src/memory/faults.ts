// The faults of a memory network, and the connections that have to hear of a change.

/** Returns after how many ms each delivery of a frame happens: none = lost, two = duplicated. */
export type FrameFault = (from: string, to: string, frame: Uint8Array) => readonly number[]

/** Answers for two hosts (labels, not addresses), in the direction of the frames. */
export type LinkPredicate = (from: string, to: string) => boolean

/** One connection, for faults that hit some of those between two hosts and spare the others. */
export interface ConnectionInfo {
  /** Host of the dialling side. */
  readonly dialler: string
  readonly acceptor: string
  /** The first frame of the dialling side, which says what the connection is for; null before it was sent. */
  readonly opening: Uint8Array | null
}

/** Returns whether frames of this connection from one host to the other are swallowed. */
export type BlackHolePredicate = (connection: ConnectionInfo, from: string, to: string) => boolean

/** One life of a process. */
export interface Incarnation {
  readonly host: string
  alive: boolean
}

/** One connection, as the hub sees it. */
export interface Link {
  /** A partition came or healed: frames that waited may go on. */
  resume(): void
  /** The process of one side died; `loses` says whether the frames that it had sent are lost too. */
  crashed(incarnation: Incarnation, loses: boolean): void
  cut(broken: LinkPredicate): void
}

export interface Faults {
  /** Returns the delays of the deliveries of a frame. */
  delays(from: string, to: string, frame: Uint8Array): readonly number[]
  /** How long opening and closing take between two hosts. */
  readonly latencyMs: number
  isLossy(from: string, to: string): boolean
  isPartitioned(from: string, to: string): boolean
  /** Called several times for each frame, so the facts are gathered only while a black hole is open. */
  isBlackHoled(connection: () => ConnectionInfo, from: string, to: string): boolean
  add(link: Link): void
  remove(link: Link): void
  each(visit: (link: Link) => void): void
  set(fault: FrameFault | null, lossy: LinkPredicate | undefined): void
  partition(severed: LinkPredicate | null): void
  blackHole(holed: BlackHolePredicate | null): void
}

const never: LinkPredicate = () => false

export function createFaults(latencyMs: number): Faults {
  // A set keeps the order of insertion, so that a fault that touches many connections does so in the same order in every run.
  const links = new Set<Link>()
  let fault: FrameFault | null = null
  let lossy: LinkPredicate = never
  let severed: LinkPredicate = never
  let holed: BlackHolePredicate | null = null

  const each = (visit: (link: Link) => void): void => {
    // Visits a copy: a visit may close connections, and closing may dial.
    for (const link of Array.from(links)) visit(link)
  }
  return {
    latencyMs,
    delays: (from, to, frame) => (fault === null ? [latencyMs] : fault(from, to, frame)),
    isLossy: (from, to) => lossy(from, to),
    isPartitioned: (from, to) => severed(from, to),
    isBlackHoled: (connection, from, to) => holed !== null && holed(connection(), from, to),
    add: (link) => void links.add(link),
    remove: (link) => void links.delete(link),
    each,
    set: (nextFault, nextLossy) => {
      fault = nextFault
      lossy = nextLossy ?? never
    },
    partition: (next) => {
      severed = next ?? never
      each((link) => link.resume())
    },
    blackHole: (next) => {
      holed = next
      each((link) => link.resume())
    },
  }
}
