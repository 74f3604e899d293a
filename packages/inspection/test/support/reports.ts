// Shard maps and status reports of imaginary nodes.
import type { NodeReport, ShardMap } from '@quorate/client'
import type { NodeStatus, ShardStatus } from '@quorate/node'
import { LEVEL, NODE_FEATURES, QuorateError } from '@quorate/protocol'

/** Makes a map whose slots are split evenly among shards 1, 2, ...; `hosts[0]` names the nodes of shard 1. */
export function shardMap(hosts: readonly (readonly string[])[], meta: readonly string[] = []): ShardMap {
  const names = [...new Set([...meta, ...hosts.flat()])]
  const slots = 16_384
  return {
    clusterId: 'c',
    epoch: 1,
    bytesMax: 0,
    nodes: names.map((name) => ({
      dirId: `dir-${name}`,
      name,
      peerAddress: `${name}:7500`,
      clientAddress: `${name}:7400`,
    })),
    nextIncarnation: 100,
    leaving: [],
    removed: [],
    groups: [meta, ...hosts].map((nodes, group) => ({
      group,
      replicas: nodes.map((name, index) => ({ incarnation: index + 1, node: `dir-${name}` })),
      founders: [],
      change: null,
      foundedAt: group === 0 ? 0 : 1,
    })),
    slots: Uint32Array.from({ length: slots }, (_, slot) =>
      hosts.length === 0 ? 0 : Math.floor((slot * hosts.length) / slots) + 1,
    ),
  }
}

export function answered(status: NodeStatus): NodeReport {
  return { name: status.id, clientAddress: status.clientAddress, status: { ...status }, error: null }
}

export function unanswered(name: string): NodeReport {
  const error = new QuorateError('CANNOT_CONNECT', 'not-done', `no node at ${name}:7400`)
  return { name, clientAddress: `${name}:7400`, status: null, error }
}

const noDurations = { counts: [0], sumMs: 0 }

export function nodeStatus(
  id: string,
  shards: readonly ShardStatus[],
  fields: Partial<NodeStatus> = {},
): NodeStatus {
  return {
    id,
    version: '0.11.0',
    features: NODE_FEATURES,
    level: { cluster: LEVEL, supported: LEVEL },
    dirId: id,
    boot: 1,
    clusterId: 'c',
    pid: 100,
    clientAddress: `${id}:7400`,
    peerAddress: `${id}:7500`,
    httpAddress: null,
    state: 'serving',
    mapEpoch: 1,
    maxBytes: 0,
    lowOnSpace: false,
    log: { batches: 0, syncs: 0, bytesWritten: 0, meanWriteMs: null, lifetimeUsed: 0 },
    memory: { limitBytes: null, usedBytes: null, entryBytes: 0, entryBytesMax: 0, changedBytes: 0 },
    busiestClients: [],
    near: {
      reads: 0,
      grants: 0,
      recalls: 0,
      holders: 0,
      waits: { ...noDurations, boundsMs: [] },
      delays: [],
    },
    heldClients: [],
    exceededLimits: [],
    clockAheadMs: 0,
    clients: {
      connections: 0,
      reads: 0,
      writes: 0,
      falseHits: 0,
      falseMisses: 0,
      unseenMisses: 0,
      durations: { boundsMs: [], read: noDurations, write: noDurations, scan: noDurations },
    },
    nodes: [],
    shards,
    changes: [],
    ...fields,
  }
}

export function shardStatus(group: number, role: string, fields: Partial<ShardStatus> = {}): ShardStatus {
  return {
    group,
    incarnation: 1,
    state: 'live',
    reason: null,
    role,
    term: 2,
    durableTerm: 2,
    voters: [],
    learners: [],
    leader: null,
    firstIndex: 1,
    lastIndex: 9,
    durableIndex: 9,
    commitIndex: 9,
    appliedIndex: 9,
    lag: 0,
    slots: 1,
    keys: 5,
    bytes: 0,
    pinnedBytes: 0,
    bytesMax: 0,
    hits: 0,
    misses: 0,
    internalHits: 0,
    internalMisses: 0,
    evictions: 0,
    queueEvictions: 0,
    expiries: 0,
    lastVersion: 0,
    checkpointIndex: 9,
    snapshotsInstalled: 0,
    stateHash: '0',
    servesReads: role === 'leader',
    ...fields,
  }
}
