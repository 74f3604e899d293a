// Lists and opens entries for the key browser. Both are scans, which leave the hit rate alone.
//
// Each batch of about 50 keys is sorted, but the batches follow the order of shards and slots. A search says each second how far it got,
// and pauses after 15 s until the user presses `Next`. A pattern is slower than a prefix, because it reads every key that matches up to
// the first wildcard. Database 0 also holds the keys of native clients, and `All keys` covers all databases, fill leases and the state of
// tags.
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
  type ScanCursor,
  type ScannedEntry,
  slotOf,
  slotOfPrefix,
  type TagChecker,
} from '@quorate/protocol'
import { databaseOf, databasePrefixes, isInternalKey } from './databases.ts'
import { entryRow, shownValue } from './describe-entry.ts'
import { readTags } from './entry-tags.ts'
import { readMembers } from './members.ts'

export type EntryClient = Pick<InspectedClient, 'shardMap'> &
  PageScanner &
  TagChecker &
  Pick<RawClient, 'runProgram'>

const ROWS = 50
/** A search that filters keys reads this many at a time. */
const FILTERED_BATCH = 500
const SHORT_PATTERN = 64
/** A search starts no further scan after this time, so its cost does not grow with the cache. */
const SEARCH_MS = 1000
const NO_KEY = new Uint8Array(0)

export interface EntrySearch {
  /** Null searches all databases, and internal keys too. */
  readonly database: number | null
  /** A prefix or, if it has a star, a glob as for `SCAN`. `\xff` stands for a byte. */
  readonly pattern: string
  readonly cursor: ScanCursor | null
}

/** Visits the shards in the order of their numbers. A slot that changes its shard between two pages may be skipped or listed twice. */
export async function listEntries(
  client: EntryClient,
  call: CallOptions,
  search: EntrySearch,
): Promise<EntryPage> {
  const end = performance.now() + SEARCH_MS
  const { prefix, matches } = filterOf(search)
  const owners = client.shardMap().slots
  const onlySlot = slotOfPrefix(prefix)
  const rows: { entry: ScannedEntry; t: number }[] = []
  // If the search text is itself a key, list that key first, whichever slot it is in.
  const exact =
    search.cursor === null && prefix.length > 0 && matches(prefix)
      ? await findEntry(client, call, prefix)
      : null
  if (exact !== null) rows.push(exact)
  let cursor = search.cursor ?? (onlySlot === null ? nextShard(owners, 0) : { slot: onlySlot, after: NO_KEY })
  let scanned = 0
  while (cursor !== null && rows.length < ROWS) {
    const { slot, after } = cursor
    // Matching cannot yield, and a long pattern is slow to match, so it gets small batches.
    const limit = scanned > rows.length && search.pattern.length <= SHORT_PATTERN ? FILTERED_BATCH : ROWS + 1
    const { entries, next, t } = await client.scanPage(
      { prefix, slots: [slot, onlySlot ?? limits.slots - 1], after, limit },
      call,
    )
    cursor = next ?? (onlySlot === null ? nextShard(owners, owners[slot] ?? 0) : null)
    for (const entry of entries) {
      scanned += 1
      // A pattern can take many milliseconds for one long key, and a node serves this page beside its shards.
      if (isLongKey(entry.key)) await nextTurn()
      if (entry.key.length > prefix.length && matches(entry.key)) rows.push({ entry, t })
      if (rows.length < ROWS) continue
      if (entry !== entries.at(-1)) cursor = { slot: slotOf(entry.key), after: entry.key }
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
    next: cursor === null ? null : `${cursor.slot}-${Buffer.from(cursor.after).toString('hex')}`,
    scanned,
    progress: cursor === null ? 1 : onlySlot === null ? fractionBefore(owners, cursor.slot) : null,
  }
}

/** Returns the reason if the search is too long. A pattern has the lower limit, because the time to match a key grows with it. */
export function refusalOfSearch(search: Omit<EntrySearch, 'cursor'>): string | null {
  if (search.pattern.includes('*') && Buffer.byteLength(search.pattern) > limits.shortKeyBytes)
    return `a search may have at most ${limits.shortKeyBytes} bytes if it has a *`
  return exceedsKeyLimit(filterOf(search).prefix)
    ? `a search may have at most ${limits.keyBytes} bytes`
    : null
}

/** Parses the `next` of an earlier page. Returns null unless the cursor can belong to this search. */
export function parseCursor(text: string, search: Omit<EntrySearch, 'cursor'>): ScanCursor | null {
  const [, digits, hex = ''] = /^(\d{1,5})-((?:[\da-f]{2})*)$/.exec(text) ?? []
  const [slot, after] = [Number(digits), Buffer.from(hex, 'hex')]
  const { prefix } = filterOf(search)
  const isSlotValid = slot < limits.slots && slot === (slotOfPrefix(prefix) ?? slot)
  const isKeyValid =
    after.length === 0 || (!exceedsKeyLimit(after) && after.subarray(0, prefix.length).equals(prefix))
  return isSlotValid && isKeyValid ? { slot, after } : null
}

/** Resolves with null if there is no such key. `from` is the cursor in a collection. */
export async function openEntry(
  client: EntryClient,
  call: CallOptions,
  key: Uint8Array,
  from: string,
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
    isPinned: entry.pinned === true,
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

function filterOf({ database, pattern }: Omit<EntrySearch, 'cursor'>): {
  prefix: Uint8Array
  matches: (key: Uint8Array) => boolean
} {
  const isGlob = pattern.includes('*')
  // In a glob, a backslash keeps the byte from being a wildcard.
  const byteOf = (hex: string): Buffer => Buffer.from(isGlob ? `5c${hex}` : hex, 'hex')
  const typed = Buffer.concat(
    pattern.split(/\\x([\da-f]{2})/i).map((part, at) => (at % 2 === 0 ? Buffer.from(part) : byteOf(part))),
  )
  const glob = isGlob ? new Glob(typed) : null
  const start = databasePrefixes[database ?? 0] ?? NO_KEY
  return {
    prefix: Buffer.concat([start, glob?.literalPrefix ?? typed]),
    matches: (key) =>
      (database === null || (databaseOf(key) === database && !isInternalKey(key))) &&
      (glob?.matches(key.subarray(start.length)) ?? true),
  }
}

/** Returns the first slot of the shard with the next higher number, or null after the last shard. */
function nextShard(owners: Uint32Array, shard: number): ScanCursor | null {
  const next = owners.reduce((least, owner) => (owner > shard && owner < least ? owner : least), Infinity)
  return next === Infinity ? null : { slot: owners.indexOf(next), after: NO_KEY }
}

function fractionBefore(owners: Uint32Array, slot: number): number {
  const shard = owners[slot] ?? 0
  return owners.filter((owner, at) => owner < shard || (owner === shard && at < slot)).length / limits.slots
}
