// Reads a stream in pages: first its groups and consumers, then ranges of ids with their entries and pending entries, then its counters.
import { areEqual, checkMemberSize, type SourcePage, type PagedKey, KeyPageReader } from './page.ts'
import type { RedisConnection } from './redis-connection.ts'
import {
  type RespCommand,
  KeyError,
  listOf,
  pairsOf,
  type RespReply,
  sizeOf,
  textOf,
  textsOf,
  UnsupportedKey,
} from './resp.ts'

/** The milliseconds in the upper 64 bits, and the sequence number in the lower ones. */
type StreamId = bigint

interface Group {
  readonly name: string
  readonly lastDeliveredId: string
  /** Null if the server does not know it. */
  readonly entriesRead: string | null
  readonly hasPending: boolean
  /** Sorted. */
  readonly consumers: readonly string[]
}

interface Header {
  readonly lastId: string
  /** Null in an empty stream. */
  readonly firstId: StreamId | null
  /** Null before Redis 7. */
  readonly counters: readonly [entriesAdded: string, maxDeletedId: string] | null
  readonly groups: readonly Group[]
}

interface Entry {
  readonly id: StreamId
  readonly fields: readonly string[]
}

interface PendingEntry {
  readonly id: StreamId
  readonly group: string
  readonly consumer: string
  readonly deliveredAt: number
  readonly deliveries: string
}

/** Both ends are included. */
interface Range {
  readonly start: StreamId
  readonly end: StreamId
}

const ID_MAX = 2n ** 128n - 1n
/** XPENDING reports an idle time, so a delivery time is off by the time that the reply was under way. */
const DELIVERY_TOLERANCE_MS = 10_000
const PENDING_PAGE_COUNT = 1_000
const PLACEHOLDER_FIELDS = ['', '']

export async function* streamPages(paged: PagedKey): AsyncGenerator<SourcePage> {
  const { source, key, replyBytesMax } = paged
  const reader = new KeyPageReader(paged)
  const header = await readHeader(source, key)
  const groups = header.groups.filter(({ hasPending }) => hasPending).map(({ name }) => name)
  yield groupsPage(key, header)
  for (let start = 0n; start <= ID_MAX;) {
    const rest = { start, end: ID_MAX }
    const read = entriesOf(await reader.read((count) => rangeCommand(key, rest, count)))
    const { count } = reader
    const lists = { entries: read, pending: await readPending(source, key, groups, rest, count) }
    // The page ends where the first of its lists was cut off, so it has everything within its range.
    const cuts = [lists.entries, ...lists.pending].map((list) => list[count - 1]?.id ?? ID_MAX)
    const end = cuts.reduce((lowest, id) => (id < lowest ? id : lowest))
    const entries = lists.entries.filter(({ id }) => id <= end)
    const pending = lists.pending.flat().filter(({ id }) => id <= end)
    for (const { fields } of entries) checkMemberSize(sizeOf(fields))
    for (const one of pending) checkConsumer(header, one)
    const range = { start, end }
    yield {
      members: entries.length,
      bytes: entries.reduce((sum, { fields }) => sum + sizeOf(fields), 0),
      writes: (name) => rangeWrites(name, header, entries, pending),
      difference: async (target) => {
        const [rows, others] = await Promise.all([
          target.send(rangeCommand(key, range, count + 1), 2 * replyBytesMax),
          readPending(target, key, groups, range, count + 1),
        ])
        return rangeDifference(entries, pending, { entries: entriesOf(rows), pending: others })
      },
    }
    start = end + 1n
  }
  yield {
    members: 0,
    bytes: 0,
    writes: (name, target) => finalWrites(name, target.isBeforeRedis7 ? withoutCounters(header) : header),
    difference: async () => null,
  }
}

/** Compares the headers, groups, consumers and pending entries of two streams, but no entries. An error counts as a difference. */
export async function haveEqualGroups(
  source: RedisConnection,
  target: RedisConnection,
  key: string,
): Promise<boolean> {
  try {
    const header = await readHeader(source, key)
    if ((await groupsPage(key, header).difference(target)) !== null) return false
    for (const { name } of header.groups.filter(({ hasPending }) => hasPending))
      for (let start = 0n; start <= ID_MAX;) {
        const read = (server: RedisConnection): Promise<PendingEntry[][]> =>
          readPending(server, key, [name], { start, end: ID_MAX }, PENDING_PAGE_COUNT)
        const [[ours = []], theirs] = await Promise.all([read(source), read(target)])
        if (rangeDifference([], ours, { entries: [], pending: theirs }) !== null) return false
        start = (ours[PENDING_PAGE_COUNT - 1]?.id ?? ID_MAX) + 1n
      }
    return true
  } catch (error) {
    if (error instanceof KeyError) return false
    throw error
  }
}

/** XNACK, which Redis 8.8 added, leaves an entry pending without a consumer. XPENDING shows an empty name for it. */
function checkConsumer({ groups }: Header, { id, group, consumer }: PendingEntry): void {
  if (consumer === '' && groups.find(({ name }) => name === group)?.consumers.includes('') !== true)
    throw new UnsupportedKey(
      `its pending entry ${formatId(id)} has no consumer since an XNACK, which Quorate lacks; let a consumer of the group ${group} take such entries with XAUTOCLAIM, or acknowledge them`,
    )
}

function groupsPage(key: string, header: Header): SourcePage {
  return {
    members: 0,
    bytes: 0,
    writes: (name) =>
      header.groups.flatMap((group) => [
        ['XGROUP', 'CREATE', name, group.name, group.lastDeliveredId, 'MKSTREAM'],
        ...group.consumers.map((consumer) => ['XGROUP', 'CREATECONSUMER', name, group.name, consumer]),
      ]),
    difference: async (target) => {
      const other = await readHeader(target, key)
      return header.counters === null || other.counters === null
        ? headerDifference(withoutCounters(header), withoutCounters(other))
        : headerDifference(header, other)
    },
  }
}

/** XCLAIM accepts only an entry that exists. So a pending entry whose entry was deleted gets a placeholder for a moment. */
function rangeWrites(
  key: string,
  { firstId }: Header,
  entries: readonly Entry[],
  pending: readonly PendingEntry[],
): RespCommand[] {
  const existing = new Set(entries.map(({ id }) => id))
  const deleted = [...new Set(pending.map(({ id }) => id))].filter((id) => !existing.has(id))
  const added = [...entries, ...deleted.map((id) => ({ id, fields: PLACEHOLDER_FIELDS }))]
  return [
    ...added
      .toSorted((one, other) => (one.id < other.id ? -1 : 1))
      .map(({ id, fields }) => ['XADD', key, formatId(id), ...fields]),
    ...pending.map(({ id, group, consumer, deliveredAt, deliveries }) => {
      const options = ['TIME', String(deliveredAt), 'RETRYCOUNT', deliveries, 'FORCE', 'JUSTID']
      return ['XCLAIM', key, group, consumer, '0', formatId(id), ...options]
    }),
    // XDEL raises the highest deleted id, and XSETID cannot reset it to 0-0. So `finalWrites` trims the leading placeholders.
    ...deleted.filter((id) => firstId !== null && id > firstId).map((id) => ['XDEL', key, formatId(id)]),
  ]
}

function finalWrites(key: string, { firstId, lastId, counters, groups }: Header): RespCommand[] {
  const isMissing = firstId === null && groups.length === 0
  return [
    ...(isMissing ? [['XADD', key, '0-1', ...PLACEHOLDER_FIELDS]] : []),
    ['XTRIM', key, ...(firstId === null ? ['MAXLEN', '0'] : ['MINID', formatId(firstId)])],
    ['XSETID', key, lastId, ...(counters ? ['ENTRIESADDED', counters[0], 'MAXDELETEDID', counters[1]] : [])],
    // This comes last, because a server may cap the entries read at the entries added.
    ...groups.flatMap(({ name, lastDeliveredId, entriesRead }) =>
      entriesRead === null
        ? []
        : [['XGROUP', 'SETID', key, name, lastDeliveredId, 'ENTRIESREAD', entriesRead]],
    ),
  ]
}

/** Returns the header as a server before Redis 7 would report it. */
function withoutCounters(header: Header): Header {
  return {
    ...header,
    counters: null,
    groups: header.groups.map((group) => ({ ...group, entriesRead: null })),
  }
}

function headerDifference(source: Header, target: Header): string | null {
  if (source.lastId !== target.lastId) return 'last id'
  if (!areEqual(source.counters ?? [], target.counters ?? [])) return 'entries added or highest deleted id'
  const wordsOf = ({ groups }: Header): unknown[] =>
    groups.flatMap((one) => [
      one.name,
      one.lastDeliveredId,
      one.entriesRead,
      one.hasPending,
      ...one.consumers,
    ])
  return areEqual(wordsOf(source), wordsOf(target)) ? null : 'groups or consumers'
}

function rangeDifference(
  entries: readonly Entry[],
  pending: readonly PendingEntry[],
  target: { readonly entries: readonly Entry[]; readonly pending: readonly PendingEntry[][] },
): string | null {
  if (!areEqual(entries.flatMap(wordsOfEntry), target.entries.flatMap(wordsOfEntry))) return 'entries'
  const others = target.pending.flat()
  const isSame =
    areEqual(pending.flatMap(wordsOfPending), others.flatMap(wordsOfPending)) &&
    pending.every(
      (one, at) => Math.abs(one.deliveredAt - (others[at]?.deliveredAt ?? 0)) <= DELIVERY_TOLERANCE_MS,
    )
  return isSame ? null : 'pending entries'
}

const wordsOfEntry = ({ id, fields }: Entry): unknown[] => [id, ...fields]
const wordsOfPending = (one: PendingEntry): unknown[] => [one.id, one.group, one.consumer, one.deliveries]

async function readHeader(server: RedisConnection, key: string): Promise<Header> {
  const info = fieldsOf(await server.send(['XINFO', 'STREAM', key]))
  const first = info.get('first-entry') ?? null
  const described = info.get('groups') === '0' ? [] : listOf(await server.send(['XINFO', 'GROUPS', key]))
  const groups = await Promise.all(described.map((group) => readGroup(server, key, fieldsOf(group))))
  return {
    lastId: textOf(info.get('last-generated-id')),
    firstId: first === null ? null : parseId(listOf(first)[0]),
    counters: info.has('entries-added')
      ? [textOf(info.get('entries-added')), textOf(info.get('max-deleted-entry-id'))]
      : null,
    groups: groups.toSorted((one, other) => (one.name < other.name ? -1 : 1)),
  }
}

async function readGroup(
  server: RedisConnection,
  key: string,
  info: Map<RespReply, RespReply>,
): Promise<Group> {
  const name = textOf(info.get('name'))
  const entriesRead = info.get('entries-read') ?? null
  const consumers = listOf(await server.send(['XINFO', 'CONSUMERS', key, name]))
  return {
    name,
    lastDeliveredId: textOf(info.get('last-delivered-id')),
    entriesRead: entriesRead === null ? null : textOf(entriesRead),
    hasPending: info.get('pending') !== '0',
    consumers: consumers.map((consumer) => textOf(fieldsOf(consumer).get('name'))).toSorted(),
  }
}

const rangeCommand = (key: string, { start, end }: Range, count: number): RespCommand => [
  'XRANGE',
  key,
  formatId(start),
  formatId(end),
  'COUNT',
  String(count),
]

const entriesOf = (rows: RespReply): Entry[] =>
  listOf(rows)
    .map(listOf)
    .map(([id, fields]) => ({ id: parseId(id), fields: textsOf(fields) }))

/** Reads up to `count` pending entries of each group. */
function readPending(
  server: RedisConnection,
  key: string,
  groups: readonly string[],
  { start, end }: Range,
  count: number,
): Promise<PendingEntry[][]> {
  const readOne = async (group: string): Promise<PendingEntry[]> => {
    // Kvrocks 2.14 finds nothing if the end is an id.
    const rows = await server.send(['XPENDING', key, group, formatId(start), '+', String(count)])
    const now = Date.now()
    return listOf(rows)
      .map(textsOf)
      .map(([id, consumer = '', idleMs, deliveries = '']) => {
        return { id: parseId(id), group, consumer, deliveredAt: now - Number(idleMs), deliveries }
      })
      .filter(({ id }) => id <= end)
  }
  return Promise.all(groups.map(readOne))
}

const fieldsOf = (reply: RespReply): Map<RespReply, RespReply> => new Map(pairsOf(listOf(reply)))

function parseId(reply: RespReply | undefined): StreamId {
  const [ms = '', sequence = ''] = textOf(reply).split('-')
  return (BigInt(ms) << 64n) | BigInt(sequence)
}

const formatId = (id: StreamId): string => `${id >> 64n}-${BigInt.asUintN(64, id)}`
