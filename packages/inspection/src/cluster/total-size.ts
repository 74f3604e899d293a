// The sizes that the page, `quorate status` and `quorate doctor` show. Each database of the plain port has a limit beside that of the cache.
import { selectedNumber } from '../entries/key-label.ts'
import { humanBytes } from '../text/units.ts'
import type { CacheTotals } from './cache-counts.ts'

type Sizes = Pick<CacheTotals, 'bytes' | 'maxBytes' | 'databases'>

/** Adds up all entries. No single limit applies to the sum once a database is in use, so `maxBytes` is then null. */
export const totalSize = ({
  bytes,
  maxBytes,
  databases,
}: Sizes): { readonly bytes: number; readonly maxBytes: number | null } => ({
  bytes: databases.reduce((sum, one) => sum + one.bytes, bytes),
  maxBytes: databases.length === 0 ? maxBytes : null,
})

/** A limit of 0 means that there is none. */
export const usageText = (bytes: number, limit: number): string =>
  `${humanBytes(bytes)}${limit === 0 ? ', no limit' : ` of ${humanBytes(limit)}`}`

/** Returns what the cache and each database in use hold and may hold. */
export const listUsages = ({
  bytes,
  maxBytes,
  databases,
}: Sizes): (readonly [name: string, usage: string])[] => [
  ['cache', usageText(bytes, maxBytes)],
  ...databases.map(
    (one) => [`Redis database ${selectedNumber(one.database)}`, usageText(one.bytes, one.bytesMax)] as const,
  ),
]
