// The faults injected into an in-memory network, and the connections to notify when those faults change.

/** Returns a delay in ms for each delivery of the frame. An empty array drops the frame, and two delays duplicate it. */
export type FrameFault = (from: string, to: string, frame: Uint8Array) => readonly number[]

/** Selects directed links between hosts. `from` and `to` are host labels, not addresses. */
export type LinkPredicate = (from: string, to: string) => boolean

/** Returns the part of a link's delay in ms that is the same for all its frames. */
export type LinkDistance = (from: string, to: string) => number

/** Describes a connection, so that a fault can target only some of the connections between two hosts. */
export interface ConnectionInfo {
  /** Host of the dialling side. */
  readonly dialler: string
  readonly acceptor: string
  /** The first frame that the dialling side sent, which identifies the connection's purpose. Null until that frame is sent. */
  readonly opening: Uint8Array | null
}

/** Returns whether this connection's frames are blocked in the direction from `from` to `to`. */
export type BlackHolePredicate = (connection: ConnectionInfo, from: string, to: string) => boolean

/** One run of a simulated process, from its start until it crashes. */
export interface Incarnation {
  readonly host: string
  alive: boolean
}

/** The interface through which the in-memory network applies faults to one connection. */
export interface Link {
  /** Called when a partition starts or heals, so that blocked frames can be delivered if possible. */
  resume(): void
  /** Called when a process crashes. If `loses` is true, the frames that it had in flight are lost too. */
  crashed(incarnation: Incarnation, loses: boolean): void
  cut(broken: LinkPredicate): void
}

export interface Faults {
  /** Returns a delay in ms for each delivery of the frame. */
  delays(from: string, to: string, frame: Uint8Array): readonly number[]
  /** How long it takes to open or close a connection. */
  readonly latencyMs: number
  isLossy(from: string, to: string): boolean
  distanceMs(from: string, to: string): number
  isPartitioned(from: string, to: string): boolean
  /** `connection` is evaluated lazily, only while a black hole is active, because this method is called several times per frame. */
  isBlackHoled(connection: () => ConnectionInfo, from: string, to: string): boolean
  add(link: Link): void
  remove(link: Link): void
  each(visit: (link: Link) => void): void
  set(fault: FrameFault | null, lossy: LinkPredicate | undefined, distance: LinkDistance | undefined): void
  partition(severed: LinkPredicate | null): void
  blackHole(holed: BlackHolePredicate | null): void
}

const never: LinkPredicate = () => false

export function createFaults(latencyMs: number): Faults {
  // A `Set` iterates in insertion order, so a fault affects the connections in the same order in every run.
  const links = new Set<Link>()
  let fault: FrameFault | null = null
  let lossy: LinkPredicate = never
  let distance: LinkDistance | undefined
  let severed: LinkPredicate = never
  let holed: BlackHolePredicate | null = null

  const each = (visit: (link: Link) => void): void => {
    // Iterate over a copy, because a visit may close connections, and close handlers may dial new connections.
    for (const link of Array.from(links)) visit(link)
  }
  return {
    latencyMs,
    delays: (from, to, frame) => (fault === null ? [latencyMs] : fault(from, to, frame)),
    isLossy: (from, to) => lossy(from, to),
    distanceMs: (from, to) => distance?.(from, to) ?? 0,
    isPartitioned: (from, to) => severed(from, to),
    isBlackHoled: (connection, from, to) => holed !== null && holed(connection(), from, to),
    add: (link) => void links.add(link),
    remove: (link) => void links.delete(link),
    each,
    set: (nextFault, nextLossy, nextDistance) => {
      distance = nextDistance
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
