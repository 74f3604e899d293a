// The document that the page requests, again and again: a cluster at one moment.

export interface ClusterOverview {
  /** The page retries after this time, or later. */
  readonly askAgainMs: number
  /** The findings of `quorate doctor`, the worst first. */
  readonly findings: readonly FindingOverview[]
  /** How many checks were made; 0 if nothing could be asked. */
  readonly checks: number
  /** How many shards the cluster has, without the meta group, and how many of them have a leader that serves; 0 if nothing could be asked. */
  readonly shards: number
  readonly servedShards: number
  /** In the order of their names. */
  readonly nodes: readonly NodeOverview[]
  /** Whether the server shows keys and their values to this viewer. */
  readonly showsKeys: boolean
  /** The name of the node that serves the page; absent from `quorate dev`. */
  readonly servedBy?: string
  /** Only from `quorate dev`, which starts and kills nodes for the page. */
  readonly demo?: DemoOverview
}

export interface FindingOverview {
  readonly level: 'wrong' | 'advice'
  /** Present if the finding is about one node. */
  readonly node?: string
  readonly what: string
  readonly means: string
  readonly do: string
}

/** Numbers are null where a node did not tell them. */
export interface NodeOverview {
  readonly name: string
  /** `serving` if all is well. */
  readonly state: string
  /** How many shards it leads, without the meta group. */
  readonly leads: number
  readonly readsPerSecond: number | null
  readonly writesPerSecond: number | null
  /** How long reads and writes of clients took there on average since the last overview: the wait for the event loop is in it. */
  readonly requestMs: number | null
  /** The fraction of the time since the last overview in which its event loop had work, 0 to 1. */
  readonly busy: number | null
  /** How long a write to the disk took recently, with its sync. */
  readonly diskMs: number | null
  readonly isDiskFull: boolean
  readonly memoryBytes: number | null
  /** The limit of the node's container; null without one. */
  readonly memoryBytesMax: number | null
}

export interface DemoOverview {
  readonly processes: readonly ProcessOverview[]
  readonly load: LoadOverview
}

export interface ProcessOverview {
  readonly name: string
  /** What the page may order; null for a node that somebody has started by hand. */
  readonly order: 'kill' | 'start' | null
}

/** The small load that the page can switch on. The counts begin at 0 each time it is switched on. */
export interface LoadOverview {
  readonly isOn: boolean
  readonly done: number
  readonly failed: number
  /** For how long the oldest operation that is in flight has waited. */
  readonly waitingMs: number
}

/** The answer to a search for keys that begin with a text. */
export interface FoundKeys {
  readonly keys: readonly KeyPreview[]
  /** True if there are more keys than an answer names. */
  readonly hasMore: boolean
  /** Where to go on, if the time of this search was over; null if everything was looked through. Keys lie in 16,384 slots. */
  readonly nextSlot: number | null
}

export interface KeyPreview {
  readonly key: string
  readonly version: number
  /** How long it has left to live, ms; null if it never expires. */
  readonly leftMs: number | null
  /** The value as text, cut where it is long. */
  readonly value: string
  readonly isCut: boolean
}
