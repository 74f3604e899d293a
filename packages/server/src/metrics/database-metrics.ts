// The metrics of the Redis databases 16 to 31.
import { type MetricDefinition, perDatabase } from './metric-definition.ts'

export const databaseMetrics: readonly MetricDefinition[] = [
  perDatabase(
    'quorate_database_bytes',
    'Size of each Redis database from 16 to 31 that is in use',
    ({ bytes }) => bytes,
  ),
  perDatabase(
    'quorate_database_limit_bytes',
    'Size at which that database is full; 0: no limit',
    ({ bytesMax }) => bytesMax,
  ),
  perDatabase(
    'quorate_database_evicts',
    '1 if that database has an eviction policy other than noeviction',
    ({ policy }) => Number(policy !== undefined),
  ),
]
