// `/page/key` and `/page/keys`, which serve scripts and the pages of earlier releases. The key browser uses `entries.ts`.
import { uncounted } from '@quorate/client'
import type { FoundKeys, KeyPreview } from '@quorate/dashboard'
import {
  type CacheEntry,
  type CallOptions,
  displayKey,
  formatValue,
  type InspectedClient,
} from '@quorate/inspection'
import { limits } from '@quorate/protocol'

/** The scan fetches one key more than the page displays, to detect whether more keys exist. */
const KEYS_MAX = 51
/** A search scans this many slots per batch, and checks its time limit between batches. */
const SLOT_BATCH_SIZE = 4096
const SEARCH_MS = 1000
/** The maximum characters of a value shown in a list. `VALUE_MAX` (16 KiB) applies when viewing a single key. */
const PREVIEW_MAX = 100
const VALUE_MAX = 16_384

/** Searches for keys with `prefix`, starting at `slot`. An exact match is listed first, regardless of its slot. */
export async function searchKeys(
  cache: InspectedClient,
  call: CallOptions,
  { prefix, slot }: { readonly prefix: string; readonly slot: number },
): Promise<FoundKeys> {
  const end = performance.now() + SEARCH_MS
  const exact = slot === 0 && prefix !== '' ? await uncounted(cache, cache.getEntry(prefix, call)) : undefined
  const keys = exact === undefined ? [] : [keyOverview(prefix, exact, PREVIEW_MAX)]
  const bytes = new TextEncoder().encode(prefix)
  let next = slot
  while (next < limits.slots && keys.length < KEYS_MAX && (next === slot || performance.now() < end)) {
    const last = Math.min(next + SLOT_BATCH_SIZE, limits.slots) - 1
    for await (const entry of cache.scan(bytes, { ...call, limit: KEYS_MAX, slots: [next, last] })) {
      const key = displayKey(entry.key)
      if (key !== prefix && keys.length < KEYS_MAX) keys.push(keyOverview(key, entry, PREVIEW_MAX))
    }
    next = last + 1
  }
  const hasMore = keys.length === KEYS_MAX
  return {
    keys: keys.slice(0, KEYS_MAX - 1),
    hasMore,
    nextSlot: hasMore || next === limits.slots ? null : next,
  }
}

/** Resolves with null if there is no such key. */
export async function inspectKey(
  cache: InspectedClient,
  call: CallOptions,
  key: string,
): Promise<KeyPreview | null> {
  const entry = await uncounted(cache, cache.getEntry(key, call))
  return entry === undefined ? null : keyOverview(key, entry, VALUE_MAX)
}

function keyOverview(key: string, { value, version, ttl }: CacheEntry, lengthMax: number): KeyPreview {
  const text = formatValue(value)
  return {
    key,
    version,
    leftMs: ttl ?? null,
    value: text.slice(0, lengthMax),
    isCut: text.length > lengthMax,
  }
}
