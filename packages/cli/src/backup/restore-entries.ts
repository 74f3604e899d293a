// Brings a backup back: all of it is checked, then versions rise everywhere, and only then entries are written.
import {
  type CopiedEntry,
  type CopyAnswer,
  decodeValue,
  type ErrorCode,
  type GroupId,
  limits,
  META_GROUP,
  QuorateError,
} from '@quorate/protocol'
import type { Cache, CallOptions } from '../context.ts'
import { type BackupHeader, type BackupPart, type BackupTotals, EMPTY_TOTALS, sizeOf } from './format.ts'
import { type KeyvOutcome, KeyvWriter } from './keyv-writer.ts'
import type { EntryRateLimiter } from './rate-limiter.ts'
import { type SavedEntry, SavedGenerations } from './saved-generations.ts'
import { isSavedLock, type SkipReason, type Selection } from './selection.ts'
import { type ClusterRpc, RETRY_DELAY_MS, ShardLeaders } from './shard-leaders.ts'
import type { Source } from './source.ts'

/** What the whole file says. */
export interface CheckedBackup {
  readonly header: BackupHeader
  readonly totals: BackupTotals
  /** What a restore would write of it, but for what has expired since. */
  readonly wanted: BackupTotals
  /** By place: whether the part is whole. The others count for nothing. */
  readonly parts: readonly boolean[]
  /** By how much versions were above 1,000 for each ms of the log clock, at most. */
  readonly ahead: number
  /** The newest log clock of a shard, ms. */
  readonly clock: number
  readonly generations: SavedGenerations
}

export interface RestoreCounts {
  /** Entries read from the file. */
  entries: number
  written: number
  /** Keys that already existed and were kept. */
  present: number
  expired: number
  /** Entries of Keyv that were cleared before the backup, or whose generation the file lacks. */
  cleared: number
  /** Skipped entries; `keys` are those that `--prefix` and `--except` exclude. */
  readonly leftOut: Record<SkipReason | 'loads', number>
  /** Refused entries by error code. */
  readonly refused: Partial<Record<ErrorCode, number>>
}

export const emptyRestoreCounts = (): RestoreCounts => ({
  entries: 0,
  written: 0,
  present: 0,
  expired: 0,
  cleared: 0,
  leftOut: { keys: 0, sessions: 0, locks: 0, loads: 0 },
  refused: {},
})

/** As in packages/node/src/shard/version-bumps.ts. */
const VERSIONS_PER_MS = 1_000
/** Writes that are under way at a time. */
const WRITES_MAX = 256
/** How often a write is tried, each time until its deadline. */
const ATTEMPTS_MAX = 2
/** After so many writes that no try could carry out something is wrong with the cluster, and not with them. */
const FAILED_MAX = 100

/** Reads the whole file. @throws BackupFileError */
export async function checkBackup(source: Source, select: Selection): Promise<CheckedBackup> {
  const parts: boolean[] = []
  let header: BackupHeader | null = null
  let [totals, wanted, partTotals] = [EMPTY_TOTALS, EMPTY_TOTALS, EMPTY_TOTALS]
  let [ahead, clock] = [0, 0]
  let part: BackupPart | null = null
  // The slots of an abandoned part come again later in the file, and their generations then replace the abandoned ones.
  const generations = new SavedGenerations()
  for await (const item of source.items()) {
    if (item.type === 'header') header = item.header
    else if (item.type === 'part') {
      part = item.part
      partTotals = EMPTY_TOTALS
      parts.push(false)
    } else if (item.type === 'entries') {
      let { entries, bytes } = partTotals
      for (const entry of item.entries) {
        if (select(entry) !== null) continue
        generations.add(toSavedEntry(entry))
        entries += 1
        bytes += sizeOf(entry)
      }
      partTotals = { entries, bytes }
    } else if (item.type === 'partEnd' && part !== null) {
      parts[parts.length - 1] = true
      wanted = { entries: wanted.entries + partTotals.entries, bytes: wanted.bytes + partTotals.bytes }
      ahead = Math.max(ahead, part.lastVersion - part.clock * VERSIONS_PER_MS)
      clock = Math.max(clock, part.clock)
    } else if (item.type === 'end') ({ totals } = item)
  }
  if (header === null) throw new Error('a complete backup must have a header')
  return { header, totals, wanted, parts, ahead, clock, generations }
}

function toSavedEntry({ key, value: tagged, version, expiresAt }: CopiedEntry): SavedEntry {
  const value = decodeValue(tagged)
  return { key, stored: value.type === 'integer' ? value.integer : value.bytes, version, expiresAt }
}

/**
 * Lets the versions of all shards begin above those of the backup, and of whatever its cluster has given since: no lock token of before is
 * valid again. Returns the log clock, as a function of now.
 */
export async function raiseVersions(
  cluster: ClusterRpc,
  { ahead, clock }: Pick<CheckedBackup, 'ahead' | 'clock'>,
  timeoutMs: number,
): Promise<() => number> {
  const leaders = new ShardLeaders(cluster)
  const lowest = Math.min(clock * VERSIONS_PER_MS + ahead, limits.moveMax)
  const raised = new Set<GroupId>([META_GROUP])
  // Entries should live too long by the difference of two clocks, and not too short.
  let minOffset = Number.POSITIVE_INFINITY
  let raisedAt = cluster.now()
  for (;;) {
    // Shards may be opened and closed meanwhile.
    const left = cluster.map().groups.filter(({ group }) => !raised.has(group))
    const [first] = left
    if (first === undefined) return () => Math.floor(minOffset + cluster.now())
    const before = raised.size
    for (const { group } of left) {
      const answer = await raise(leaders, group, { ahead, lowest })
      if (answer === null) continue
      minOffset = Math.min(minOffset, answer.clock - cluster.now())
      raisedAt = cluster.now()
      raised.add(group)
    }
    // Most shards are asked a second time, as their hosts have said by then who leads them.
    if (raised.size > before) continue
    if (cluster.now() - raisedAt >= timeoutMs)
      throw leaders.failure(
        `nothing was restored because the key versions of shard ${first.group} could not be raised`,
      )
    await cluster.sleep(RETRY_DELAY_MS)
  }
}

type Raised = Extract<CopyAnswer, { type: 'raised' }>

/** Returns null if the shard could not do it now. */
async function raise(
  leaders: ShardLeaders,
  group: GroupId,
  { ahead, lowest }: { readonly ahead: number; readonly lowest: number },
): Promise<Raised | null> {
  const requestRaise = async (by: number): Promise<Raised | null> => {
    const address = leaders.addressOf(group)
    const answer =
      address === null ? null : await leaders.request(group, address, { type: 'raise', group, ahead: by })
    return answer?.type === 'raised' ? answer : null
  }
  const answer = await requestRaise(ahead)
  // The clock of this cluster may be behind that of the old one.
  return answer === null || answer.lastVersion >= lowest
    ? answer
    : requestRaise(lowest - answer.clock * VERSIONS_PER_MS)
}

export interface RestoreDeps {
  readonly cache: Cache
  readonly call: CallOptions
  readonly source: Source
  readonly checked: CheckedBackup
  readonly select: Selection
  readonly replaces: boolean
  /** The log clock of the cluster now, ms. */
  readonly clock: () => number
  readonly rateLimiter: EntryRateLimiter
  readonly sleep: (ms: number) => Promise<void>
}

/** Changes `counts` as it goes on. What was written when it rejects stays: it can be done again. */
export async function restoreEntries(work: RestoreDeps, counts: RestoreCounts): Promise<void> {
  const { source, checked, rateLimiter, sleep } = work
  const keyv = new KeyvWriter(work.cache, work.replaces)
  let part = -1
  for await (const item of source.items()) {
    if (item.type === 'part') part += 1
    if (item.type !== 'entries' || checked.parts[part] !== true) continue
    for (let at = 0; at < item.entries.length; at += WRITES_MAX) {
      const batch = item.entries.slice(at, at + WRITES_MAX)
      const wereSent = await Promise.all(batch.map((entry) => restoreEntry(work, keyv, counts, entry)))
      const waitMs = rateLimiter.consume(batch.filter((_, place) => wereSent[place]))
      if (waitMs > 0) await sleep(waitMs)
    }
  }
}

/** Resolves with true if the cluster had work with it. */
async function restoreEntry(
  work: RestoreDeps,
  keyv: KeyvWriter,
  counts: RestoreCounts,
  entry: CopiedEntry,
): Promise<boolean> {
  counts.entries += 1
  const skipReason = work.select(entry)
  if (skipReason !== null) {
    counts.leftOut[skipReason] += 1
    return false
  }
  for (let tries = 1; ; tries += 1) {
    const ttl = entry.expiresAt === 0 ? undefined : Math.min(entry.expiresAt - work.clock(), limits.ttlMs)
    if (ttl !== undefined && ttl <= 0) {
      counts.expired += 1
      return false
    }
    try {
      const outcome = await write(work, keyv, entry, ttl)
      counts[outcome] += 1
      return outcome !== 'cleared'
    } catch (error) {
      if (!(error instanceof QuorateError) || error.code === 'ABORTED') throw error
      if (!isPermanentError(error) && tries < ATTEMPTS_MAX) continue
      recordRefusal(counts, error)
      return true
    }
  }
}

async function write(
  { cache, call, checked, replaces }: RestoreDeps,
  keyv: KeyvWriter,
  entry: CopiedEntry,
  ttl: number | undefined,
): Promise<KeyvOutcome> {
  const saved = toSavedEntry(entry)
  const options = {
    ...call,
    ...(ttl === undefined ? {} : { ttl }),
    ...(entry.pinned ? { evict: false } : {}),
  }
  const role = checked.generations.roleOf(saved)
  if (role !== null) return keyv.write(saved, role, options)
  // A saved lock must not take the place of one that is held now, because its holder may still be working.
  const { applied } = await cache.set(
    saved.key,
    saved.stored,
    replaces && !isSavedLock(entry) ? options : { ...options, ifAbsent: true },
  )
  return applied ? 'written' : 'present'
}

const isPermanentError = ({ code }: QuorateError): boolean =>
  code === 'NOT_ALLOWED' || code === 'VALUE_INVALID'

/** @throws QuorateError once too many writes have failed for reasons that are not their own. */
function recordRefusal(counts: RestoreCounts, error: QuorateError): void {
  // A client takes no value that looks like the mark of a key that is being loaded. Nobody waits for that load any more.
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
