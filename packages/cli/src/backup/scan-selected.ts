// Scans the keys that `--prefix` selects. Includes their companion keys, which are auxiliary keys stored outside the prefixes, such as
// Keyv's generation keys (docs/operations/backup.md, "Selecting keys").
import type { CallOptions, InspectedEntry } from '@quorate/inspection'
import {
  DATABASE_PREFIXES,
  ENDED_SESSION_PREFIX,
  exceedsKeyLimit,
  IN_ALL_STORES,
  KeyMap,
  type KeyRange,
  keyvCompanionOf,
  limits,
  pinnedDatabases,
  QuorateError,
  type RawClient,
  splitKey,
  startsWith,
} from '@quorate/protocol'
import type { CliCache } from '../context.ts'
import { apartPrefixOf, generationKeyOf } from './keyv-entry.ts'
import { splitsOf } from './saved-generations.ts'
import { selectionOf } from './selection.ts'

export type ScannedCache = Pick<CliCache, 'scan' | 'getEntry'>

type SlotRanges = KeyRange['slots']

const ALL_SLOTS: SlotRanges = [{ first: 0, last: limits.slots - 1 }]
const pinnedSlots = pinnedDatabases.map(({ slot }) => slot).toSorted((left, right) => left - right)
/** The slots of the Redis databases 16 to 31, which lie in one slot each. */
const PINNED_SLOTS: SlotRanges = pinnedSlots.map((slot) => ({ first: slot, last: slot }))
const OTHER_SLOTS: SlotRanges = [-1, ...pinnedSlots].map((before, at) => ({
  first: before + 1,
  last: (pinnedSlots[at] ?? limits.slots) - 1,
}))
/** A probe needs only one key, but deleted and expired rows that are still stored use up a page too. */
const PROBE_KEYS = 250
const ANY_DATABASE = Buffer.from('\0db')
/**
 * With more namespaces than this, one scan covers all of an adapter's namespaces, if the token permits it. Separate scans would be slow,
 * because each visits every slot.
 */
const NAMESPACE_SCANS_MAX = 8

/** Yields each selected key once. `cache` must use `storedCodec`. */
export async function* scanSelected(
  cache: ScannedCache,
  prefixStrings: readonly string[],
  call: CallOptions,
): AsyncGenerator<InspectedEntry> {
  const prefixes = disjoint(prefixStrings.map((text) => Buffer.from(text)))
  for (const prefix of prefixes) yield* cache.scan(prefix, { ...call, ...IN_ALL_STORES })
  if (prefixes.some((prefix) => splitKey(prefix).name.length === 0)) return
  yield* companionsOf(cache, prefixes, call, ALL_SLOTS)
  // A prefix that names no database applies in all of them.
  const names = prefixes.filter((prefix) => splitKey(prefix).head.length === 0)
  if (names.length === 0) return
  const slots = await slotsOfDatabases(cache, call)
  for (const head of DATABASE_PREFIXES) {
    if ((await probe(cache, head, call, slots)) === 'empty') continue
    const stored = names.map((name) => Buffer.concat([head, name]))
    for (const prefix of stored) yield* scanCompanions(cache, prefix, call, slots)
    yield* companionsOf(cache, stored, call, slots)
  }
}

/** Yields the companion keys that lie outside the prefixes, in the store of each prefix. */
async function* companionsOf(
  cache: ScannedCache,
  prefixes: readonly Uint8Array[],
  call: CallOptions,
  slots: SlotRanges,
): AsyncGenerator<InspectedEntry> {
  const prefixStrings = prefixes.map((prefix) => Buffer.from(prefix).toString())
  const select = selectionOf({ prefix: prefixStrings })
  const isNew = ({ key }: InspectedEntry): boolean =>
    select({ key }) === null && !prefixes.some((prefix) => startsWith(key, prefix))
  const generations = await generationsOf(cache, prefixStrings, call)
  yield* generations.filter(isNew)
  const ended = prefixes
    .map(splitKey)
    .map(({ head, name }) => Buffer.concat([head, ENDED_SESSION_PREFIX, name]))
  for (const prefix of [...ended, ...(await apartPrefixesOf(cache, generations, call))])
    for await (const entry of scanCompanions(cache, prefix, call, slots)) if (isNew(entry)) yield entry
}

/** Resolves with false only if the prefixes certainly select no key. A token may lack the right to read. */
export async function mayHaveKeys(
  cache: ScannedCache,
  prefixStrings: readonly string[],
  call: CallOptions,
): Promise<boolean> {
  try {
    for await (const _ of scanSelected(cache, prefixStrings, call)) return true
    return false
  } catch (error) {
    if (!(error instanceof QuorateError) || error.code === 'ABORTED') throw error
    return true
  }
}

/**
 * Returns the slots that may have keys of the Redis databases 1 to 31. Most clusters use only the databases 16 to 31, and then need no
 * visit of all slots for each of the other 15. A key of those 15 can hash to any slot, so the result applies to all databases alike.
 */
async function slotsOfDatabases(cache: ScannedCache, call: CallOptions): Promise<SlotRanges> {
  if ((await probe(cache, ANY_DATABASE, call, OTHER_SLOTS)) !== 'empty') return ALL_SLOTS
  const found = await Promise.all(PINNED_SLOTS.map((slot) => probe(cache, ANY_DATABASE, call, [slot])))
  return PINNED_SLOTS.filter((_, at) => found[at] !== 'empty')
}

/**
 * Looks for one key with the prefix. A key scan lists every key that a scan would return, including the locks that counts omit. If no key
 * matches, it is much faster than a scan, because a shard can search the keys in its memory instead of reading all its slots from disk.
 */
async function probe(
  cache: ScannedCache,
  prefix: Uint8Array,
  call: CallOptions,
  slots = ALL_SLOTS,
): Promise<'found' | 'empty' | 'refused'> {
  try {
    // Every client that `connect` returns has the low-level methods, although its public type hides them.
    for await (const { keys } of (cache as ScannedCache & RawClient).scanKeys(
      { prefix, slots },
      PROBE_KEYS,
      call,
    ))
      if (keys.length > 0) return 'found'
    return 'empty'
  } catch (error) {
    ignoreRefusal(error)
    return 'refused'
  }
}

/** Returns the prefixes to scan for Keyv's `/apart/` entries in the namespaces of the given generation keys. */
async function apartPrefixesOf(
  cache: ScannedCache,
  generations: readonly InspectedEntry[],
  call: CallOptions,
): Promise<Uint8Array[]> {
  const byAdapter = new Map<string, Uint8Array[]>()
  for (const { key } of generations) {
    const keyv = keyvCompanionOf(key)
    if (keyv === null) continue
    const prefixes = byAdapter.get(keyv.prefix) ?? []
    prefixes.push(Buffer.from(apartPrefixOf(keyv)))
    byAdapter.set(keyv.prefix, prefixes)
  }
  const chosen: Uint8Array[][] = []
  for (const [adapter, prefixes] of byAdapter) {
    const all = Buffer.from(`${adapter}/apart/`)
    const found = prefixes.length > NAMESPACE_SCANS_MAX ? await probe(cache, all, call) : null
    if (found !== 'empty') chosen.push(found === 'found' ? [all] : prefixes)
  }
  return chosen.flat()
}

/**
 * Finds the generation keys of all Keyv namespaces that overlap the prefixes. Every colon in a prefix is tried as the end of the adapter's
 * own prefix.
 */
async function generationsOf(
  cache: ScannedCache,
  prefixStrings: readonly string[],
  call: CallOptions,
): Promise<InspectedEntry[]> {
  const found = new KeyMap<string, InspectedEntry>()
  for (const [prefix, rest] of prefixStrings.flatMap(splitsOf)) {
    const longer = Buffer.from(generationKeyOf({ prefix, namespace: rest }))
    for await (const entry of scanCompanions(cache, longer, call))
      found.set(Buffer.from(entry.key).toString(), entry)
    for (const namespace of ['', ...splitsOf(rest).map(([head]) => head)]) {
      const name = generationKeyOf({ prefix, namespace })
      const key = Buffer.from(name)
      if (found.has(name) || exceedsKeyLimit(key)) continue
      const entry = await cache.getEntry(name, call).catch(ignoreRefusal)
      if (entry !== undefined) found.set(name, { ...entry, key, expiresAt: entry.expiresAt })
    }
  }
  return [...found.values()]
}

async function* scanCompanions(
  cache: ScannedCache,
  prefix: Uint8Array,
  call: CallOptions,
  slots = ALL_SLOTS,
): AsyncGenerator<InspectedEntry> {
  if (exceedsKeyLimit(prefix) || (await probe(cache, prefix, call, slots)) === 'empty') return
  let hasStarted = false
  try {
    for (const { first, last } of slots)
      for await (const entry of cache.scan(prefix, { ...call, slots: [first, last] })) {
        hasStarted = true
        yield entry
      }
  } catch (error) {
    if (hasStarted) throw error
    ignoreRefusal(error)
  }
}

/** Ignores NOT_ALLOWED, because a token that covers only part of a Keyv namespace cannot read the generation key. */
function ignoreRefusal(error: unknown): undefined {
  if (!(error instanceof QuorateError) || error.code !== 'NOT_ALLOWED') throw error
}

/** Drops prefixes that are covered by another prefix, so that no key is returned twice. */
const disjoint = (prefixes: readonly Uint8Array[]): Uint8Array[] =>
  prefixes.filter(
    (prefix, at) =>
      !prefixes.some(
        (other, otherAt) => startsWith(prefix, other) && (other.length < prefix.length || otherAt < at),
      ),
  )
