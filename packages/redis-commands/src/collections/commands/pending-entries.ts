// The commands on the pending entries of a consumer group: XACK, XPENDING, XCLAIM and XAUTOCLAIM.
//
// `XAUTOCLAIM` looks up each pending entry that it examines in the stream. Outside a script, it returns its cursor after ten times `COUNT`
// entries, 3,000 entries or about 16 MiB of them, whichever comes first. These limits never stop it before `COUNT` entries.
import { NULL_ARRAY, type Reply } from '@quorate/protocol'
import { keywordOf, parseLong, syntaxError } from '../../arguments.ts'
import type { KeyCommands } from '../../command.ts'
import { type Handler, reading, writing } from '../command.ts'
import { Group } from '../groups/group.ts'
import type { PendingEntry } from '../groups/layout.ts'
import type { CollectionHost } from '../host.ts'
import { formatId, Stream, type StreamId } from '../stream.ts'
import { readAll } from '../tree/page-store.ts'
import { NO_BYTES } from '../../formats/page.ts'
import { openGroup, quoted, saveWithConsumer } from './group-arguments.ts'
import { LONG_MAX, longOf, refuse } from './parsing.ts'
import { idOrNull, parseBound, parseId, textOf } from './stream-arguments.ts'

const AUTOCLAIM_COUNT_DEFAULT = 100
const AUTOCLAIM_COUNT_MAX = Number(LONG_MAX / 16n)
/** XAUTOCLAIM examines at most this many pending entries for each one that it may return. */
const ATTEMPTS_PER_COUNT = 10
/** An ordinary program can look up this many entries of a stream, even if each has its own page, and this many bytes of them (16 MiB). */
const ATTEMPTS_MAX = 3_000
const ATTEMPTED_BYTES_MAX = 16_777_216

const idleOf = ({ deliveredAt }: PendingEntry, now: number): number => Math.max(0, now - deliveredAt)

const acknowledge: Handler = ([key, name = NO_BYTES, ...given], host) => {
  const group = Group.open(Stream.open(host, key), name)
  if (group === null) return 0
  const ids = given.map((id) => parseId(textOf(id)))
  group.readOwners(group.findPending(ids))
  const acknowledged = ids.filter((id) => group.removePending(id)).length
  group.save()
  return acknowledged
}

function summaryOf(group: Group): Reply {
  const bounds = group.pendingBounds()
  if (bounds === null) return [0, null, null, NULL_ARRAY]
  const owners = group.consumers().filter(({ pendingCount }) => pendingCount > 0)
  return [
    group.pendingCount,
    ...bounds.map(formatId),
    owners.map(({ name, pendingCount }) => [name, String(pendingCount)]),
  ]
}

const listPending: Handler = ([key = NO_BYTES, name = NO_BYTES, ...options], host) => {
  if (options.length === 0) return summaryOf(openGroup(host, key, name))
  if (options.length < 3 || options.length > 6) syntaxError()
  const hasIdle = keywordOf(options[0]) === 'IDLE'
  const idleMin = hasIdle ? longOf(options[1]) : 0
  const [first, last, amount, consumer] = options.slice(hasIdle ? 2 : 0)
  const count = longOf(amount)
  const [start, end] = [parseBound(textOf(first), 'start'), parseBound(textOf(last), 'end')]
  const group = openGroup(host, key, name)
  const owner = consumer && group.consumerNamed(consumer)
  if (owner === null || count <= 0) return []
  const found: PendingEntry[] = []
  for (const entry of group.pending({ owner, start, end, expected: count }))
    if (idleOf(entry, host.now) >= idleMin && found.push(entry) === count) break
  return readAll(found, (entry) => [
    formatId(entry.id),
    group.consumerAt(entry.owner).name,
    idleOf(entry, host.now),
    entry.deliveries,
  ])
}

interface ClaimOptions {
  isForced: boolean
  returnsIds: boolean
  deliveredAt: number
  /** A negative number means that the claim counts as a delivery, unless it only returns ids. */
  deliveries: bigint
  lastId: StreamId
}

function parseClaimOptions(options: readonly Buffer[], { now, clockLeadMs }: CollectionHost): ClaimOptions {
  const parsed = { isForced: false, returnsIds: false, deliveredAt: now, deliveries: -1n, lastId: 0n }
  for (let at = 0; at < options.length; at += 1) {
    const option = keywordOf(options[at])
    const hasValue = at + 1 < options.length
    const takeLong = (): bigint =>
      parseLong(options[(at += 1)] ?? NO_BYTES) ?? refuse(`ERR Invalid ${option} option argument for XCLAIM`)
    if (option === 'FORCE') parsed.isForced = true
    else if (option === 'JUSTID') parsed.returnsIds = true
    else if (option === 'IDLE' && hasValue) parsed.deliveredAt = now - Number(takeLong())
    else if (option === 'TIME' && hasValue) parsed.deliveredAt = Number(takeLong()) + clockLeadMs
    else if (option === 'RETRYCOUNT' && hasValue) parsed.deliveries = takeLong()
    else if (option === 'LASTID' && hasValue) parsed.lastId = parseId(textOf(options[(at += 1)]))
    else refuse(`ERR Unrecognized XCLAIM option ${quoted(options[at])}`)
  }
  // The client's clock may be ahead, so an impossible time is no error.
  if (parsed.deliveredAt < clockLeadMs || parsed.deliveredAt > now) parsed.deliveredAt = now
  return parsed
}

const replyOf = (stream: Stream, ids: readonly StreamId[], returnsIds: boolean): Reply =>
  returnsIds ? ids.map(formatId) : readAll(ids, (id) => stream.entryAt(id))

const claim: Handler = ([key = NO_BYTES, name = NO_BYTES, consumer = NO_BYTES, idle, ...rest], host) => {
  const group = openGroup(host, key, name)
  const { stream } = group
  const idleMin = longOf(idle, 'ERR Invalid min-idle-time argument for XCLAIM')
  const ids: StreamId[] = []
  for (let id = idOrNull(textOf(rest[0])); id !== null; id = idOrNull(textOf(rest[ids.length]))) ids.push(id)
  const options = parseClaimOptions(rest.slice(ids.length), host)
  const { progress } = group
  if (options.lastId > progress.lastDeliveredId)
    group.progress = { ...progress, lastDeliveredId: options.lastId }
  group.readOwners(group.findPending(ids))
  const exists = readAll(ids, (id) => stream.has(id))
  const claimed: StreamId[] = []
  let owner: number | undefined
  for (const [at, id] of ids.entries()) {
    const entry = group.pendingAt(id)
    if (exists[at] === false) group.removePending(id)
    else if (entry === null ? options.isForced : idleOf(entry, host.now) >= idleMin) {
      owner ??= group.touchConsumer(consumer, host.now)
      const counted = (entry?.deliveries ?? 1n) + (options.returnsIds ? 0n : 1n)
      const deliveries = options.deliveries < 0n ? counted : options.deliveries
      group.setPending({ id, owner, deliveredAt: options.deliveredAt, deliveries })
      claimed.push(id)
    }
  }
  const reply = replyOf(stream, claimed, options.returnsIds)
  saveWithConsumer(host, key, group, consumer)
  return reply
}

function parseAutoClaimOptions(options: readonly Buffer[]): { count: number; returnsIds: boolean } {
  const parsed = { count: AUTOCLAIM_COUNT_DEFAULT, returnsIds: false }
  const reason = 'ERR COUNT must be > 0'
  for (let at = 0; at < options.length; at += 1) {
    const option = keywordOf(options[at])
    if (option === 'COUNT') parsed.count = longOf(options[(at += 1)], reason)
    else if (option === 'JUSTID') parsed.returnsIds = true
    else syntaxError()
    if (parsed.count < 1 || parsed.count > AUTOCLAIM_COUNT_MAX) refuse(reason)
  }
  return parsed
}

/** Returns how many pending entries XAUTOCLAIM examines outside a script. A poll that needed a large program would write to the log. */
function attemptsOf({ collection, tree }: Stream, count: number): number {
  const fitting = Math.floor((ATTEMPTED_BYTES_MAX * tree.length) / collection.openedBytes)
  return Math.max(count, Math.min(count * ATTEMPTS_PER_COUNT, ATTEMPTS_MAX, fitting))
}

const autoClaim: Handler = ([key = NO_BYTES, name = NO_BYTES, consumer = NO_BYTES, ...rest], host) => {
  const idleMin = longOf(rest[0], 'ERR Invalid min-idle-time argument for XAUTOCLAIM')
  const start = parseBound(textOf(rest[1]), 'start')
  const { count, returnsIds } = parseAutoClaimOptions(rest.slice(2))
  const group = openGroup(host, key, name)
  const attempts = host.isInScript ? count * ATTEMPTS_PER_COUNT : attemptsOf(group.stream, count)
  const taken: PendingEntry[] = []
  const deleted: StreamId[] = []
  let examined = 0
  let cursor = 0n
  // The entry after the last examined one is the cursor.
  for (const entry of group.pending({
    start,
    expected: count + 1,
    limit: attempts + 1,
    readsEntries: true,
  })) {
    if (examined === attempts || taken.length + deleted.length === count) {
      cursor = entry.id
      break
    }
    examined += 1
    if (!group.stream.has(entry.id)) deleted.push(entry.id)
    else if (idleOf(entry, host.now) >= idleMin) taken.push(entry)
  }
  group.readOwners([...taken, ...group.findPending(deleted)])
  for (const id of deleted) group.removePending(id)
  let owner: number | undefined
  for (const { id, deliveries } of taken) {
    owner ??= group.touchConsumer(consumer, host.now)
    group.setPending({ id, owner, deliveredAt: host.now, deliveries: deliveries + (returnsIds ? 0n : 1n) })
  }
  const ids = taken.map(({ id }) => id)
  const claimed = replyOf(group.stream, ids, returnsIds)
  saveWithConsumer(host, key, group, consumer)
  return [formatId(cursor), claimed, deleted.map(formatId)]
}

export const pendingCommands: KeyCommands = {
  xack: writing(3, Infinity, acknowledge),
  xpending: reading(2, Infinity, listPending),
  xclaim: writing(5, Infinity, claim),
  xautoclaim: writing(5, Infinity, autoClaim),
}
