// The samples that a node keeps of its last minutes, from which the dashboard computes its rates and charts.
import type { ApplicationReads } from '../values/read-outcome.ts'

/** The JSON document that answers a `history` frame. */
export interface NodeHistory {
  /** With `dirId`, it names the run of the node. A history begins anew with each run. */
  readonly boot: number
  readonly dirId: string
  /** The number of the first of `samples`. Within a run, consecutive seconds have consecutive numbers, whatever the wall clock does. */
  readonly first: number
  /** Added to the number of a sample, it gives the Unix time at which the sample began, by the clocks of most nodes. */
  readonly offsetSeconds: number
  /** The upper bounds of the buckets of `durations`. */
  readonly boundsMs: readonly number[]
  readonly samples: readonly HistorySample[]
}

/** What a node did in one second, and its state at the end of that second. */
export interface HistorySample extends ApplicationReads {
  /** The exact length of the second, because a node's timer may be late. */
  readonly ms: number
  /** Keys read. */
  readonly reads: number
  /** Commands executed. */
  readonly writes: number
  /** The number of requests in each bucket of `boundsMs`, without the empty buckets at the end. */
  readonly durations: readonly number[]
  /** The sum of those durations. */
  readonly durationMs: number
  /** The event loop's busy time. Null if the runtime does not measure it. */
  readonly busyMs: number | null
  /** As `log.meanWriteMs` of the status. */
  readonly diskMs: number | null
  readonly memoryBytes: number | null
  /** This and the next four fields cover the shards that the node leads. */
  readonly slots: number
  readonly keys: number
  readonly bytes: number
  readonly evictions: number
  readonly expiries: number
  /** The shards whose election the node has won. Transfers do not count. */
  readonly elections: number
  /** The number of nodes in the cluster. */
  readonly members: number
  /** The names of up to 64 members that the node has lost contact with. */
  readonly silent: readonly string[]
  readonly movesReplicas: boolean
  readonly movesSlots: boolean
}

/** The dashboard shows this many seconds. */
export const HISTORY_SECONDS = 300
/** A node keeps more samples than are shown, because the charts end at the last second that all nodes have finished. */
export const HISTORY_SAMPLES: number = HISTORY_SECONDS + 10

/** The low-level client method behind the dashboard's charts. */
export interface HistoryReader {
  /** Resolves with the node's samples from the number `first` on. */
  readHistory(
    address: string,
    first: number,
    options: { readonly timeout: number; readonly signal: AbortSignal },
  ): Promise<NodeHistory>
}
