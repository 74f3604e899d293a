import { mergeHistories } from '../../server/src/dashboard/history.ts'
import type { NodeOverview, ClusterOverview } from '../src/index.ts'

export const node = (name: string, fields: Partial<NodeOverview> = {}): NodeOverview => ({
  name,
  state: 'serving',
  leads: 1,
  readsPerSecond: 0,
  writesPerSecond: 0,
  requestMs: 1,
  busy: 0,
  diskMs: 1,
  isDiskFull: false,
  memoryBytes: 1,
  memoryBytesMax: null,
  ...fields,
})

export const overview = (
  nodes: readonly NodeOverview[],
  fields: Partial<ClusterOverview> = {},
): ClusterOverview => ({
  askAgainMs: 1000,
  findings: [],
  checks: 1,
  shards: 8,
  servedShards: 8,
  nodes,
  totals: null,
  activity: null,
  history: mergeHistories([]).history,
  placement: [],
  replicaMoves: null,
  slotMoves: null,
  showsKeys: true,
  ...fields,
})
