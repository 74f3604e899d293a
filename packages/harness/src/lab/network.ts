// The network between the machines of a test, link by link. A link has a direction.

/** The place of the harness and its clients, as one end of a link. */
export const CLIENTS = 'clients'

export interface Link {
  readonly from: string
  readonly to: string
}

export const across = (from: readonly string[], to: readonly string[]): Link[] =>
  from.flatMap((one) => to.map((other) => ({ from: one, to: other })))

export const bothWays = (links: readonly Link[]): Link[] =>
  links.flatMap(({ from, to }) => [
    { from, to },
    { from: to, to: from },
  ])

/** Returns the links from each to each of the others. */
export const among = (names: readonly string[]): Link[] =>
  across(names, names).filter(({ from, to }) => from !== to)

export interface Impairment {
  /** `drop`: packets vanish. `reject`: the sender's connection is reset. Default: all pass. */
  readonly cut?: 'drop' | 'reject'
  /** The share of packets that vanish, 0 to 1. */
  readonly loss?: number
  /** The share of packets whose connection is reset, 0 to 1. */
  readonly resets?: number
  readonly delayMs?: number
  /** Up to so much more, at random. */
  readonly jitterMs?: number
  readonly bytesPerSecond?: number
}

/** Returns whether what passes comes later than usual. */
export const isSlow = ({ delayMs, jitterMs, bytesPerSecond }: Impairment): boolean =>
  delayMs !== undefined || jitterMs !== undefined || bytesPerSecond !== undefined

/** Links, a process, a disk or a clock while they are hurt. */
export interface FaultHandle {
  /** Returns how much the fault has met so far, for its proof: "1,204 packets dropped"; null if nothing. */
  evidence(): string | null | Promise<string | null>
  end(): void | Promise<void>
}

export interface Network {
  readonly kind: 'namespaces' | 'proxies' | 'none'
  /** Links to and from the clients can be hurt, too. */
  readonly hasClients: boolean
  /** Returns why the network cannot do this; null if it can. */
  unsupportedReason(impairment: Impairment): string | null
  /** Hurts the links until `end`. Several may hurt one link at a time. */
  impair(links: readonly Link[], impairment: Impairment): Promise<FaultHandle>
  dispose(): Promise<void>
}

/** All machines share the loopback of the system, and nothing comes between them. */
export const noNetwork: Network = {
  kind: 'none',
  hasClients: false,
  unsupportedReason: () => 'network faults need Linux',
  impair: () => Promise.reject(new Error('this network does not support fault injection')),
  dispose: () => Promise.resolve(),
}
