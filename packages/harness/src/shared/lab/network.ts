// The network between the machines of a test, modelled as directed links.

/** The host name of the harness and its clients, for use as one end of a link. */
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

/** Returns the links between every pair of machines, in both directions. */
export const among = (names: readonly string[]): Link[] =>
  across(names, names).filter(({ from, to }) => from !== to)

export interface Impairment {
  /** `drop` discards packets silently, and `reject` resets the sender's connection. By default the link is not cut. */
  readonly cut?: 'drop' | 'reject'
  /** The fraction of packets that are dropped, from 0 to 1. */
  readonly loss?: number
  /** The fraction of packets that trigger a connection reset, from 0 to 1. */
  readonly resets?: number
  readonly delayMs?: number
  /** The maximum random delay that is added to `delayMs`. */
  readonly jitterMs?: number
  readonly bytesPerSecond?: number
}

/** Returns whether the impairment delays traffic. */
export const isSlow = ({ delayMs, jitterMs, bytesPerSecond }: Impairment): boolean =>
  delayMs !== undefined || jitterMs !== undefined || bytesPerSecond !== undefined

/** An active fault on links, a process, a disk or a clock. */
export interface FaultHandle {
  /** Returns evidence that the fault has had an effect, such as "1,204 packets dropped", or null if there is none yet. */
  evidence(): string | null | Promise<string | null>
  end(): void | Promise<void>
}

export interface Network {
  readonly kind: 'namespaces' | 'proxies' | 'none'
  /** Whether faults can also be injected into the links to and from the clients. */
  readonly hasClients: boolean
  /** Returns the reason why this network does not support the impairment, or null if it does. */
  unsupportedReason(impairment: Impairment): string | null
  /** Impairs the links until the handle's `end` is called. Several impairments may apply to a link at the same time. */
  impair(links: readonly Link[], impairment: Impairment): Promise<FaultHandle>
  dispose(): Promise<void>
}

/** A network without fault injection, in which all machines connect directly over the host's loopback interface. */
export const noNetwork: Network = {
  kind: 'none',
  hasClients: false,
  unsupportedReason: () => 'network faults need Linux',
  impair: () => Promise.reject(new Error('this network does not support fault injection')),
  dispose: () => Promise.resolve(),
}
