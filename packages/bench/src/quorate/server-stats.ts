// Server-side statistics: how much the servers wrote during a whole load, and how busy they were during the measured interval.
import type { QuorateCluster } from '@quorate/harness'
import { writtenToDisk } from '../host.ts'
import { sum, type UtilizationStats, type WriteStats } from '../measurement.ts'
import type { ProbeSample } from './probe.ts'

const MIB = 1_048_576

/**
 * Cumulative write counters, summed over all servers. They are read while the cluster is idle, so that they match the operation count
 * exactly.
 */
export interface WriteCounters {
  readonly nodes: number
  readonly syncs: number
  readonly batches: number
  readonly entries: number
  readonly logBytes: number
  /** Null if Linux does not report it. */
  readonly diskBytes: number | null
}

export async function readWriteCounters(cluster: QuorateCluster): Promise<WriteCounters> {
  const statuses = await cluster.statuses()
  if (statuses.length !== cluster.machines.length) throw new Error('a node did not report its status')
  return {
    nodes: statuses.length,
    syncs: sum(statuses.map(({ log }) => log.syncs)),
    batches: sum(statuses.map(({ log }) => log.batches)),
    entries: sum(statuses.flatMap(({ shards }) => shards.map(({ lastIndex }) => lastIndex))),
    logBytes: sum(statuses.map(({ log }) => log.bytesWritten)),
    // All machines keep their directories on the same disk.
    diskBytes: writtenToDisk(cluster.machine('n1').disk.directory),
  }
}

/** The write statistics reported for read workloads, which write nothing. */
export const emptyWriteStats: WriteStats = {
  operationsPerSync: null,
  operationsPerEntry: null,
  entriesPerAppend: null,
  logBytesPerUserByte: null,
  diskBytesPerUserByte: null,
}

export function writeStatsBetween(
  before: WriteCounters,
  after: WriteCounters,
  operations: number,
  userBytes: number,
): WriteStats {
  const perNode = (figure: keyof WriteCounters): number =>
    ((after[figure] ?? Number.NaN) - (before[figure] ?? Number.NaN)) / after.nodes
  return {
    operationsPerSync: operations / perNode('syncs'),
    operationsPerEntry: operations / perNode('entries'),
    entriesPerAppend: perNode('entries') / perNode('batches'),
    logBytesPerUserByte: perNode('logBytes') / userBytes,
    diskBytesPerUserByte: after.diskBytes === null ? null : perNode('diskBytes') / userBytes,
  }
}

export function utilizationBetween(
  before: readonly ProbeSample[],
  after: readonly ProbeSample[],
): UtilizationStats {
  const fraction = (figure: keyof ProbeSample): number[] =>
    after.map((sample, index) => {
      const earlier = before[index]
      return earlier === undefined
        ? Number.NaN
        : (sample[figure] - earlier[figure]) / (sample.atMs - earlier.atMs)
    })
  return {
    eventLoopUtilization: fraction('loopActiveMs'),
    cpu: fraction('cpuMs'),
    gcShare: fraction('gcMs'),
    gcMaxMs: Math.max(...after.map(({ gcMaxMs }) => gcMaxMs)),
    residentMiB: after.map(({ residentBytes }) => Math.round(residentBytes / MIB)),
  }
}
