// Reads keys together with the versions that conditional writes compare against. A key that `getOrSet` is loading is a miss for reads, but
// still has a version.
import { type Entry, recountRead } from '@quorate/client'
import { CommandError, REPLY_BYTES_MAX, valuesTooLarge } from '@quorate/redis-commands'
import { limits, type Position, type Result, type Value, mapKeyOf, withoutWindow } from '@quorate/protocol'
import type { Context } from '../context.ts'
import { nextTurn } from '../state/port-runtime.ts'
import type { Store } from '../state/store.ts'
import { startInSteps } from './batches.ts'

export interface KeyRead {
  readonly entry: Pick<Entry, 'value' | 'ttl'> | undefined
  /** The undecoded value, also of a placeholder. It has its stale window only after its time to live. */
  readonly stored?: Value | undefined
  /** 0 if the key has no entry, not even a placeholder. */
  readonly version: number
  /** The expiry time on the log clock, in ms; 0 if the entry never expires. */
  readonly expiresAt: number
  /** Size of the stored value. */
  readonly bytes: number
  /** The shard's version counter and log clock at the time of the read. Null if the read did not reach a shard. */
  readonly seenAt: Position | null
}

/** Indexed by `nameOf`. */
export type KeyReads = ReadonlyMap<string, KeyRead>

export function readKey(store: Pick<Store, 'getEntry'>, key: Buffer): Promise<KeyRead> {
  let found: Extract<Result, { type: 'entry' }> | undefined
  let seenAt: Position | null = null
  const reading = store.getEntry(key, {
    observer: ({ result, position }) => {
      found = result?.type === 'entry' ? result : undefined
      seenAt = position
    },
  })
  // Spreading objects here would cost more than the rest of the read.
  return reading.then((entry) => ({
    entry,
    stored: found && (withoutWindow(found, seenAt?.t ?? 0) ?? found).value,
    version: entry?.version ?? found?.version ?? 0,
    expiresAt: found?.expiresAt ?? 0,
    bytes: found?.value.type === 'bytes' ? found.value.bytes.length : 0,
    seenAt,
  }))
}

/** Like `readKey`, for a read that the client has not asked for, and that the hit rate leaves out. */
export async function readUncounted(store: Pick<Store, 'getEntry'>, key: Buffer): Promise<KeyRead> {
  const read = await readKey(store, key)
  takeBack(store, read)
  return read
}

/** Takes a read out of the hit rate. A placeholder has a version but no entry, and has not counted. */
function takeBack(store: object, { entry, version }: KeyRead): void {
  if (entry !== undefined) recountRead(store, 'hit', 'nothing')
  else if (version === 0) recountRead(store, 'miss', 'nothing')
}

export interface KeyReadOptions {
  /** The reads of a previous, failed attempt. They reveal which keys other clients keep changing. */
  readonly earlier?: KeyReads | undefined
}

/** The maximum number of reads in flight. The Quorate client refuses more than 100,000, and is shared with other connections. */
const CONCURRENT_READS_MAX = 10_000
/** Up to this many keys fit into one short turn. */
const UNPACED_READS_MAX = 3_000

/**
 * One request for each turn keeps the turns of port and leader short (rule 20), but lets writes come between the requests. After a failed
 * attempt, the requests leave together, because keys that others write steadily would otherwise never show one moment.
 */
const isPaced = (keys: readonly Buffer[], before: KeyReads | undefined): boolean =>
  before === undefined && keys.length > UNPACED_READS_MAX

/**
 * Reads distinct keys of one slot, and tries to get a point-in-time snapshot. Use `isConsistentSnapshot` to check whether it succeeded. A
 * shard answers each request atomically, but one request holds only 1,000 keys and 4 MiB of values.
 * @throws CommandError
 */
export async function readSnapshot(
  { cache, runtime }: Pick<Context, 'cache' | 'runtime'>,
  keys: readonly Buffer[],
  { earlier: before }: KeyReadOptions = {},
): Promise<KeyReads> {
  const reads = new Map<string, KeyRead>()
  let bytes = 0
  const readOne = async (key: Buffer): Promise<void> => {
    const seen = await readKey(cache, key)
    const name = nameOf(key)
    // Only the first read of a key counts in the hit rate.
    if (before !== undefined || reads.has(name)) takeBack(cache, seen)
    bytes += seen.bytes - (reads.get(name)?.bytes ?? 0)
    if (bytes > REPLY_BYTES_MAX) throw new CommandError(valuesTooLarge)
    reads.set(name, seen)
  }
  const perTurn = isPaced(keys, before) ? limits.sectionCommands : CONCURRENT_READS_MAX
  const readAll = async (some: readonly Buffer[]): Promise<void> => {
    if (some.length <= perTurn) await Promise.all(some.map(readOne))
    else
      for (let at = 0; at < some.length; at += CONCURRENT_READS_MAX)
        await startInSteps(
          some.slice(at, at + CONCURRENT_READS_MAX),
          perTurn,
          () => nextTurn(runtime.timers),
          readOne,
        )
  }
  await readAll(keys)
  if (isConsistentSnapshot([...reads.values()])) return reads
  // For a consistent snapshot, missing keys and frequently changing keys must be read together in one request. Stable keys can be read
  // afterwards, because their versions prove that they have not changed since that request.
  const [changing, missing, stable]: [Buffer[], Buffer[], Buffer[]] = [[], [], []]
  for (const key of keys) {
    const version = reads.get(nameOf(key))?.version
    if (version !== (before?.get(nameOf(key))?.version ?? version)) changing.push(key)
    else if (version === 0) missing.push(key)
    else stable.push(key)
  }
  // Let the pending reads of other connections flush first, so that they do not take up space in this request.
  await nextTurn(runtime.timers)
  await readAll([...changing, ...missing])
  await readAll(stable)
  return reads
}

export const nameOf: (key: Buffer) => string = mapKeyOf

/**
 * Returns true if these reads, all in one slot, were valid at a single point in time.
 *
 * - An existing entry was valid from the write that set its version until the read.
 * - A missing key is known to be missing only at the instant of its read, because it may have existed just before or after. Several missing
 *   keys are therefore consistent only if the shard changed nothing between their reads.
 */
export function isConsistentSnapshot(reads: readonly KeyRead[]): boolean {
  if (reads.length === 0) return true
  const missing = reads.filter(({ version }) => version === 0)
  const at = (missing.length > 0 ? missing.reduce(later) : reads.reduce(earlier)).seenAt
  return at !== null && reads.every((one) => wasValidAt(one, at))
}

const later = (one: KeyRead, other: KeyRead): KeyRead =>
  (other.seenAt?.t ?? 0) > (one.seenAt?.t ?? 0) ? other : one
const earlier = (one: KeyRead, other: KeyRead): KeyRead =>
  (other.seenAt?.version ?? 0) < (one.seenAt?.version ?? 0) ? other : one

function wasValidAt({ version, expiresAt, seenAt }: KeyRead, at: Position): boolean {
  if (seenAt?.epoch !== at.epoch) return false
  if (version === 0) return seenAt.version === at.version && seenAt.t <= at.t
  return version <= at.version && at.version <= seenAt.version && (expiresAt === 0 || at.t < expiresAt)
}
