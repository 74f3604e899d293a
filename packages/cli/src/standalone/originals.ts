// The keys that `quorate redis --copy-keys` copies: a backup of the stored databases 0 to 15, in a temporary file.
import { type CallOptions, fetchClockLeads } from '@quorate/inspection'
import {
  type CopiedEntry,
  databaseOfKey,
  databasePrefixBytes,
  decodeLargeValueHead,
  decodeValue,
  FILL_LEASE_PREFIX,
  isCollectionKey,
  isLongKey,
  isTaggedValue,
  keyKindOf,
  mapKeyOf,
  pageKey,
  type PinnedDatabase,
  pinnedDatabases,
  slotOf,
  startsWith,
  windowOf,
} from '@quorate/protocol'
import assert from 'node:assert/strict'
import type { ClusterRpc } from '../backup/cluster-rpc.ts'
import { FORMAT_VERSION } from '../backup/format.ts'
import { EntryRateLimiter } from '../backup/rate-limiter.ts'
import { checkBackup, type CheckedBackup } from '../backup/restore-entries.ts'
import { restoredSizeOf } from '../backup/restore-target.ts'
import { pageBytesOf } from '../backup/saved-collections.ts'
import { type Selection, type SelectionFlags, selectionOf } from '../backup/selection.ts'
import { type Source, temporarySource } from '../backup/source.ts'
import { emptyBackupCounts, writeBackup } from '../backup/write-backup.ts'
import type { CliCache } from '../context.ts'
import { isReceipt } from './receipts.ts'

export interface DatabaseTotals {
  keys: number
  /** How many of the keys have pages. */
  paged: number
  /** The size of the copies, as their database will count it. */
  bytes: number
}

export interface Originals {
  /** The caller must close it. */
  readonly source: Source
  readonly checked: CheckedBackup
  /** Selects the entries of `source` that get a copy. */
  readonly select: Selection
  /** By the database that gets the copies. */
  readonly totals: ReadonlyMap<PinnedDatabase, DatabaseTotals>
  readonly skipped: Readonly<Record<'locks' | 'tagged', number>>
  /** True if the key of a copy needs `LONG_KEYS_LEVEL`, which the prefix of its database alone can cause. */
  readonly hasLongKeys: boolean
}

export interface ReadDeps {
  readonly cache: CliCache
  readonly call: CallOptions
  readonly cluster: ClusterRpc
  readonly timeoutMs: number
}

/** Returns the database that gets the copy of a key, or undefined unless the key is in one of the stored databases 0 to 15. */
export const targetOf = (key: Uint8Array): PinnedDatabase | undefined => pinnedDatabases[databaseOfKey(key)]

/** The copy is pinned, like every entry of its database. Otherwise the shard would evict it whatever the database's policy. */
export function copyOf(original: CopiedEntry): CopiedEntry {
  const { key } = original
  const { prefix } = targetOf(key) ?? assert.fail('the key is in none of the databases 0 to 15')
  return { ...original, key: Buffer.concat([prefix, key.subarray(databasePrefixBytes(key))]), pinned: true }
}

export async function readOriginals(deps: ReadDeps, flags: SelectionFlags): Promise<Originals> {
  const { cache, call, cluster, timeoutMs } = deps
  const named = selectionOf(flags)
  const backup = {
    cluster,
    timeoutMs,
    clockLeads: await fetchClockLeads(cache, call),
    header: { format: FORMAT_VERSION, cluster: '', createdAt: '', quorate: '' },
    select: (entry: Pick<CopiedEntry, 'key'>) =>
      targetOf(entry.key) === undefined || isReceipt(entry.key) ? 'keys' : named(entry),
    // Redis applications are stopped until the copy ends, so it runs at full speed.
    rateLimiter: new EntryRateLimiter(0, cluster.now),
  }
  const source = await temporarySource((destination) =>
    writeBackup({ ...backup, destination }, emptyBackupCounts()),
  )
  try {
    return await survey(source)
  } catch (error) {
    await source.close()
    throw error
  }
}

async function survey(source: Source): Promise<Originals> {
  const taggedPages = await findTaggedPages(source)
  const select: Selection = (entry) => (kindOf(entry, taggedPages) === 'data' ? null : 'keys')
  const checked = await checkBackup(source, select)
  const totals = new Map<PinnedDatabase, DatabaseTotals>()
  const skipped = { locks: 0, tagged: 0 }
  let hasLongKeys = false
  for await (const entries of keysOf({ source, checked }))
    for (const entry of entries) {
      const kind = kindOf(entry, taggedPages)
      const database = targetOf(entry.key)
      if (kind === 'locks' || kind === 'tagged') skipped[kind] += 1
      if (kind !== 'data' || database === undefined) continue
      const copy = copyOf(entry)
      const sum = totals.get(database) ?? { keys: 0, paged: 0, bytes: 0 }
      sum.keys += 1
      sum.paged += pageBytesOf(copy) > 0 ? 1 : 0
      sum.bytes += restoredSizeOf(copy)
      totals.set(database, sum)
      hasLongKeys ||= isLongKey(copy.key)
    }
  const sorted = new Map([...totals].toSorted(([one], [other]) => one.number - other.number))
  return { source, checked, select, totals: sorted, skipped, hasLongKeys }
}

/** Yields the entries of the complete shard copies in groups, without pages and owner records. */
export async function* keysOf({
  source,
  checked,
}: Pick<Originals, 'source' | 'checked'>): AsyncGenerator<CopiedEntry[]> {
  let part = -1
  for await (const item of source.items()) {
    part += item.type === 'part' ? 1 : 0
    if (item.type === 'entries' && checked.parts[part] === true)
      yield item.entries.filter(({ key }) => !isCollectionKey(key))
  }
}

/**
 * A copy of a native lock would have no holder that releases it, and a Redis client cannot check the tags of an entry. The placeholders and
 * leases of `getOrSet` hold no data.
 */
function kindOf(
  { key, value: encoded }: Pick<CopiedEntry, 'key' | 'value'>,
  taggedPages: ReadonlySet<string>,
): 'data' | 'locks' | 'tagged' | 'loads' {
  const value = decodeValue(encoded)
  const kind = keyKindOf(key, value)
  if (kind === 'placeholder' || startsWith(key, FILL_LEASE_PREFIX)) return 'loads'
  if (kind === 'lock') return 'locks'
  if (value.type === 'integer') return 'data'
  const large = decodeLargeValueHead(value.bytes)
  const isTagged =
    large === null ? hasTags(value.bytes) : taggedPages.has(mapKeyOf(pageKey(slotOf(key), large.id, 0)))
  return isTagged ? 'tagged' : 'data'
}

/** A stale window has the header of a tagged value too. */
const hasTags = (bytes: Uint8Array): boolean =>
  isTaggedValue(bytes) && windowOf({ type: 'bytes', bytes })?.tagged !== null

/** The tags of a large value are in its first page, behind the type of the value and the mark of the row. */
async function findTaggedPages(source: Source): Promise<Set<string>> {
  const pages = new Set<string>()
  for await (const item of source.items())
    for (const { key, value } of item.type === 'entries' ? item.entries : [])
      if (isCollectionKey(key) && hasTags(value.subarray(2))) pages.add(mapKeyOf(key))
  return pages
}
