// Reads a key as conditions see it: one that somebody is loading (`getOrSet`) is a miss for reads, and an entry for conditions.
import type { Entry } from '@quorate/client'
import type { Position } from '@quorate/protocol'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { CommandError } from '../commands/arguments.ts'
import { ErrorReply, REPLY_BYTES_MAX } from '../protocol/reply.ts'
import type { Store } from './store.ts'

export interface KeyRead {
  readonly entry: Entry | undefined
  /** 0: nothing is there. */
  readonly version: number
  /** Log-clock ms at which the entry expires; 0 = never. */
  readonly expiresAt: number
  /** Size of the stored value. */
  readonly bytes: number
  /** How far the shard had counted its changes, and its time, when it answered. Null for a read that asked no shard. */
  readonly seenAt: Position | null
}

/** By the key, a character for each byte. */
export type KeyReads = ReadonlyMap<string, KeyRead>

export async function readKey(store: Pick<Store, 'getEntry'>, key: Buffer): Promise<KeyRead> {
  let seen: Omit<KeyRead, 'entry'> = { version: 0, expiresAt: 0, bytes: 0, seenAt: null }
  const entry = await store.getEntry(key, {
    observer: ({ result, position }) => {
      const { version, expiresAt } = result?.type === 'entry' ? result : { version: 0, expiresAt: 0 }
      const bytes = result?.type === 'entry' && result.value.type === 'bytes' ? result.value.bytes.length : 0
      seen = { version, expiresAt, bytes, seenAt: position }
    },
  })
  return { ...seen, entry, version: entry?.version ?? seen.version }
}

export interface KeyReadOptions {
  /** Looks from an attempt that has failed. They show which keys others keep changing. */
  readonly earlier?: KeyReads | undefined
  /** False leaves the values out of the entries, so that their size does not matter. Default true. */
  readonly withValues?: boolean
  /** Returns true if the looks need not be repeated. Default: `isConsistentSnapshot`. */
  readonly isSufficient?: (reads: readonly KeyRead[]) => boolean
}

/** Reads under way at a time. A client refuses more than 100,000, and other connections share it. */
const CONCURRENT_READS_MAX = 10_000

export const valuesTooLarge: ErrorReply = new ErrorReply(
  `ERR the values exceed ${REPLY_BYTES_MAX} bytes in total`,
)

/**
 * Looks at distinct keys of one slot, and tries to show one moment; `isConsistentSnapshot` tells whether that has succeeded. A shard answers one
 * request at one moment, but a request has room for only 1,000 keys and 4 MiB of values.
 * @throws Refused
 */
export async function readSnapshot(
  store: Pick<Store, 'getEntry'>,
  keys: readonly Buffer[],
  { earlier: before, withValues = true, isSufficient = isConsistentSnapshot }: KeyReadOptions = {},
): Promise<KeyReads> {
  const reads = new Map<string, KeyRead>()
  let bytes = 0
  const readOne = async (key: Buffer): Promise<void> => {
    const [name, seen] = [nameOf(key), await readKey(store, key)]
    if (withValues) bytes += seen.bytes - (reads.get(name)?.bytes ?? 0)
    if (bytes > REPLY_BYTES_MAX) throw new CommandError(valuesTooLarge)
    reads.set(name, withValues ? seen : { ...seen, entry: seen.entry && { ...seen.entry, value: null } })
  }
  const readAll = async (some: readonly Buffer[]): Promise<void> => {
    for (let at = 0; at < some.length; at += CONCURRENT_READS_MAX)
      await Promise.all(some.slice(at, at + CONCURRENT_READS_MAX).map(readOne))
  }
  await readAll(keys)
  if (isSufficient([...reads.values()])) return reads
  // Only missing keys and keys that keep changing need to share a request. The others show the same moment if they are read after it.
  const [changing, missing, stable]: [Buffer[], Buffer[], Buffer[]] = [[], [], []]
  for (const key of keys) {
    const version = reads.get(nameOf(key))?.version
    if (version !== (before?.get(nameOf(key))?.version ?? version)) changing.push(key)
    else if (version === 0) missing.push(key)
    else stable.push(key)
  }
  // The reads of other connections leave first. They would otherwise take up a part of that request.
  await nextTurn()
  await readAll([...changing, ...missing])
  await readAll(stable)
  return reads
}

export const nameOf = (key: Buffer): string => key.toString('latin1')

/**
 * Returns true if all these looks, at keys of one slot, show the same moment. An entry has been there since the change that gave it its
 * version, up to the look. Of a missing key only the moment of the look is known: others may have written and deleted it before and since.
 * Looks at several missing keys show one moment only if their shard has changed nothing between them.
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
