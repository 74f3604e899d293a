// Histories of nodes, as the dashboard's server receives them.
import type { HistorySample, NodeHistory } from '@quorate/protocol'
import type { NamedHistory } from '../../src/dashboard/node-histories.ts'

/** The Unix time at which the histories begin. */
export const START = 1_800_000_000

/** An idle second of a node that leads nothing. */
const idle: HistorySample = {
  ms: 1000,
  reads: 0,
  writes: 0,
  hits: 0,
  nearHits: 0,
  misses: 0,
  durations: [],
  durationMs: 0,
  busyMs: 0,
  diskMs: 1,
  memoryBytes: 1,
  slots: 0,
  keys: 0,
  bytes: 0,
  evictions: 0,
  expiries: 0,
  elections: 0,
  members: 3,
  silent: [],
  movesReplicas: false,
  movesSlots: false,
}

export const times = (length: number, fields: Partial<HistorySample> = {}): Partial<HistorySample>[] =>
  Array.from({ length }, () => fields)

export const historyOf = (
  node: string,
  samples: readonly Partial<HistorySample>[],
  fields: Partial<NodeHistory> = {},
): NamedHistory & { readonly history: NodeHistory } => ({
  node,
  history: {
    boot: 1,
    dirId: node,
    first: START,
    offsetSeconds: 0,
    boundsMs: [2, 10],
    samples: samples.map((sample) => ({ ...idle, ...sample })),
    ...fields,
  },
})
