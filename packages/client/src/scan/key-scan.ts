// Lists and counts keys without fetching their values, for `clear` and the Redis port (docs/internals/redis-port.md, "Whole databases").
import assert from 'node:assert/strict'
import type {
  CountPage,
  DatabaseCount,
  KeyRange,
  ListedPage,
  ScanCursor,
  ScanSection,
} from '@quorate/protocol'
import type { Topology } from '../route/topology.ts'
import type { ScanPageRequest, ScanResult } from './page-call.ts'
import { ScanProgress } from './scan-progress.ts'

/** Listing asks this many shards at a time. More would only make other clients wait behind the pages. */
const LISTED_SHARDS = 4
/** Counts are small, so they are limited only to leave space for the client's other operations. */
const COUNTED_SHARDS = 64

export interface KeyScanDeps {
  readonly topology: Topology
  readonly fetch: (request: ScanPageRequest) => Promise<FetchedKeys & { section: ScanSection }>
}

interface FetchedKeys {
  readonly result: ScanResult
  /** The shard's version counter when it read the page. */
  readonly version: number
}

export async function* scanKeys(
  range: KeyRange,
  limit: number,
  deps: KeyScanDeps,
): AsyncGenerator<ListedPage> {
  for await (const { result, version, listedUpTo } of pagesOf(
    range,
    { returns: 'keys', limit, ...(range.pattern !== undefined && { pattern: range.pattern }) },
    LISTED_SHARDS,
    deps,
  )) {
    assert(result.type === 'keys', 'the link accepted another result for a key scan')
    yield { ...result, version, listedUpTo }
  }
}

export async function countKeys(range: KeyRange, deps: KeyScanDeps): Promise<CountPage['databases']> {
  const sums = new Map<number, DatabaseCount>()
  for await (const { result } of pagesOf(range, { returns: 'counts', limit: 1 }, COUNTED_SHARDS, deps)) {
    assert(result.type === 'counts', 'the link accepted another result for a count')
    if (result.databases === null) return null
    for (const count of result.databases) sums.set(count.database, added(count, sums.get(count.database)))
  }
  return [...sums.values()].toSorted((left, right) => left.database - right.database)
}

const added = (one: DatabaseCount, other: DatabaseCount | undefined): DatabaseCount => ({
  database: one.database,
  keys: one.keys + (other?.keys ?? 0),
  expiring: one.expiring + (other?.expiring ?? 0),
  isExact: one.isExact && other?.isExact !== false,
})

/**
 * Yields the pages of all slots. The slots are divided by their shards at the start, and each part follows its slots if they move, so each
 * slot is covered exactly once. No request is in flight while the caller holds a page.
 */
async function* pagesOf(
  range: KeyRange,
  kind: Pick<ScanSection, 'returns' | 'limit' | 'pattern'>,
  concurrency: number,
  { topology, fetch }: KeyScanDeps,
): AsyncGenerator<FetchedKeys & { readonly listedUpTo: ScanCursor | null }> {
  const { prefix } = range
  const parts = ScanProgress.byShard(range, topology)
  const nextPage = async (progress: ScanProgress): Promise<FetchedKeys> => {
    const { slot, after } = progress.position ?? assert.fail('a finished part of a scan was resumed')
    const { result, version, section } = await fetch({
      prefix,
      slot,
      returns: kind.returns,
      sectionFor: (group) => ({ group, slots: progress.of(group, topology), after, prefix, ...kind }),
    })
    progress.advance(section.slots, result.next)
    if (progress.position !== null) parts.push(progress)
    return { result, version }
  }
  while (parts.length > 0) {
    const before = lowestPositionOf(parts)
    const results = await Promise.all(parts.splice(0, concurrency).map(nextPage))
    // The parts have already moved past all of these pages, but the caller has seen them only with the last one.
    for (const [at, page] of results.entries())
      yield { ...page, listedUpTo: at === results.length - 1 ? lowestPositionOf(parts) : before }
  }
}

function lowestPositionOf(parts: readonly ScanProgress[]): ScanCursor | null {
  let lowest: ScanCursor | null = null
  for (const { scannedUpTo: position } of parts)
    if (position !== null && (lowest === null || position.slot < lowest.slot)) lowest = position
  return lowest
}
