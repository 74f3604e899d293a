// The commands of streams, without consumer groups.
import { keywordOf, notInteger, syntaxError, unsupported, parseLong } from '../../arguments.ts'
import type { KeyCommands } from '../../command.ts'
import { MapReply, NULL_ARRAY, OK, type Reply } from '../../reply.ts'
import { Collection } from '../collection.ts'
import { type Handler, reading, writing } from '../command.ts'
import type { CollectionHost } from '../host.ts'
import { formatId, ID_MAX, Stream, type StreamId } from '../stream.ts'
import { NO_BYTES } from '../tree/page.ts'
import { choiceOf, fieldsOf, longOf, refuse, takeRanks } from './parsing.ts'
import {
  type AddOptions,
  parseAdd,
  parseBound,
  parseId,
  parseTrim,
  streamKeys,
  textOf,
  type TrimOptions,
} from './stream-arguments.ts'
import { readStreams } from './stream-read.ts'

// With `~`, Redis trims whole nodes of this size. Doing the same means that most calls of XADD on a capped stream change only one leaf.
const NODE_ENTRIES = 100
const NODE_BYTES = 4096
const TRIMMED_NODES_DEFAULT = 100
const INFO_ENTRIES_DEFAULT = 10

const openStream = (host: CollectionHost, key: Buffer = NO_BYTES): Stream =>
  new Stream(Collection.open(host, key, 'stream'))

function openExisting(host: CollectionHost, key: Buffer | undefined): Stream {
  const stream = openStream(host, key)
  return stream.collection.exists ? stream : refuse('ERR no such key')
}

const nodeEntriesOf = ({ collection }: Stream): number =>
  Math.min(NODE_ENTRIES, Math.ceil(NODE_BYTES / collection.memberBytes))

/** Returns the number of removed entries. */
function trim(stream: Stream, { threshold, isApproximate, limit }: TrimOptions): number {
  if (threshold === null) return 0
  const { length } = stream.tree
  let removed =
    'minId' in threshold ? stream.rankOf(threshold.minId) : Math.max(0, length - threshold.maxLength)
  if (isApproximate) {
    const nodeEntries = nodeEntriesOf(stream)
    if (limit !== 0) removed = Math.min(removed, limit ?? TRIMMED_NODES_DEFAULT * nodeEntries)
    // Nodes are counted from the first entry that the stream ever had.
    const intoNode = (Number(stream.entriesAdded) - length + removed) % nodeEntries
    if (removed < length) removed = Math.max(0, removed - intoNode)
  }
  stream.collection.trim(removed, length)
  return removed
}

function nextId(lastId: StreamId, ids: AddOptions['ids'], now: number): StreamId {
  if (lastId === ID_MAX) refuse('ERR The stream has exhausted the last possible ID, unable to add more items')
  if (ids !== null && ids.max <= lastId)
    refuse('ERR The ID specified in XADD is equal or smaller than the target stream top item')
  const min = ids?.min ?? BigInt(Math.floor(now)) << 64n
  return min > lastId ? min : lastId + 1n
}

const add: Handler = (args, host) => {
  const options = parseAdd(args)
  const fields = fieldsOf(args, options.fieldsAt, 'xadd')
  if (options.ids?.max === 0n) refuse('ERR The ID specified in XADD must be greater than 0-0')
  const stream = openStream(host, args[0])
  if (options.mustExist && !stream.collection.exists) return null
  stream.append(nextId(stream.lastId, options.ids, host.now), fields)
  trim(stream, options)
  stream.save()
  return formatId(stream.lastId)
}

const range =
  (order: 'ascending' | 'descending'): Handler =>
  ([key, first, last, ...options], host) => {
    const isReversed = order === 'descending'
    const start = parseBound(textOf(isReversed ? last : first), 'start')
    const end = parseBound(textOf(isReversed ? first : last), 'end')
    let count = Infinity
    for (let at = 0; at < options.length; at += 2) {
      choiceOf(options[at], ['COUNT'])
      count = longOf(options[at + 1])
    }
    const stream = openStream(host, key)
    if (count <= 0) return stream.collection.exists ? NULL_ARRAY : []
    if (start > end) return []
    const entries = stream.slice(
      ...takeRanks([stream.rankOf(start), stream.rankOf(end + 1n)], count, isReversed),
    )
    return isReversed ? entries.toReversed() : entries
  }

const setId: Handler = ([key, given, ...options], host) => {
  const id = parseId(textOf(given))
  let entriesAdded: bigint | null = null
  let maxDeletedId = 0n
  for (let at = 0; at < options.length; at += 2) {
    const value = options[at + 1] ?? syntaxError()
    if (choiceOf(options[at], ['ENTRIESADDED', 'MAXDELETEDID']) === 'MAXDELETEDID')
      maxDeletedId = parseId(textOf(value))
    else entriesAdded = parseLong(value) ?? notInteger()
    if (entriesAdded !== null && entriesAdded < 0n) refuse('ERR entries_added must be positive')
    if (id < maxDeletedId)
      refuse('ERR The ID specified in XSETID is smaller than the provided max_deleted_entry_id')
  }
  const stream = openExisting(host, key)
  const { length } = stream.tree
  if (stream.rankOf(id + 1n) < length)
    refuse('ERR The ID specified in XSETID is smaller than the target stream top item')
  if (entriesAdded !== null && entriesAdded < length)
    refuse('ERR The entries_added specified in XSETID is smaller than the target stream length')
  stream.lastId = id
  stream.entriesAdded = entriesAdded ?? stream.entriesAdded
  stream.maxDeletedId = maxDeletedId || stream.maxDeletedId
  stream.save()
  return OK
}

/** Returns the fields of XINFO STREAM that depend on `[FULL [COUNT count]]`. */
function describeEntries(
  stream: Stream,
  [full, option, amount, extra]: readonly Buffer[],
): [string, Reply][] {
  const { length } = stream.tree
  if (full === undefined) {
    const entryAt = (rank: number): Reply => (length === 0 ? null : (stream.slice(rank, rank + 1)[0] ?? null))
    return [
      ['groups', 0],
      ['first-entry', entryAt(0)],
      ['last-entry', entryAt(length - 1)],
    ]
  }
  if (
    keywordOf(full) !== 'FULL' ||
    extra !== undefined ||
    (option !== undefined && (keywordOf(option) !== 'COUNT' || amount === undefined))
  )
    refuse("ERR unknown subcommand or wrong number of arguments for 'STREAM'. Try XINFO HELP.")
  const given = option === undefined ? -1 : longOf(amount)
  const count = given < 0 ? INFO_ENTRIES_DEFAULT : given || Infinity
  return [
    ['entries', stream.slice(0, Math.min(count, length))],
    ['groups', []],
  ]
}

const info: Handler = ([given, key, ...options], host) => {
  const subcommand = keywordOf(given)
  if (subcommand !== 'STREAM' && subcommand !== 'GROUPS')
    unsupported('ERR XINFO supports only STREAM and GROUPS: Quorate has no consumer groups')
  const stream = openExisting(host, key)
  if (subcommand === 'GROUPS') return []
  const { length } = stream.tree
  // There is no radix tree, but clients that parse this reply expect its two fields.
  const nodes = Math.ceil(length / nodeEntriesOf(stream))
  return new MapReply([
    ['length', length],
    ['radix-tree-keys', nodes],
    ['radix-tree-nodes', nodes + 1],
    ['last-generated-id', formatId(stream.lastId)],
    ['max-deleted-entry-id', formatId(stream.maxDeletedId)],
    ['entries-added', stream.entriesAdded],
    ['recorded-first-entry-id', formatId(length === 0 ? 0n : stream.idAt(0))],
    ...describeEntries(stream, options),
  ])
}

export const streamCommands: KeyCommands = {
  xadd: writing(4, Infinity, add),
  xsetid: writing(2, Infinity, setId),
  xtrim: writing(3, Infinity, (args, host) => {
    const options = parseTrim(args)
    const stream = openStream(host, args[0])
    const removed = trim(stream, options)
    if (removed > 0) stream.save()
    return removed
  }),
  xdel: writing(2, Infinity, ([key, ...ids], host) => {
    const stream = openStream(host, key)
    const deleted = stream.collection.exists ? stream.delete(ids.map((id) => parseId(textOf(id)))) : 0
    if (deleted > 0) stream.save()
    return deleted
  }),
  xlen: reading(1, 1, ([key], host) => openStream(host, key).tree.length),
  xrange: reading(3, Infinity, range('ascending')),
  xrevrange: reading(3, Infinity, range('descending')),
  xread: reading(3, Infinity, readStreams, Object.assign(streamKeys, { after: 'STREAMS', hasTarget: false })),
  xinfo: { ...reading(1, Infinity, info, 1), subcommands: { stream: [2, Infinity], groups: [2, 2] } },
}
