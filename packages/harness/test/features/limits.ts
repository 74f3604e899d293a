// The cells whose outcome differs from their column's, each with the sentence of the manual that says so.
import type { Column } from './column.ts'
import type { Row } from './row.ts'

export interface Limit {
  readonly columns: readonly string[]
  /** Matches the names of rows. */
  readonly rows: RegExp
  /** One of the rows' `outcomes`. */
  readonly outcome: string
  /** A page under `docs`. */
  readonly page: string
  /** Without emphasis and the targets of links. */
  readonly sentence: string
}

const locks = /^lock$|One cron job/

/** The first limit that matches a cell applies. */
export const limits: readonly Limit[] = [
  {
    columns: ['restore'],
    rows: /^lock$|One cron job|^express-session$/,
    outcome: 'lost',
    page: 'operations/backup.md',
    sentence: 'Sessions and locks are skipped',
  },
  {
    columns: ['restore --prefix'],
    rows: locks,
    outcome: 'orphaned',
    page: 'operations/backup.md',
    sentence: 'a lock would have a dead owner. `--prefix` includes them if they match',
  },
  {
    columns: ['restore --except'],
    rows: /express-session, ended/,
    outcome: 'kept',
    page: 'operations/backup.md',
    sentence:
      "`--except` keeps the marks of ended sessions and Keyv's generations if their adapter has a prefix of its own",
  },
  {
    columns: ['import'],
    rows: /^express-session$/,
    outcome: 'lost',
    page: 'operations/files.md',
    sentence: 'Sessions are skipped',
  },
  {
    columns: ['import', 'import --prefix'],
    rows: locks,
    outcome: 'lost',
    page: 'operations/files.md',
    sentence: 'Locks are left out',
  },
  {
    columns: ['import', 'import --prefix'],
    rows: /check its token/,
    outcome: 'refused',
    page: 'operations/files.md',
    sentence: 'In a new cluster, fencing tokens therefore begin again',
  },
  {
    columns: ['restore', 'restore --prefix', 'import', 'import --prefix'],
    rows: /^tagged entry|^Next/,
    outcome: 'lost',
    page: 'operations/backup.md',
    sentence: 'For another cluster, tagged entries are left out and counted.',
  },
  {
    columns: ['import', 'import --prefix'],
    rows: /staleWhileRevalidate/,
    outcome: 'lost',
    page: 'operations/files.md',
    sentence: 'An export has no stale values',
  },
  {
    columns: ['import', 'import --prefix'],
    rows: /, collections$/,
    outcome: 'lost',
    page: 'operations/files.md',
    sentence: 'JSON lines hold all but Redis collections',
  },
  {
    columns: ['FLUSHDB at the cluster port', 'FLUSHALL at the cluster port'],
    rows: /^lock$|One cron job|--once/,
    outcome: 'kept',
    page: 'guide/from-redis.md',
    sentence: 'Only its locks and the records of `quorate lock --once` stay.',
  },
  {
    columns: ['FLUSHDB at the cluster port'],
    rows: /^(?!Redis)/,
    outcome: 'lost',
    page: 'guide/from-redis.md',
    sentence: "`FLUSHDB` at that port deletes the client's entries too.",
  },
  {
    columns: ['full cluster'],
    rows: /^(plain|expiring|tagged) entry|^getOrSet|^Keyv|^unstorage|^Next|Cache-aside|^Redis database (?!16|31)\d+(, 2 MiB string)?$/,
    outcome: 'lost',
    page: 'guide/client.md',
    sentence: 'A full cluster evicts the entries that are used least often',
  },
  {
    columns: ['full cluster'],
    rows: /^Redis database 0, collections$/,
    outcome: 'lost if expiring',
    page: 'internals/eviction.md',
    sentence: 'Redis collections without a deadline',
  },
  {
    columns: ['allkeys-lru in database 16'],
    rows: /^Redis database 16$/,
    outcome: 'lost',
    page: 'guide/from-redis.md',
    sentence: 'evicts any key, including jobs',
  },
  {
    columns: ['allkeys-lru in database 16'],
    rows: /^Redis database 16, collections$/,
    outcome: 'lost if expiring',
    page: 'guide/from-redis.md',
    sentence: 'collections without a deadline last',
  },
]

export function limitOf(column: Column, row: Row): Limit | undefined {
  return limits.find((limit) => limit.columns.includes(column.name) && limit.rows.test(row.name))
}
