// Lists the keys of a client's database (docs/internals/redis-port.md, "Whole databases").
import { CommandError, EMPTY_BUFFER, prefixOf } from '@quorate/redis-commands'
import { databaseOfKey, isDataKind, startsWith } from '@quorate/protocol'
import { ALL_SLOTS, type SlotRange } from '../cluster/topology.ts'
import type { Context, NamePage } from '../context.ts'
import { unwantedRead } from '../protocol/failure-of.ts'

export interface NameFilter {
  readonly literalPrefix?: Buffer
  /** A glob for the rest of a name, with which a shard may leave out keys. The caller must still match the names. */
  readonly pattern?: Buffer
  readonly type?: string
  /** The most keys that a shard returns at a time. */
  readonly limit?: number
}

/** Returns the slots that this connection lists. Cluster clients ask every node, and join the replies. */
export const listedSlots = ({ clusterClient, topology, now }: Context): readonly SlotRange[] =>
  clusterClient?.listedRanges(topology(), now()) ?? ALL_SLOTS

/** Yields the data keys in the slots. The first slot resumes after the key `last`. */
export async function* listNames(
  context: Context,
  { literalPrefix = EMPTY_BUFFER, pattern, type, limit }: NameFilter = {},
  slots: readonly SlotRange[] = listedSlots(context),
  last: Uint8Array = EMPTY_BUFFER,
): AsyncGenerator<NamePage> {
  const { cache } = context
  const { database } = context.client
  const { length } = prefixOf(database)
  const prefix = new Uint8Array(Buffer.concat([prefixOf(database), literalPrefix]))
  const isWanted = (key: Uint8Array, kind: string): boolean =>
    (type ?? kind) === kind && databaseOfKey(key) === database
  // The caller may have changed its database or pattern since it got the position.
  const after = startsWith(last, prefix) ? last : EMPTY_BUFFER
  const range = { prefix, slots, after, ...(pattern !== undefined && { pattern }) }
  for await (const { keys, examined, listedUpTo, version, workUs } of cache.scanKeys(range, limit)) {
    if (context.isUnwanted?.() === true) throw new CommandError(unwantedRead)
    context.client.work?.scanned(workUs, keys.length)
    const names = keys
      .filter(({ key, kind }) => isDataKind(kind) && isWanted(key, kind))
      .map(({ key }) => Buffer.from(key.buffer, key.byteOffset + length, key.length - length))
    yield { names, examined, listedUpTo, version }
  }
}
