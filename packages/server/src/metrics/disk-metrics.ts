// Defines the metrics of a node's disk. A figure that the node does not know has no sample.
import type { MetricDefinition } from './metric-definition.ts'

const spaceMetric = (name: string, help: string, field: 'freeBytes' | 'reserveBytes'): MetricDefinition => ({
  name,
  type: 'gauge',
  help,
  labels: [],
  read: ({ disk }) => (disk === undefined ? [] : [{ labels: {}, value: disk[field] }]),
})

export const diskMetrics: readonly MetricDefinition[] = [
  spaceMetric('quorate_disk_free_bytes', 'Free bytes on the file system of the data directory', 'freeBytes'),
  spaceMetric(
    'quorate_disk_reserve_bytes',
    'Free bytes below which the node takes no writes',
    'reserveBytes',
  ),
  {
    name: 'quorate_disk_used_bytes',
    type: 'gauge',
    help: 'Bytes of the data directory; the parts log, tables, values, garbage and other add up to its du',
    labels: ['part'],
    read: ({ disk }) =>
      Object.entries(disk?.used ?? {}).map(([part, value]) => ({ labels: { part }, value })),
  },
]
