// The commands of streams.
import { NULL_ARRAY, OK } from '@quorate/protocol'
import { notInteger, syntaxError, parseLong } from '../../arguments.ts'
import type { KeyCommands } from '../../command.ts'
import { wallTimeOf } from '../../host.ts'
import { type Handler, reading, writing } from '../command.ts'
import { formatId, ID_MAX, Stream, type StreamId } from '../stream.ts'
import { readGroup } from './group-read.ts'
import { choiceOf, fieldsOf, longOf, refuse, takeRanks } from './parsing.ts'
import { pendingCommands } from './pending-entries.ts'
import {
  type AddOptions,
  groupReadKeys,
  parseAdd,
  parseBound,
  parseId,
  parseTrim,
  streamKeys,
  textOf,
  type TrimOptions,
} from './stream-arguments.ts'
import { readStreams } from './stream-read.ts'
import { xgroup } from './xgroup.ts'
import { xinfo } from './xinfo.ts'

const TRIMMED_NODES_DEFAULT = 100

/** Returns the number of removed entries. */
function trim(stream: Stream, { threshold, isApproximate, limit }: TrimOptions): number {
  if (threshold === null) return 0
  const { length } = stream.tree
  let removed =
    'minId' in threshold ? stream.rankOf(threshold.minId) : Math.max(0, length - threshold.maxLength)
  if (isApproximate) {
    const { nodeEntries } = stream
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
  // The last id is ahead of the wall clock after the nodes' clocks were set back. Ids must still ascend.
  return min > lastId ? min : lastId + 1n
}

const add: Handler = (args, host) => {
  const options = parseAdd(args)
  const fields = fieldsOf(args, options.fieldsAt, 'xadd')
  if (options.ids?.max === 0n) refuse('ERR The ID specified in XADD must be greater than 0-0')
  const stream = Stream.open(host, args[0])
  if (options.mustExist && !stream.collection.exists) return null
  stream.append(nextId(stream.lastId, options.ids, wallTimeOf(host)), fields)
  const removed = trim(stream, options)
  stream.save()
  host.notify(args[0], 'xadd')
  if (removed > 0) host.notify(args[0], 'xtrim')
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
    const stream = Stream.open(host, key)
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
  const stream = Stream.open(host, key)
  if (!stream.collection.exists) refuse('ERR no such key')
  if (id < stream.maxDeletedId)
    refuse('ERR The ID specified in XSETID is smaller than current max_deleted_entry_id')
  const { length } = stream.tree
  if (stream.rankOf(id + 1n) < length)
    refuse('ERR The ID specified in XSETID is smaller than the target stream top item')
  if (entriesAdded !== null && entriesAdded < length)
    refuse('ERR The entries_added specified in XSETID is smaller than the target stream length')
  stream.lastId = id
  stream.entriesAdded = entriesAdded ?? stream.entriesAdded
  stream.maxDeletedId = maxDeletedId || stream.maxDeletedId
  stream.save()
  host.notify(key, 'xsetid')
  return OK
}

export const streamCommands: KeyCommands = {
  xadd: writing(4, Infinity, add),
  xsetid: writing(2, Infinity, setId),
  xtrim: writing(3, Infinity, (args, host) => {
    const options = parseTrim(args)
    const stream = Stream.open(host, args[0])
    const removed = trim(stream, options)
    if (removed === 0) return 0
    stream.save()
    host.notify(args[0], 'xtrim')
    return removed
  }),
  xdel: writing(2, Infinity, ([key, ...ids], host) => {
    const stream = Stream.open(host, key)
    const deleted = stream.collection.exists ? stream.delete(ids.map((id) => parseId(textOf(id)))) : 0
    if (deleted === 0) return 0
    stream.save()
    host.notify(key, 'xdel')
    return deleted
  }),
  xlen: reading(1, 1, ([key], host) => Stream.open(host, key).tree.length),
  xrange: reading(3, Infinity, range('ascending')),
  xrevrange: reading(3, Infinity, range('descending')),
  xread: reading(3, Infinity, readStreams, Object.assign(streamKeys, { after: 'STREAMS', hasTarget: false })),
  xreadgroup: writing(
    6,
    Infinity,
    readGroup,
    Object.assign(groupReadKeys, { after: 'STREAMS', searchFrom: 4, hasTarget: false }),
  ),
  xgroup,
  xinfo,
  ...pendingCommands,
}
