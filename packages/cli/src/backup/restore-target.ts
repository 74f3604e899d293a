// Checks, before a restore writes anything, whether the cluster can take the backup's collections and pinned databases
// (docs/operations/backup.md, "Collections and queues").
import {
  type CallOptions,
  featureLevelsOf,
  humanBytes,
  listDatabases,
  listNodes,
  selectedNumber,
} from '@quorate/inspection'
import {
  COLLECTION_ID_BYTES,
  type CopiedEntry,
  encodeOwnerRecord,
  encodeValue,
  REDIS_7_4_LEVEL,
  limits,
  ownerKey,
  PINNED_DATABASE_FRACTION,
  type PinnedDatabase,
  pinnedDatabaseOf,
  QuorateError,
  type ShardMap,
  slotOf,
} from '@quorate/protocol'
import type { CliCache } from '../context.ts'
import { HintedError } from '../exit-code.ts'
import { sizeOf } from './format.ts'
import { hasFieldDeadlines, needsPrograms, pageBytesOf } from './saved-collections.ts'
import type { KeySelection } from './selection.ts'

/** Space that stays free in a database, because a leader admits the rewrite of an owner record as if the record were new. */
const MARGIN_BYTES = 2_048
/** How long the garbage collector gets to show that it is still freeing a database. */
const POLL_MS = 1_000

/** Returns the size of an entry with its pages and their owner record. */
function restoredSizeOf(entry: CopiedEntry): number {
  const pageBytes = pageBytesOf(entry)
  if (pageBytes === 0) return sizeOf(entry)
  const record = encodeOwnerRecord({ key: entry.key, isDead: false, keepUntil: 0 })
  const owner = {
    ...entry,
    key: ownerKey(0, new Uint8Array(COLLECTION_ID_BYTES)),
    value: encodeValue({ type: 'bytes', bytes: record }),
  }
  return sizeOf(entry) + pageBytes + sizeOf(owner)
}

/** Summarizes the selected collections and pinned databases of a backup, or of one of its parts. */
export class RedisContent {
  hasPages = false
  hasFieldDeadlines = false
  readonly databaseBytes: Map<PinnedDatabase, number> = new Map()

  /** `entry` must not be a page or an owner record, because a head accounts for those. */
  add(entry: CopiedEntry): void {
    if (!needsPrograms(entry)) return
    this.hasPages ||= pageBytesOf(entry) > 0
    this.hasFieldDeadlines ||= hasFieldDeadlines(entry)
    const database = pinnedDatabaseOf(entry.key)
    if (database !== undefined)
      this.databaseBytes.set(database, (this.databaseBytes.get(database) ?? 0) + restoredSizeOf(entry))
  }

  /** A database is one slot, so it is in only one complete part. */
  addPart(part: RedisContent): void {
    this.hasPages ||= part.hasPages
    this.hasFieldDeadlines ||= part.hasFieldDeadlines
    for (const [database, bytes] of part.databaseBytes) this.databaseBytes.set(database, bytes)
  }
}

export interface RestoreTarget {
  /** The pinned databases that hold selected keys already. A queue's keys refer to each other, so old and new ones must not be mixed. */
  readonly occupied: ReadonlySet<PinnedDatabase>
  /** Returns false for a collection that would evict most of its shard, and could then not be changed any more. */
  readonly hasRoomFor: (head: CopiedEntry) => boolean
}

export interface TargetDeps {
  readonly cache: Pick<CliCache, 'status' | 'scan' | 'shardMap'>
  readonly call: CallOptions
  readonly select: KeySelection
  /** The cluster's size limit; 0 means no limit. */
  readonly bytesMax: number
  /** False if the cache has the policy `noeviction`. */
  readonly evicts: boolean
  readonly sleep: (ms: number) => Promise<void>
}

/** @throws if a database would not fit, or if fields would not expire. */
export async function inspectTarget(deps: TargetDeps, content: RedisContent): Promise<RestoreTarget> {
  const { cache, bytesMax, evicts } = deps
  if (content.hasFieldDeadlines) await checkFieldExpiry(deps)
  const occupied = new Set<PinnedDatabase>()
  for (const [database, bytes] of content.databaseBytes) {
    if (await hasSelectedKey(deps, database)) occupied.add(database)
    const room = roomOf(bytesMax) - bytes
    // An occupied database is checked too, or the user would learn of its size only after flushing it.
    const used = occupied.has(database) || room < 0 ? 0 : await usedBytes(deps, database, room)
    if (used <= room) continue
    const needed = Math.max(bytes + used, ...content.databaseBytes.values())
    const others = used === 0 ? '' : ` and holds ${humanBytes(used)} of other data`
    throw new HintedError(
      `database ${selectedNumber(database.number)} has ${humanBytes(bytes)} in the backup${others}, but may have only ${humanBytes(bytesMax * PINNED_DATABASE_FRACTION)} here: nothing was restored`,
      raiseLimitHint(needed),
    )
  }
  return {
    occupied,
    hasRoomFor: bytesMax === 0 || !evicts ? () => true : roomCheckOf(cache.shardMap(), bytesMax),
  }
}

async function checkFieldExpiry({ cache, call }: TargetDeps): Promise<void> {
  if (featureLevelsOf(listNodes(await cache.status(call))).current < REDIS_7_4_LEVEL)
    throw new HintedError(
      'the backup has hashes whose fields expire, which this cluster does not support yet: nothing was restored',
      'upgrade all nodes, and run: quorate finalize-upgrade',
    )
}

/** Returns the bytes that can be written into an empty database under this size limit. */
const roomOf = (bytesMax: number): number =>
  bytesMax === 0 ? Infinity : bytesMax * PINNED_DATABASE_FRACTION - MARGIN_BYTES

/** Names a size limit at which a database of this size is at most 80 % full. */
const raiseLimitHint = (bytes: number): string =>
  `a database may have half of the size limit; raise it with: quorate rebalance set --max-bytes ${Math.ceil(bytes / PINNED_DATABASE_FRACTION / 0.8 / 2 ** 20)}MiB`

/**
 * Returns the size of the keys that the restore does not select, and of pages that are not freed yet. While that exceeds `room`, it waits
 * for as long as the database shrinks, as it does just after FLUSHDB.
 */
async function usedBytes(
  { cache, call, sleep }: TargetDeps,
  { number }: PinnedDatabase,
  room: number,
): Promise<number> {
  if (room === Infinity) return 0
  for (let before = Infinity; ; await sleep(POLL_MS)) {
    const databases = listDatabases(listNodes(await cache.status(call)))
    const used = databases.find(({ database }) => database === number)?.bytes ?? 0
    if (used <= room || used >= before) return used
    before = used
  }
}

async function hasSelectedKey(
  { cache, call, select }: TargetDeps,
  { prefix, slot }: PinnedDatabase,
): Promise<boolean> {
  try {
    for await (const entry of cache.scan(prefix, { ...call, slots: [slot, slot] }))
      if (select(entry) === null) return true
    return false
  } catch (error) {
    if (!(error instanceof QuorateError) || error.code !== 'NOT_ALLOWED') throw error
    const hint =
      'a restore of the databases of the --redis port also needs the read right, to check that they are empty'
    throw new QuorateError(error.code, error.outcome, error.message, { hint })
  }
}

/** An evictable collection may take half of its shard's limit, as when a command makes it grow. */
function roomCheckOf({ slots }: ShardMap, bytesMax: number): RestoreTarget['hasRoomFor'] {
  const shares = new Map<number | undefined, number>()
  for (const group of slots) shares.set(group, (shares.get(group) ?? 0) + bytesMax / limits.slots)
  return (head) =>
    head.pinned ||
    pageBytesOf(head) <= Math.max(limits.shardBytesMin, shares.get(slots[slotOf(head.key)]) ?? 0) / 2
}
