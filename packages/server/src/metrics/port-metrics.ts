// The metrics of each port's connections (docs/operations/settings.md, "Connection limits").
import type { MetricDefinition } from './metric-definition.ts'

const perPort = (
  type: 'gauge' | 'counter',
  name: string,
  help: string,
  field: 'connections' | 'connectionsMax' | 'dropped',
): MetricDefinition => ({
  name,
  type,
  help,
  labels: ['port'],
  read: ({ ports = [] }) => ports.map((one) => ({ labels: { port: one.port }, value: one[field] })),
})

export const portMetrics: readonly MetricDefinition[] = [
  perPort(
    'gauge',
    'quorate_port_connections',
    'Open connections of the port client, peer, operator, redis or redis-cluster',
    'connections',
  ),
  perPort(
    'gauge',
    'quorate_port_connections_max',
    'Connections that the port can hold, given the open files that other ports use',
    'connectionsMax',
  ),
  perPort(
    'counter',
    'quorate_port_dropped_connections_total',
    'Connections refused or closed because the port was full',
    'dropped',
  ),
]
