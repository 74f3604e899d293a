// Lists and opens entries for the key browser. Both are scans, which leave the hit rate alone.
//
// Each batch of about 50 keys is sorted, but the batches follow the order of shards and slots. A search says each second how far it got,
// and pauses after 15 s until the user presses `Next`. A pattern is slower than a prefix, because it reads every key that matches up to
// the first wildcard. Database 0 also holds the keys of native clients. `All keys` searches one store after the other, and a search for
// any text there also finds fill leases and the state of tags.
import assert from 'node:assert/strict'
import { setImmediate as nextTurn } from 'node:timers/promises'
import type { EntryDetails, EntryPage, EntryRow } from '@quorate/dashboard'
import type { CallOptions, InspectedClient } from '@quorate/inspection'
import {
  decodeCollectionHeader,
  exceedsKeyLimit,
  Glob,
  isLargeValueHead,
  isLongKey,
  limits,
  type PageScanner,
  type RawClient,
  type RedisSettings,
  type ScanCursor,
  type ScannedEntry,
  slotOf,
  slotOfPrefix,
  storeOfKey,
  type TagChecker,
  withoutDatabase,
} from '@quorate/protocol'
import { prefixOf } from '@quorate/redis-commands'
import { isEvictable, isInternalKey, SEARCH_ORDER } from './databases.ts'
import { entryRow, shownValue } from './describe-entry.ts'
import { readTags } from './entry-tags.ts'
import { readMembers } from './members.ts'

export type EntryClient = Pick<InspectedClient, 'shardMap'> &
  PageScanner &
  TagChecker &
  Pick<RawClient, 'runProgram' | 'countKeys'>

const ROWS = 50
/** A search that filters keys reads this many at a time. */
const FILTERED_BATCH = 500
const SHORT_PATTERN = 64
/** A search starts no further scan after this time, so its cost does not grow with the cache. */
const SEARCH_MS = 1000
const NO_KEY = new Uint8Array(0)

export interface EntrySearch {
  /** Null searches all stores, and internal keys too. */
  readonly database: number | null
  /** A prefix or, if it has a star, a glob as for `SCAN`. `\xff` stands for a byte. */
  readonly pattern: string
  readonly cursor: SearchCursor | null
}

interface SearchCursor extends ScanCursor {
  /** The index of the filter that is being searched. */
  readonly part: number
}

/** One scan of a search. */
interface KeyFilter {
  readonly prefix: Uint8Array
  readonly matches: (key: Uint8Array) => boolean
}

/** Visits the shards in the order of their numbers. A slot that changes its shard between two pages may be skipped or listed twice. */
export async function listEntries(
  client: EntryClient,
  call: CallOptions,
  search: EntrySearch,
): Promise<EntryPage> {
  const end = performance.now() + SEARCH_MS
  const filters = filtersOf(search)
  const owners = client.shardMap().slots
  // If the search text is itself a key, list that key first, whichever store and slot it is in.
  const exact = filters.filter(
    ({ prefix, matches }) => search.cursor === null && prefix.length > 0 && matches(prefix),
  )
  const found = await Promise.all(exact.map(({ prefix }) => findEntry(client, call, prefix)))
  const rows = found.filter((row) => row !== null)
  let cursor = search.cursor ?? startOf(filters, 0, owners)
  let scanned = 0
  while (cursor !== null && rows.length < ROWS) {
    const { part, slot, after } = cursor
    const { prefix, matches } = filters[part] ?? assert.fail(`no filter ${part}`)
    const onlySlot = slotOfPrefix(prefix)
    // Matching cannot yield, and a long pattern is slow to match, so it gets small batches.
    const limit = scanned > rows.length && search.pattern.length <= SHORT_PATTERN ? FILTERED_BATCH : ROWS + 1
    const { entries, next, t } = await client.scanPage(
      { prefix, slots: [slot, onlySlot ?? limits.slots - 1], after, limit },
      call,
    )
    const position = next ?? (onlySlot === null ? nextShard(owners, owners[slot] ?? 0) : null)
    cursor = position === null ? startOf(filters, part + 1, owners) : { ...position, part }
    for (const entry of entries) {
      scanned += 1
      // A pattern can take many milliseconds for one long key, and a node serves this page beside its shards.
      if (isLongKey(entry.key)) await nextTurn()
      if (entry.key.length > prefix.length && matches(entry.key)) rows.push({ entry, t })
      if (rows.length < ROWS) continue
      if (entry !== entries.at(-1)) cursor = { part, slot: slotOf(entry.key), after: entry.key }
      break
    }
    if (performance.now() >= end) break
  }
  const described = await Promise.all(
    rows.map(async ({ entry, t }): Promise<EntryRow> => {
      const { tags: _, ...status } = await readTags(client, call, entry, t)
      return { ...entryRow(entry, t), ...status }
    }),
  )
  return {
    rows: described.toSorted((one, other) => byName.compare(one.name, other.name)),
    next:
      cursor === null ? null : `${cursor.part}-${cursor.slot}-${Buffer.from(cursor.after).toString('hex')}`,
    scanned,
    progress: cursor === null ? 1 : progressOf(filters, cursor, owners),
  }
}

/** Returns the reason if the search is too long. A pattern has the lower limit, because the time to match a key grows with it. */
export function refusalOfSearch(search: Omit<EntrySearch, 'cursor'>): string | null {
  if (search.pattern.includes('*') && Buffer.byteLength(search.pattern) > limits.shortKeyBytes)
    return `a search may have at most ${limits.shortKeyBytes} bytes if it has a *`
  return filtersOf(search).some(({ prefix }) => exceedsKeyLimit(prefix))
    ? `a search may have at most ${limits.keyBytes} bytes`
    : null
}

/** Parses the `next` of an earlier page. Returns null unless the cursor can belong to this search. */
export function parseCursor(text: string, search: Omit<EntrySearch, 'cursor'>): SearchCursor | null {
  const [, index, digits, hex = ''] = /^(\d{1,2})-(\d{1,5})-((?:[\da-f]{2})*)$/.exec(text) ?? []
  const [part, slot, after] = [Number(index), Number(digits), Buffer.from(hex, 'hex')]
  const prefix = filtersOf(search)[part]?.prefix
  if (prefix === undefined) return null
  const isSlotValid = slot < limits.slots && slot === (slotOfPrefix(prefix) ?? slot)
  const isKeyValid =
    after.length === 0 || (!exceedsKeyLimit(after) && after.subarray(0, prefix.length).equals(prefix))
  return isSlotValid && isKeyValid ? { part, slot, after } : null
}

/** Resolves with null if there is no such key. `from` is the cursor in a collection. */
export async function openEntry(
  client: EntryClient,
  call: CallOptions,
  key: Uint8Array,
  from: string,
  redis: RedisSettings,
): Promise<EntryDetails | null> {
  const found = await findEntry(client, call, key)
  if (found === null) return null
  const { entry, t } = found
  const header =
    entry.value.type === 'bytes' && !isLargeValueHead(entry.value.bytes)
      ? decodeCollectionHeader(entry.value.bytes)
      : null
  const slot = slotOf(key)
  return {
    ...entryRow(entry, t),
    version: entry.version,
    slot,
    shard: client.shardMap().slots[slot] ?? 0,
    isEvictable: isEvictable(entry, redis),
    ...(await readTags(client, call, entry, t)),
    value: shownValue(entry.value),
    members: header && (await readMembers(client, key, header, from)),
  }
}

const byName = new Intl.Collator('en', { numeric: true })

/** Looks up one key with a prefix scan. Within its slot, a key sorts before all other keys that begin with it. */
async function findEntry(
  client: PageScanner,
  call: CallOptions,
  key: Uint8Array,
): Promise<{ entry: ScannedEntry; t: number } | null> {
  const slot = slotOf(key)
  const {
    entries: [entry],
    t,
  } = await client.scanPage({ prefix: key, slots: [slot, slot], after: NO_KEY, limit: 1 }, call)
  return entry?.key.length === key.length ? { entry, t } : null
}

function filtersOf({ database, pattern }: Omit<EntrySearch, 'cursor'>): KeyFilter[] {
  const isGlob = pattern.includes('*')
  // In a glob, a backslash keeps the byte from being a wildcard.
  const byteOf = (hex: string): Buffer => Buffer.from(isGlob ? `5c${hex}` : hex, 'hex')
  const typed = Buffer.concat(
    pattern.split(/\\x([\da-f]{2})/i).map((part, at) => (at % 2 === 0 ? Buffer.from(part) : byteOf(part))),
  )
  const glob = isGlob ? new Glob(typed) : null
  const start = glob?.literalPrefix ?? typed
  const showsInternal = database === null && pattern !== ''
  const matchesName = (key: Uint8Array): boolean =>
    (showsInternal || !isInternalKey(key)) && (glob?.matches(withoutDatabase(key)) ?? true)
  // A scan without a prefix passes the keys of all stores.
  if (database === null && start.length === 0) return [{ prefix: NO_KEY, matches: matchesName }]
  return (database === null ? SEARCH_ORDER : [database]).map((store) => ({
    prefix: Buffer.concat([prefixOf(store), start]),
    matches: (key) => (isInternalKey(key) || storeOfKey(key) === store) && matchesName(key),
  }))
}

/** Returns the beginning of a filter's scan, or null after the last filter. */
function startOf(filters: readonly KeyFilter[], part: number, owners: Uint32Array): SearchCursor | null {
  const filter = filters[part]
  const slot = filter && (slotOfPrefix(filter.prefix) ?? nextShard(owners, 0)?.slot)
  return slot === undefined ? null : { part, slot, after: NO_KEY }
}

/** Returns the first slot of the shard with the next higher number, or null after the last shard. */
function nextShard(owners: Uint32Array, shard: number): ScanCursor | null {
  const next = owners.reduce((least, owner) => (owner > shard && owner < least ? owner : least), Infinity)
  return next === Infinity ? null : { slot: owners.indexOf(next), after: NO_KEY }
}

function progressOf(
  filters: readonly KeyFilter[],
  { part, slot }: SearchCursor,
  owners: Uint32Array,
): number | null {
  if (slotOfPrefix(filters[part]?.prefix ?? NO_KEY) !== null)
    return filters.length === 1 ? null : part / filters.length
  const shard = owners[slot] ?? 0
  const passed = owners.filter((owner, at) => owner < shard || (owner === shard && at < slot)).length
  return (part + passed / limits.slots) / filters.length
}
