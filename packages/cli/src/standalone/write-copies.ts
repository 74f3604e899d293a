// Writes the copies of `quorate redis --copy-keys`: the stored bytes of each original, with its deadline, under the key of its new database.
import type { Change } from '@quorate/client'
import { displayKey, fetchSmallestClockLead } from '@quorate/inspection'
import {
  type CopiedEntry,
  decodeValue,
  ENTRY_CLASS,
  limits,
  type PinnedDatabase,
  pinnedDatabaseOf,
} from '@quorate/protocol'
import { sizeOf } from '../backup/format.ts'
import { EntryRateLimiter } from '../backup/rate-limiter.ts'
import { type CollectionsDeps, restoreCollections } from '../backup/restore-collections.ts'
import { raiseVersions, type RestoreCounts } from '../backup/restore-entries.ts'
import { enableLongKeys } from '../backup/restore-target.ts'
import { pageBytesOf } from '../backup/saved-collections.ts'
import { placeholderVersionOf } from '../connection/set-if-missing.ts'
import { HintedError } from '../exit-code.ts'
import { copyOf, type DatabaseTotals, keysOf, type Originals, type ReadDeps } from './originals.ts'
import { RECEIPT_BYTES, withReceipt } from './receipts.ts'

/** A transaction is sent once it has this many copies or bytes (256 KiB). */
const BATCH_KEYS = 500
const BATCH_BYTES = 262_144

/** Returns an upper bound of the space that the copies and their receipts take in their database. */
export const spaceFor = ({ keys, paged, bytes }: DatabaseTotals): number =>
  bytes + RECEIPT_BYTES * (paged + Math.ceil(keys / BATCH_KEYS + bytes / BATCH_BYTES))

/**
 * Updates `counts` as it progresses, and overwrites no key. Only a copy that `hasReceipts` can be repeated.
 * @throws unless every original that has not expired has its copy.
 */
export async function writeCopies(
  { cache, call, cluster, timeoutMs }: ReadDeps,
  originals: Originals,
  hasReceipts: boolean,
  counts: RestoreCounts,
): Promise<void> {
  const work: CollectionsDeps = {
    ...originals,
    cache: {
      set: (...args) => cache.set(...args),
      transact: (changes, options) => cache.transact(hasReceipts ? withReceipt(changes) : changes, options),
    },
    call,
    clockLeadMs: await fetchSmallestClockLead(cache, call),
    clock: await raiseVersions(cluster, originals.checked, timeoutMs),
    target: { occupied: new Set(), hasRoomFor: () => true },
    replaces: false,
    rateLimiter: new EntryRateLimiter(0, cluster.now),
    sleep: cluster.sleep,
    renamed: copyOf,
  }
  if (originals.hasLongKeys) await enableLongKeys(cache, call)
  for await (const batch of batchesOf(originals)) await writeBatch(work, batch, counts)
  await restoreCollections(work, counts)
  const missing =
    [...originals.totals.values()].reduce((sum, { keys }) => sum + keys, 0) - counts.written - counts.expired
  if (missing > 0) {
    const causes = [...Object.keys(counts.refused), ...(counts.present > 0 ? ['the key exists'] : [])]
    throw new HintedError(`${missing} of the collections and large values were refused: ${causes.join(', ')}`)
  }
}

/** Yields the copies that have no pages. Each batch belongs to one database, and so to one slot. */
async function* batchesOf(originals: Originals): AsyncGenerator<CopiedEntry[]> {
  const batches = new Map<PinnedDatabase | undefined, { readonly copies: CopiedEntry[]; bytes: number }>()
  for await (const entries of keysOf(originals))
    for (const entry of entries.filter((one) => pageBytesOf(one) === 0 && originals.select(one) === null)) {
      // A view of the value would keep a whole chunk of the file in memory.
      const copy = copyOf({ ...entry, value: Buffer.from(entry.value) })
      const database = pinnedDatabaseOf(copy.key)
      const batch = batches.get(database) ?? { copies: [], bytes: 0 }
      batches.set(database, batch)
      batch.bytes += sizeOf(copy)
      if (batch.copies.push(copy) < BATCH_KEYS && batch.bytes < BATCH_BYTES) continue
      batches.delete(database)
      yield batch.copies
    }
  for (const { copies } of batches.values()) yield copies
}

async function writeBatch(
  work: CollectionsDeps,
  copies: readonly CopiedEntry[],
  counts: RestoreCounts,
): Promise<void> {
  const { cache, call, clock, clockLeadMs = 0 } = work
  const now = clock() - clockLeadMs
  const live = copies.filter(({ expiresAt }) => expiresAt === 0 || expiresAt > now)
  counts.expired += copies.length - live.length
  if (live.length === 0) return
  // Without versions, every key must be absent.
  const write = async (versions: readonly (number | null)[] = []): Promise<boolean> =>
    (
      await cache.transact(
        live.map((copy, at) => setOf(copy, now, versions[at] ?? 0)),
        call,
      )
    ).applied
  if (!(await write())) {
    // A Redis WATCH leaves a placeholder, which readers treat as missing.
    const versions = await Promise.all(live.map(({ key }) => placeholderVersionOf(cache, key, call)))
    if (!(await write(versions))) throw writtenMeanwhile(live[versions.indexOf(null)])
  }
  counts.written += live.length
}

function setOf(
  { key, value: encoded, expiresAt, entryClass }: CopiedEntry,
  now: number,
  version: number,
): Change {
  const value = decodeValue(encoded)
  const options = {
    ttl: expiresAt === 0 ? undefined : Math.min(expiresAt - now, limits.ttlMs),
    evict: false,
    [ENTRY_CLASS]: entryClass,
    ...(version === 0 ? { ifAbsent: true } : { ifVersion: version }),
  }
  return { op: 'set', key, value: value.type === 'integer' ? value.integer : value.bytes, ...options }
}

function writtenMeanwhile(copy: CopiedEntry | undefined): HintedError {
  const name = copy?.key.subarray(pinnedDatabaseOf(copy.key)?.prefix.length)
  const key = name === undefined ? 'a key' : `the key ${JSON.stringify(displayKey(name))}`
  return new HintedError(
    `another client has written ${key} in the new database`,
    'stop the Redis applications',
  )
}
