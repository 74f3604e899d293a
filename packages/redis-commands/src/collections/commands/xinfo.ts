// XINFO, which describes a stream, its consumer groups and their consumers.
//
// A consumer has one time where Redis has two, because an empty read writes nothing. `idle` and `inactive` are therefore equal.
import { MapReply, type Reply } from '@quorate/protocol'
import { keywordOf } from '../../arguments.ts'
import type { KeyCommand } from '../../command.ts'
import { helpOf } from '../../help.ts'
import { wallTimeOf } from '../../host.ts'
import { type Handler, reading } from '../command.ts'
import { Group } from '../groups/group.ts'
import { lagOf } from '../groups/lag.ts'
import type { Consumer, PendingEntry } from '../groups/layout.ts'
import type { CollectionHost } from '../host.ts'
import { formatId, Stream } from '../stream.ts'
import { readAll } from '../tree/page-store.ts'
import { NO_BYTES } from '../../formats/page.ts'
import { groupOf, unknownSubcommand, wrongOptions } from './group-arguments.ts'
import { longOf, refuse } from './parsing.ts'

const FULL_COUNT_DEFAULT = 10

type Fields = [string, Reply][]

function openExisting(host: CollectionHost, key: Buffer | undefined): Stream {
  const stream = Stream.open(host, key)
  return stream.collection.exists ? stream : refuse('ERR no such key')
}

const progressOf = ({ stream, progress }: Group): Fields => [
  ['last-delivered-id', formatId(progress.lastDeliveredId)],
  ['entries-read', progress.entriesRead],
  ['lag', lagOf(stream, progress)],
]

function firstPending(group: Group, count: number, owner?: Consumer): PendingEntry[] {
  const entries: PendingEntry[] = []
  if (owner?.pendingCount === 0) return entries
  for (const entry of group.pending({ owner, expected: count })) if (entries.push(entry) === count) break
  return entries
}

function describeInFull(group: Group, count: number, host: CollectionHost): Reply {
  const pending = readAll(firstPending(group, count), ({ id, owner, deliveredAt, deliveries }) => [
    formatId(id),
    group.consumerAt(owner).name,
    wallTimeOf(host, deliveredAt),
    deliveries,
  ])
  const consumers = readAll(group.consumers(), (consumer) => {
    const owned = firstPending(group, count, consumer)
    return new MapReply([
      ['name', consumer.name],
      ['seen-time', wallTimeOf(host, consumer.seenAt)],
      ['active-time', wallTimeOf(host, consumer.seenAt)],
      ['pel-count', consumer.pendingCount],
      [
        'pending',
        owned.map(({ id, deliveredAt, deliveries }) => [
          formatId(id),
          wallTimeOf(host, deliveredAt),
          deliveries,
        ]),
      ],
    ])
  })
  return new MapReply([
    ['name', group.name],
    ...progressOf(group),
    ['pel-count', group.pendingCount],
    ['pending', pending],
    ['consumers', consumers],
  ])
}

/** Returns the fields of XINFO STREAM that depend on `[FULL [COUNT count]]`. */
function describeEntries(
  stream: Stream,
  [given, , full, option, amount, extra]: readonly Buffer[],
  host: CollectionHost,
): Fields {
  const { length } = stream.tree
  if (full === undefined) {
    const entryAt = (rank: number): Reply => (length === 0 ? null : (stream.slice(rank, rank + 1)[0] ?? null))
    return [
      ['groups', Group.countIn(stream)],
      ['first-entry', entryAt(0)],
      ['last-entry', entryAt(length - 1)],
    ]
  }
  if (
    keywordOf(full) !== 'FULL' ||
    extra !== undefined ||
    (option !== undefined && (keywordOf(option) !== 'COUNT' || amount === undefined))
  )
    wrongOptions('XINFO', given)
  const asked = option === undefined ? -1 : longOf(amount)
  const count = asked < 0 ? FULL_COUNT_DEFAULT : asked || Infinity
  return [
    ['entries', stream.slice(0, Math.min(count, length))],
    ['groups', readAll(Group.allOf(stream), (group) => describeInFull(group, count, host))],
  ]
}

const describeStream: Handler = (args, host) => {
  const stream = openExisting(host, args[1])
  const { length } = stream.tree
  // There is no radix tree, but clients that parse this reply expect its two fields.
  const nodes = Math.ceil(length / stream.nodeEntries)
  return new MapReply([
    ['length', length],
    ['radix-tree-keys', nodes],
    ['radix-tree-nodes', nodes + 1],
    ['last-generated-id', formatId(stream.lastId)],
    ['max-deleted-entry-id', formatId(stream.maxDeletedId)],
    ['entries-added', stream.entriesAdded],
    ['recorded-first-entry-id', formatId(stream.firstId)],
    ...describeEntries(stream, args, host),
  ])
}

const describeGroups: Handler = ([, key], host) =>
  readAll(
    Group.allOf(openExisting(host, key)),
    (group) =>
      new MapReply([
        ['name', group.name],
        ['consumers', group.consumerCount],
        ['pending', group.pendingCount],
        ...progressOf(group),
      ]),
  )

const describeConsumers: Handler = ([, key = NO_BYTES, group = NO_BYTES], host) =>
  groupOf(openExisting(host, key), key, group)
    .consumers()
    .map(
      ({ name, pendingCount, seenAt }) =>
        new MapReply([
          ['name', name],
          ['pending', pendingCount],
          ['idle', Math.max(0, host.now - seenAt)],
          ['inactive', Math.max(0, host.now - seenAt)],
        ]),
    )

const help: Handler = () =>
  helpOf('XINFO', ['CONSUMERS <key> <group>', 'GROUPS <key>', 'STREAM <key> [FULL [COUNT <count>]]'])

const handlers: ReadonlyMap<string, Handler> = new Map([
  ['STREAM', describeStream],
  ['GROUPS', describeGroups],
  ['CONSUMERS', describeConsumers],
  ['HELP', help],
])

const run: Handler = (args, host) =>
  (handlers.get(keywordOf(args[0])) ?? unknownSubcommand('XINFO', args[0]))(args, host)

export const xinfo: KeyCommand = {
  ...reading(1, Infinity, run, 1),
  subcommands: { stream: [2, Infinity], groups: [2, 2], consumers: [3, 3], help: [1, 1] },
}
