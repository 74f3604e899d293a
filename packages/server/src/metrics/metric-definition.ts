// The form of a metric, and helpers that define one with the usual labels.
import type { DatabaseStatus, NodeMeasures, ShardMeasures } from '@quorate/node'
import { META_GROUP } from '@quorate/protocol'

interface Sample {
  readonly labels: Readonly<Record<string, string>>
  readonly value: number
}

export interface MetricDefinition {
  readonly name: string
  readonly type: 'counter' | 'gauge'
  readonly help: string
  readonly labels: readonly string[]
  readonly read: (measures: NodeMeasures) => readonly Sample[]
}

export const nodeMetric = (
  type: MetricDefinition['type'],
  name: string,
  help: string,
  value: (measures: NodeMeasures) => number,
): MetricDefinition => ({
  name,
  type,
  help,
  labels: [],
  read: (measures) => [{ labels: {}, value: value(measures) }],
})

/** Defines a metric with one sample per replica that the node hosts. */
export const perShard = (
  type: MetricDefinition['type'],
  name: string,
  help: string,
  value: (shard: ShardMeasures) => number,
): MetricDefinition => ({
  name,
  type,
  help,
  labels: ['shard'],
  read: ({ shards }) =>
    shards.map((shard) => ({ labels: { shard: shardLabel(shard.group) }, value: value(shard) })),
})

/** Defines a counter with one sample for each token whose clients were throttled. */
export const perThrottledToken = (
  name: string,
  help: string,
  value: (held: NodeMeasures['shares']['tokens'][number]) => number,
): MetricDefinition => ({
  name,
  type: 'counter',
  help,
  labels: ['token'],
  read: ({ shares }) => shares.tokens.map((held) => ({ labels: { token: held.token }, value: value(held) })),
})

export const perDatabase = (
  name: string,
  help: string,
  valueOf: (database: DatabaseStatus) => number,
): MetricDefinition => ({
  name,
  type: 'gauge',
  help,
  labels: ['database'],
  read: ({ databases }) =>
    databases.map((one) => ({ labels: { database: String(one.database) }, value: valueOf(one) })),
})

export const shardLabel = (group: number): string => (group === META_GROUP ? 'meta' : String(group))
