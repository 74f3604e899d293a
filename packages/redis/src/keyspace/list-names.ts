// Lists the keys of a client's database (docs/internals/redis-port.md, "Whole databases").
import { bufferOf, EMPTY_BUFFER, prefixOf } from '@quorate/commands'
import { databaseOfKey, isDataKind, slotOf, startsWith } from '@quorate/protocol'
import { ALL_SLOTS, hasSlot, rangesWithin, type SlotRange } from '../cluster/topology.ts'
import type { Context, NamePage } from '../context.ts'
import { nameOf } from './key-read.ts'

export interface KeyFilter {
  readonly literalPrefix?: Buffer
  readonly type?: string
  /** The most keys that a shard returns at a time. */
  readonly limit?: number
}

/** Returns the slots that this port reports on. Cluster clients ask every node, and add up the replies. */
export const reportedSlots = ({ clusterClient, topology }: Context): readonly SlotRange[] =>
  clusterClient?.listedRanges(topology()) ?? ALL_SLOTS

/** Yields the data keys in those of the slots that this port reports on. */
export async function* listNames(
  context: Context,
  { literalPrefix = EMPTY_BUFFER, type, limit }: KeyFilter = {},
  ranges: readonly SlotRange[] = ALL_SLOTS,
): AsyncGenerator<NamePage> {
  const { cache, overlay } = context
  const { database } = context.client
  const { length } = prefixOf(database)
  const prefix = new Uint8Array(Buffer.concat([prefixOf(database), literalPrefix]))
  const reported = reportedSlots(context)
  const slots = ranges.flatMap((range) => rangesWithin(reported, range))
  const isWanted = (key: Uint8Array, kind: string): boolean =>
    (type ?? kind) === kind && databaseOfKey(key) === database
  for await (const { keys, examined } of cache.scanKeys({ prefix, slots }, limit)) {
    const names = keys
      .filter(
        ({ key, kind }) =>
          isDataKind(kind) && isWanted(key, kind) && overlay?.has(nameOf(bufferOf(key))) !== true,
      )
      .map(({ key }) => Buffer.from(key.buffer, key.byteOffset + length, key.length - length))
    yield { names, examined }
  }
  const names = [...(overlay?.values() ?? [])]
    .filter((listed) => listed !== null)
    .filter(
      ({ key, type: kind }) => isWanted(key, kind) && startsWith(key, prefix) && hasSlot(slots, slotOf(key)),
    )
    .map(({ key }) => key.subarray(length))
  if (names.length > 0) yield { names, examined: 0 }
}
