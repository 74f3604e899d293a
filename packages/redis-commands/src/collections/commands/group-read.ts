// XREADGROUP. With BLOCK it tries once here, and the Redis port does the waiting.
//
// Outside a script, `XREADGROUP` stops at a full reply, as `XREAD` does. With `COUNT`, both go on as a large program first.
import { NestedMapReply, NULL_ARRAY, type Reply } from '@quorate/protocol'
import type { KeyCommands } from '../../command.ts'
import { CommandError, wrongType } from '../../errors.ts'
import { type Handler, reading } from '../command.ts'
import type { Group } from '../groups/group.ts'
import { progressAfter } from '../groups/lag.ts'
import type { CollectionHost } from '../host.ts'
import { ID_MAX, formatId, type StreamId } from '../stream.ts'
import { readAll } from '../tree/page-store.ts'
import { NO_BYTES } from '../../formats/page.ts'
import { openGroup, saveWithConsumer } from './group-arguments.ts'
import { refuse } from './parsing.ts'
import { type GroupRead, parseGroupRead, parseId, textOf } from './stream-arguments.ts'
import { type PartialRead, partialReadOf } from './stream-read.ts'

/** Without COUNT and outside a script, a command delivers this many entries of a stream at most, which fit into an ordinary program. */
const DELIVERED_MAX = 2_000
/** Redis treats the greatest id as `>`. */
const NEW_ENTRIES = ID_MAX

interface Reader extends GroupRead {
  readonly now: number
  /** Null if the command must deliver all entries or fail. */
  readonly partial: PartialRead | null
}

function parsePosition(text: string): StreamId {
  if (text === '$' || text === '+')
    refuse(
      `ERR The ${text} ID is meaningless in the context of XREADGROUP: you want to read the history of this consumer by specifying a proper ID, ` +
        `or use the > ID to get new messages. The ${text} ID would just return an empty result set.`,
    )
  return text === '>' ? NEW_ENTRIES : parseId(text)
}

const openForRead = (host: CollectionHost, key: Buffer, name: Buffer): Group =>
  openGroup(host, key, name, ' in XREADGROUP with GROUP option')

const firstUndelivered = ({ stream, progress }: Group): number => stream.rankOf(progress.lastDeliveredId + 1n)

/** Returns null if the stream has no new entries. */
function deliverNew(group: Group, key: Buffer, reader: Reader): Reply[] | null {
  const { stream } = group
  const from = firstUndelivered(group)
  const to = Math.min(from + reader.count, stream.tree.length)
  const entries = reader.partial?.take(stream, key, from, to) ?? stream.slice(from, to)
  if (entries.length === 0) return null
  const ids = stream.idsAt(from, from + entries.length)
  const owner = group.touchConsumer(reader.consumer, reader.now)
  group.progress = ids.reduce((progress, id) => progressAfter(stream, progress, id), group.progress)
  if (reader.needsAck) {
    // After XGROUP SETID, an entry may still be pending for another consumer.
    group.readOwners(group.findPending(ids))
    for (const id of ids) group.setPending({ id, owner, deliveredAt: reader.now, deliveries: 1n })
  }
  return entries
}

/** Delivers the consumer's pending entries again. An entry that the stream no longer has is returned without fields. */
function deliverPending(group: Group, key: Buffer, after: StreamId, reader: Reader): Reply[] {
  const { consumer, count, now, partial } = reader
  const owner = group.consumerNamed(consumer)
  const entries: Reply[] = []
  if (owner !== null) {
    const expected = Math.min(count, partial?.likelyCount(group.stream) ?? Infinity)
    for (const pending of group.pending({
      owner,
      start: after + 1n,
      expected,
      limit: count,
      readsEntries: true,
    })) {
      const entry = group.stream.entryAt(pending.id)
      const isFirst = entries.length === 0
      const fits = partial?.admit(entry ?? [formatId(pending.id), []], isFirst ? key : null) !== false
      // An empty list tells the consumer that its history has ended, so the first entry is returned even if that needs a large program.
      if (!fits && !isFirst) break
      if (entry !== null)
        group.setPending({ ...pending, deliveredAt: now, deliveries: pending.deliveries + 1n })
      if (entries.push(entry ?? [formatId(pending.id), NULL_ARRAY]) === count) break
    }
  }
  if (entries.length > 0) group.touchConsumer(consumer, now)
  return entries
}

export const readGroup: Handler = (args, host) => {
  const read = parseGroupRead(args)
  const open = (key: Buffer): Group => openForRead(host, key, read.group)
  const positions = readAll([...read.keys.entries()], ([at, key]) => {
    open(key)
    return { key, after: parsePosition(textOf(read.ids[at])) }
  })
  const reader: Reader = {
    ...read,
    now: host.now,
    count: host.isInScript || read.count !== Infinity ? read.count : DELIVERED_MAX,
    partial: partialReadOf(host, read.count, 'deliver'),
  }
  const streams = readAll(positions, ({ key, after }): [Buffer, Reply[] | null] => {
    // The group is opened again, because the command may name a key twice.
    const group = open(key)
    const entries =
      after === NEW_ENTRIES ? deliverNew(group, key, reader) : deliverPending(group, key, after, reader)
    saveWithConsumer(host, key, group, reader.consumer)
    return [key, entries]
  }).filter(([, entries]) => entries !== null)
  return streams.length === 0 ? NULL_ARRAY : new NestedMapReply(streams)
}

function countUndelivered(host: CollectionHost, key: Buffer, name: Buffer): number {
  try {
    const group = openForRead(host, key, name)
    return group.stream.tree.length - firstUndelivered(group)
  } catch (error) {
    if (!(error instanceof CommandError) || error.failure !== wrongType) throw error
    // A blocked client waits through the usual text of this error (`isEmptyReply`), but the wait of a consumer must end.
    return refuse('WRONGTYPE the key no longer holds a stream')
  }
}

/** The Redis port polls with `XUNDELIVERED key group` for its blocked consumers. Neither clients nor scripts can call it. */
export const groupPollCommands: KeyCommands = {
  xundelivered: reading(2, 2, ([key = NO_BYTES, name = NO_BYTES], host) => countUndelivered(host, key, name)),
}
