// Restores a backup in three steps: validate the whole file, raise the version counters of all shards, then write the entries.
import type { CallOptions } from '@quorate/inspection'
import {
  type CopiedEntry,
  type CopyAnswer,
  decodeValue,
  type ErrorCode,
  type GroupId,
  isCollectionKey,
  limits,
  META_GROUP,
  pinnedDatabaseOf,
  QuorateError,
  withShiftedDeadlines,
} from '@quorate/protocol'
import type { CliCache } from '../context.ts'
import { FAILED_MAX, writeEntries } from './bulk-writer.ts'
import { hasTags } from './foreign-tags.ts'
import { type BackupHeader, type BackupPart, type BackupTotals, EMPTY_TOTALS, sizeOf } from './format.ts'
import { chargeOf, type EntryRateLimiter } from './rate-limiter.ts'
import { RedisContent, type RestoreTarget } from './restore-target.ts'
import { countWithoutPages, pageBytesOf } from './saved-collections.ts'
import { type SavedEntry, SavedGenerations } from './saved-generations.ts'
import { isSavedLock, type SkipReason, type Selection } from './selection.ts'
import { type ClusterRpc, RETRY_DELAY_MS, ShardRequests } from './cluster-rpc.ts'
import type { Source } from './source.ts'

/** The result of validating a whole backup file. */
export interface CheckedBackup {
  readonly header: BackupHeader
  /** Unlike the totals in the file, these count a collection as one entry. */
  readonly totals: BackupTotals
  /** The totals of the entries selected for restore, including any that have expired since the backup. */
  readonly wanted: BackupTotals
  /** An estimate of the bytes that the rate limiter will charge for the selected entries that have not expired. */
  readonly chargedBytes: number
  /** For each shard copy in file order, whether it is complete. Incomplete copies are ignored. */
  readonly parts: readonly boolean[]
  /**
   * How far the version counters ran ahead of the clock: the maximum of `lastVersion - 1000 * clock` over all shards, with the log clock in
   * ms.
   */
  readonly ahead: number
  /** The highest log clock of any shard, in ms. */
  readonly clock: number
  readonly generations: SavedGenerations
  readonly content: RedisContent
}

export interface RestoreCounts {
  /** Entries read from the file. */
  entries: number
  written: number
  /** Keys that already existed and were kept. */
  present: number
  expired: number
  /** Skipped Keyv entries: their namespace was cleared before the backup, or the file lacks the namespace's generation key. */
  cleared: number
  /** Skipped entries by reason. The reason `keys` means excluded by `--prefix` or `--except`, and `tagged` means tagged in another cluster. */
  readonly leftOut: Record<SkipReason | 'loads' | 'tagged', number>
  /** Keys whose database from 16 to 31 is `occupied`, and collections that are `tooLarge` for their shard or `incomplete` in the file. */
  readonly unrestorable: Record<'occupied' | 'tooLarge' | 'incomplete', number>
  /** Refused entries by error code. */
  readonly refused: Partial<Record<ErrorCode, number>>
}

export const emptyRestoreCounts = (): RestoreCounts => ({
  entries: 0,
  written: 0,
  present: 0,
  expired: 0,
  cleared: 0,
  leftOut: { keys: 0, sessions: 0, locks: 0, loads: 0, tagged: 0 },
  unrestorable: { occupied: 0, tooLarge: 0, incomplete: 0 },
  refused: {},
})

/** Must match the constant in packages/node/src/shard/version-bumps.ts. */
const VERSIONS_PER_MS = 1_000

/**
 * Reads and validates the whole file.
 * @throws BackupFileError
 */
export async function checkBackup(source: Source, select: Selection): Promise<CheckedBackup> {
  const parts: boolean[] = []
  let header: BackupHeader | null = null
  let [totals, wanted, partTotals] = [EMPTY_TOTALS, EMPTY_TOTALS, EMPTY_TOTALS]
  let [ahead, clock] = [0, 0]
  let [count, partCount] = [0, 0]
  let [chargedBytes, partCharged] = [0, 0]
  const now = Date.now()
  let part: BackupPart | null = null
  // The slots of an abandoned shard copy appear again later in the file, so generations recorded from that copy get overwritten.
  const generations = new SavedGenerations()
  const content = new RedisContent()
  let partContent = new RedisContent()
  for await (const item of source.items()) {
    if (item.type === 'header') header = item.header
    else if (item.type === 'part') {
      part = item.part
      partTotals = EMPTY_TOTALS
      partCount = 0
      partCharged = 0
      partContent = new RedisContent()
      parts.push(false)
    } else if (item.type === 'entries') {
      partCount += countWithoutPages(item.entries)
      let { entries, bytes } = partTotals
      for (const entry of item.entries) {
        if (isCollectionKey(entry.key) || select(entry) !== null) continue
        partContent.add(entry)
        generations.add(toSavedEntry(entry))
        entries += 1
        const size = sizeOf(entry) + pageBytesOf(entry)
        bytes += size
        if (entry.expiresAt === 0 || entry.expiresAt > now) partCharged += chargeOf(size)
      }
      partTotals = { entries, bytes }
    } else if (item.type === 'partEnd' && part !== null) {
      parts[parts.length - 1] = true
      count += partCount
      chargedBytes += partCharged
      content.addPart(partContent)
      wanted = { entries: wanted.entries + partTotals.entries, bytes: wanted.bytes + partTotals.bytes }
      ahead = Math.max(ahead, part.lastVersion - part.clock * VERSIONS_PER_MS)
      clock = Math.max(clock, part.clock)
    } else if (item.type === 'end') totals = { entries: count, bytes: item.totals.bytes }
  }
  if (header === null) throw new Error('a complete backup must have a header')
  return { header, totals, wanted, chargedBytes, parts, ahead, clock, generations, content }
}

function toSavedEntry({ key, value: tagged, version, expiresAt }: CopiedEntry): SavedEntry {
  const value = decodeValue(tagged)
  return { key, stored: value.type === 'integer' ? value.integer : value.bytes, version, expiresAt }
}

/**
 * Raises every shard's version counter above all versions in the backup and all versions that the original cluster has issued since, so
 * that no old lock token becomes valid again. Returns a function that estimates the cluster's current log clock.
 */
export async function raiseVersions(
  cluster: ClusterRpc,
  { ahead, clock }: Pick<CheckedBackup, 'ahead' | 'clock'>,
  timeoutMs: number,
): Promise<() => number> {
  const requests = new ShardRequests(cluster)
  const lowest = Math.min(clock * VERSIONS_PER_MS + ahead, limits.moveMax)
  const raised = new Set<GroupId>([META_GROUP])
  // Use the slowest shard clock, so that clock skew makes restored entries expire late rather than early.
  let minOffset = Number.POSITIVE_INFINITY
  let raisedAt = cluster.now()
  for (;;) {
    // Re-read the map in each round, because shards may be opened or closed in the meantime.
    const left = cluster.map().groups.filter(({ group }) => !raised.has(group))
    const [first] = left
    if (first === undefined) return () => Math.floor(minOffset + cluster.now())
    const before = raised.size
    for (const { group } of left) {
      const answer = await raise(requests, group, { ahead, lowest })
      if (answer === null) continue
      minOffset = Math.min(minOffset, answer.clock - cluster.now())
      raisedAt = cluster.now()
      raised.add(group)
    }
    // Retry at once after progress. Most shards need a second request, because the first one only reveals their leader.
    if (raised.size > before) continue
    if (cluster.now() - raisedAt >= timeoutMs)
      throw requests.failure(
        `nothing was restored because the key versions of shard ${first.group} could not be raised`,
      )
    await cluster.sleep(RETRY_DELAY_MS)
  }
}

type Raised = Extract<CopyAnswer, { type: 'raised' }>

/**
 * Raises one shard's version counter. Returns null if the shard is currently unable to do so. The request goes directly to the leader: the
 * log's command raises the counter by an amount, which only the leader can compute, and a forwarded operation could run twice.
 */
async function raise(
  requests: ShardRequests,
  group: GroupId,
  { ahead, lowest }: { readonly ahead: number; readonly lowest: number },
): Promise<Raised | null> {
  const requestRaise = async (by: number): Promise<Raised | null> => {
    const answer = await requests.send({ group, request: { type: 'raise', group, ahead: by } })
    return answer.type === 'raised' ? answer : null
  }
  const answer = await requestRaise(ahead)
  // If this cluster's clock lags the original cluster's clock, a second raise is needed to reach `lowest`.
  return answer === null || answer.lastVersion >= lowest
    ? answer
    : requestRaise(lowest - answer.clock * VERSIONS_PER_MS)
}

export interface RestoreDeps {
  readonly cache: CliCache
  readonly call: CallOptions
  readonly source: Source
  readonly checked: CheckedBackup
  readonly select: Selection
  readonly target: RestoreTarget
  readonly replaces: boolean
  /** True if the backup was made of another cluster, whose tags mean nothing here. */
  readonly isForeign: boolean
  /** Returns the cluster's current log clock in ms. */
  readonly clock: () => number
  /** How far `clock` is ahead of the wall clock, on which the saved deadlines are. Default: 0. */
  readonly clockLeadMs?: number
  /** The same for the log clock of a key's shard, on which the deadlines of fields are stored. Default: 0. */
  readonly clockLeadOf?: (key: Uint8Array) => number
  readonly rateLimiter: EntryRateLimiter
  readonly sleep: (ms: number) => Promise<void>
}

export function isInOccupiedDatabase({ target }: RestoreDeps, { key }: CopiedEntry): boolean {
  const database = pinnedDatabaseOf(key)
  return database !== undefined && target.occupied.has(database)
}

/**
 * Writes all but the collections that have pages, and updates `counts` as it progresses. On failure, the entries already written are kept,
 * and the restore can safely be repeated.
 */
export function restoreEntries(work: RestoreDeps, counts: RestoreCounts): Promise<void> {
  const { cache, call, rateLimiter, checked, replaces, clock, clockLeadMs = 0 } = work
  return writeEntries(
    {
      cache,
      call,
      rateLimiter,
      counts,
      generations: checked.generations,
      replace: replaces,
      attemptsMax: 2,
      sizeOf: ({ copied }) => sizeOf(copied),
      optionsOf: ({ copied }) => ({
        ttl:
          copied.expiresAt === 0
            ? undefined
            : Math.min(copied.expiresAt + clockLeadMs - clock(), limits.ttlMs),
        evict: !copied.pinned,
        entryClass: copied.entryClass,
        // A saved lock must not overwrite a lock that is currently held, because the holder may still be working.
        keepExisting: isSavedLock(copied),
      }),
      onFailure: (_, error) => recordRefusal(counts, error),
    },
    selectedEntries(work, counts),
  )
}

/** Yields the entries to write, and counts the entries that are left out. */
async function* selectedEntries(
  work: RestoreDeps,
  counts: RestoreCounts,
): AsyncGenerator<SavedEntry & { readonly copied: CopiedEntry }> {
  let part = -1
  for await (const item of work.source.items()) {
    if (item.type === 'part') part += 1
    if (item.type !== 'entries' || work.checked.parts[part] !== true) continue
    for (const entry of item.entries) {
      if (isCollectionKey(entry.key)) continue
      counts.entries += 1
      const skipReason = work.select(entry)
      if (skipReason !== null) counts.leftOut[skipReason] += 1
      else if (work.isForeign && hasTags(entry.value.subarray(1))) counts.leftOut.tagged += 1
      else if (isInOccupiedDatabase(work, entry)) counts.unrestorable.occupied += 1
      else if (pageBytesOf(entry) === 0) {
        // Copy the entry, because with views each write in flight could keep another chunk of the file in memory.
        const value = Buffer.from(withShiftedDeadlines(work.clockLeadOf?.(entry.key) ?? 0, entry.value, 1))
        const copied = { ...entry, key: Buffer.from(entry.key), value }
        yield Object.assign(toSavedEntry(copied), { copied })
      }
    }
  }
}

/** @throws QuorateError after Ctrl-C, and once `FAILED_MAX` writes have failed for reasons other than an invalid value. */
export function recordRefusal(counts: RestoreCounts, error: QuorateError): void {
  if (error.code === 'ABORTED') throw error
  // The client rejects values that look like the placeholder for a key being loaded. Skip the entry, because no caller is waiting for that
  // load any more.
  if (error.code === 'VALUE_INVALID') {
    counts.leftOut.loads += 1
    return
  }
  counts.refused[error.code] = (counts.refused[error.code] ?? 0) + 1
  const failed = Object.values(counts.refused).reduce((sum, count) => sum + count, 0)
  if (failed < FAILED_MAX) return
  const message = `${failed} entries were refused; last error: ${error.message}`
  const hint =
    'the entries restored so far are kept; run the same command again when the cluster accepts writes'
  throw new QuorateError(error.code, error.outcome, message, { hint })
}
