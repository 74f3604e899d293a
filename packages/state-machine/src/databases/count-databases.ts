// Answers key counts from memory (docs/internals/redis-port.md, "Whole databases").
import {
  type CountPage,
  DATABASE_PREFIXES,
  databaseOfKey,
  type ScanSection,
  startsWith,
} from '@quorate/protocol'
import type { DatabaseCounts } from './database-counts.ts'
import type { DeadlineIndex } from '../deadlines/deadline-index.ts'
import { keyFromName } from '../entries/key-name.ts'
import type { ShardLoader } from '../loading/shard-loader.ts'

/** If more keys than this await the sweep, a count does not look at their databases, so that it stays quick. */
const DUE_KEYS_MAX = 1_000

const noPrefix = new Uint8Array(0)

interface CountSources {
  readonly databases: DatabaseCounts
  readonly deadlines: DeadlineIndex
  readonly loader: Pick<ShardLoader, 'hasLoaded'>
}

/** Counts the section's slots below `end` at time `t`. */
export function countDatabases(
  { slots, prefix }: ScanSection,
  end: number,
  t: number,
  { databases, deadlines, loader }: CountSources,
): CountPage['databases'] {
  if (!loader.hasLoaded) return null
  const due = deadlines.dueBy(t, DUE_KEYS_MAX)?.map((name) => databaseOfKey(keyFromName(name)))
  return databases
    .sum(slots, end)
    .filter(({ database }) => startsWith(DATABASE_PREFIXES[database - 1] ?? noPrefix, prefix))
    .map(({ database, keys, expiring }) => ({
      database,
      keys,
      expiring,
      isExact: expiring === 0 || due?.includes(database) === false,
    }))
}
