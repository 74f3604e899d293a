import type { NodePicture, Picture } from '../src/index.ts'

export const node = (name: string, fields: Partial<NodePicture> = {}): NodePicture => ({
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

export const picture = (nodes: readonly NodePicture[], fields: Partial<Picture> = {}): Picture => ({
  askAgainMs: 1000,
  findings: [],
  checks: 1,
  shards: 8,
  servedShards: 8,
  nodes,
  showsKeys: true,
  ...fields,
})
