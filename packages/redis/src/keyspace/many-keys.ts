// Reads and deletes many keys, atomically within each slot. A key that is the only one in its slot needs no consistency check.
//
// DEL and UNLINK delete more than 1,000 keys of one slot in steps of 1,000, and key by key while the disks are full. If other clients
// keep creating and deleting the keys, the deletion is still atomic, but its count can be out of date. If MGET or EXISTS finds more than
// 1,000 keys of one slot missing, only the keys that exist show one moment. Each missing key was missing at some time during the command.
import assert from 'node:assert/strict'
import { type Change, type OperationOptions, QuorateError } from '@quorate/client'
import { bufferOf } from '@quorate/redis-commands'
import { type AbortOption, IS_ABORTED, limits } from '@quorate/protocol'
import type { Context } from '../context.ts'
import { forEachGroup } from './batches.ts'
import {
  isConsistentSnapshot,
  isPaced,
  type KeyRead,
  type KeyReadOptions,
  type KeyReads,
  nameOf,
  readSnapshot,
} from './key-read.ts'
import { CONFLICT, retryOnConflict } from './retry.ts'
import { keysBySlot, type PlacedKey } from './split.ts'
import { unless } from '../state/store.ts'

/** The number of keys to read or delete per batch. A batch can be larger if one slot has more keys. */
const READ_BATCH_SIZE = 256
const DELETE_BATCH_SIZE = 1_000
/** 2 MiB. */
const TRANSACTION_KEY_BYTES = 2_097_152
/** After this many conflicts, DEL deletes unconditionally, because removing the keys matters more than an exact count. */
const DELETE_CONFLICTS_MAX = 16

/**
 * Calls `found` for each key that exists, with its index in `names`.
 * @throws CommandError
 */
export async function readMany(
  context: Context,
  names: readonly Buffer[],
  { withValues }: Required<Pick<KeyReadOptions, 'withValues'>>,
  found: (index: number, value: unknown) => void,
): Promise<void> {
  const {
    cache,
    client: { slice, database },
  } = context
  const readSlot = async (group: readonly PlacedKey[]): Promise<void> => {
    const [first] = group
    if (first !== undefined && group.length === 1) {
      const value = await cache.get(first.key)
      if (value !== undefined) found(first.at, value)
      return
    }
    const named = new Map<string, Buffer>()
    const uses = await slice.map(group, ({ at, key }) => {
      const name = nameOf(key)
      const isRepeat = named.has(name)
      named.set(name, key)
      return { at, name, isRepeat }
    })
    const reads = await readConsistently(context, [...named.values()], withValues)
    await slice.forEach(uses, ({ at, name, isRepeat }) => {
      const entry = reads.get(name)?.entry
      // The shard has read the key once, but Redis counts it each time that the command names it.
      if (isRepeat) context.server.countReads?.(1, entry !== undefined)
      if (entry !== undefined) found(at, entry.value)
    })
  }
  await forEachGroup(slice, await keysBySlot(slice, names, database), READ_BATCH_SIZE, readSlot)
}

function readConsistently(context: Context, keys: readonly Buffer[], withValues: boolean): Promise<KeyReads> {
  let earlier: KeyReads | undefined
  return retryOnConflict(context.now, async () => {
    // A paced attempt must account for its missing keys too, or it would often show half of an MSET that creates them.
    const isAccepted = isPaced(keys, earlier) ? isConsistentSnapshot : areConsistent
    earlier = await readSnapshot(context, keys, { earlier, withValues, isSufficient: areConsistent })
    return isAccepted([...earlier.values()]) ? earlier : CONFLICT
  })
}

/**
 * Checks that the reads form a consistent snapshot, but ignores the missing keys if there are too many for one request. On a busy shard,
 * only a single request can prove that several keys were missing at the same time, so large reads of a cold cache would otherwise always
 * fail.
 */
function areConsistent(reads: readonly KeyRead[]): boolean {
  const present = reads.filter(({ version }) => version > 0)
  return isConsistentSnapshot(reads.length - present.length > limits.sectionCommands ? present : reads)
}

/** Resolves with true for each key that existed, false for each that did not, and an error for each that may still exist. */
export async function deleteMany(context: Context, names: readonly Buffer[]): Promise<unknown[]> {
  const { slice, database } = context.client
  const results: unknown[] = []
  await forEachGroup(slice, await keysBySlot(slice, names, database), DELETE_BATCH_SIZE, async (group) => {
    // Split the keys to fit the transaction limit. Refusing instead would break programs that delete all keys of a hash tag with one DEL.
    for (const some of transactionsOf(group))
      results.push(...(await (some.length === 1 ? deleteEach(context, some) : deleteSlot(context, some))))
  })
  return results
}

/** Yields each distinct key once. */
function* transactionsOf(group: readonly PlacedKey[]): Generator<readonly Buffer[]> {
  const seen = new Set<string>()
  const keys: Buffer[] = []
  let bytes = 0
  for (const { key } of group) {
    const name = nameOf(key)
    if (seen.has(name)) continue
    seen.add(name)
    if (keys.length === limits.sectionCommands || bytes + key.length > TRANSACTION_KEY_BYTES) {
      yield keys.splice(0)
      bytes = 0
    }
    keys.push(key)
    bytes += key.length
  }
  yield keys
}

/** A placeholder is deleted too, but does not count. */
async function deleteEach({ cache, isAbandoned }: Context, keys: readonly Buffer[]): Promise<unknown[]> {
  const placeholders = new Set<string>()
  const options: OperationOptions & AbortOption = {
    [IS_ABORTED]: isAbandoned,
    observer: ({ key, result }) => {
      if (result?.type === 'deleted' && result.isPlaceholder) placeholders.add(nameOf(bufferOf(key)))
    },
  }
  const results = await cache.delMany(keys, options)
  return [...results].map(([key, result]) => (placeholders.has(nameOf(key)) ? false : result))
}

/**
 * Deletes the keys of one slot in a transaction. A transaction does not report which keys it deleted, so this first reads which keys exist,
 * and commits only if exactly those keys still exist. Concurrent overwrites cause no conflict.
 */
async function deleteSlot(context: Context, keys: readonly Buffer[]): Promise<unknown[]> {
  const { cache, isAbandoned } = context
  try {
    for (let conflicts = 0; ; conflicts += 1) {
      const found = await presenceOf(context, keys)
      const changes = found.map(({ key, exists, placeholderVersion }): Change => {
        if (conflicts === DELETE_CONFLICTS_MAX) return { op: 'del', key }
        if (placeholderVersion !== null) return { op: 'del', key, ifVersion: placeholderVersion }
        return exists ? { op: 'del', key, ifPresent: true } : { op: 'check', key, ifAbsent: true }
      })
      if ((await cache.transact(changes, unless(isAbandoned))).applied)
        return found.map(({ exists }) => exists)
    }
  } catch (error) {
    if (!(error instanceof QuorateError)) throw error
    // A node with a full disk refuses transactions. Fall back to plain deletes, which users need to free space.
    return error.code === 'DISK_FULL' ? deleteEach(context, keys) : keys.map(() => error)
  }
}

interface Presence {
  readonly key: Buffer
  /** False for a placeholder, which DEL removes but does not count. */
  readonly exists: boolean
  /** Null unless the key holds a placeholder. */
  readonly placeholderVersion: number | null
}

async function presenceOf(context: Context, keys: readonly Buffer[]): Promise<Presence[]> {
  try {
    const reads = await readSnapshot(context, keys, { withValues: false, isCounted: false })
    return keys.map((key) => {
      const { entry, version } = reads.get(nameOf(key)) ?? assert.fail('a key was not read')
      const exists = entry !== undefined
      return { key, exists, placeholderVersion: !exists && version > 0 ? version : null }
    })
  } catch (error) {
    if (!(error instanceof QuorateError) || error.code !== 'NOT_ALLOWED') throw error
    // A write-only token cannot read, but it can test for existence with conditions.
    const checks = keys.map(async (key) => {
      const { applied } = await context.cache.transact([{ op: 'check', key, ifPresent: true }])
      return { key, exists: applied, placeholderVersion: null }
    })
    return Promise.all(checks)
  }
}
