// The fields of the nodes' `/events`, `/clients` and `/hot` reports that the page displays (docs/operations/monitoring.md, "Reports").
// The page's server returns an array with one report for each node that it can query.

export interface EventsReport {
  readonly node: string
  readonly events: readonly LoggedEvent[]
}

/** A line of a node's log. */
export interface LoggedEvent {
  readonly level: string
  readonly time: string
  readonly node: string
  /** Decides which other fields the event has. */
  readonly code: string
  readonly [fact: string]: unknown
}

export interface HotResponse {
  readonly node: string
  /** The prefix that was asked for, or empty. */
  readonly prefix: string
  readonly seconds: number
  /** The shards that the node leads. */
  readonly shards: readonly number[]
  readonly operations: number
  readonly busiestKeys: readonly { readonly key: string; readonly operations: number }[]
  readonly busiestPrefixes: readonly { readonly prefix: string; readonly operations: number }[]
  readonly accesses: readonly ({ readonly prefix: string } & Accesses)[]
  readonly entries: number
  readonly entriesSeen: number
  readonly largestKeys: readonly { readonly key: string; readonly bytes: number }[]
  readonly largestPrefixes: readonly {
    readonly prefix: string
    readonly bytes: number
    readonly standardError: number
  }[]
  readonly unsampledBytes: number
}

export interface Accesses {
  readonly reads: number
  readonly misses: number
  readonly writes: number
}

export interface ClientsReport {
  readonly node: string
  /** All connections; `clients` lists at most 1,000 of them. */
  readonly connections: number
  readonly clients: readonly {
    readonly protocol: string
    readonly address: string
    readonly token: string | null
    readonly connectedMsAgo: number
    readonly underWay: number
    readonly done: number
    readonly heldMs: number
  }[]
}
