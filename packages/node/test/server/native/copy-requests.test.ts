// A client gets copies of shards only with the right to read all keys, and they end with its connection.
import type { CopyAnswer, ShardCopyRequest, Right } from '@quorate/protocol'
import { expect, it } from 'vitest'
import { anonymousAdmin } from '../../../src/access/access.ts'
import type { Caller } from '../../../src/access/caller.ts'
import { CopyRequests } from '../../../src/server/native/copy-requests.ts'
import type { RaisedVersions, ServedShard, ServedCopy } from '../../../src/server/service.ts'
import { unwatched } from '../../support/no-watches.ts'
import { OverloadCounts, type Rejection } from '../../../src/base/overloads.ts'

const slots = new Uint8Array(2048).fill(0xff)
const begin: ShardCopyRequest = { type: 'begin', group: 1, slots }
const raise: ShardCopyRequest = { type: 'raise', group: 1, ahead: 0 }

const holder = (rights: readonly Right[], prefixes: readonly string[] | null = null): Caller => ({
  name: 'a token',
  signingKey: new Uint8Array(32),
  rights: new Set(rights),
  prefixes: prefixes?.map((prefix) => Buffer.from(prefix)) ?? null,
})

function desk(
  opened: Promise<void> = Promise.resolve(),
  raised: RaisedVersions | Rejection = { lastVersion: 5, clock: 6 },
  { entries = [], readsClasses = true } = {},
) {
  const closed: number[] = []
  const noted: string[] = []
  const shown: string[] = []
  const copy: ServedCopy = {
    index: 7,
    content: { clock: 1, lastVersion: 2, slots, count: 0, bytes: 0 },
    next: async () => ({ entries, isLast: true }),
    close: () => void closed.push(7),
  }
  const shard: ServedShard = {
    isLeader: true,
    leaderTime: 1,
    clock: 1,
    read: ({ answers }) => answers([]),
    locks: { table: null },
    watch: unwatched,
    relaxedRead: () => expect.fail('a copy needs a linearizable read'),
    write: () => expect.fail('nobody writes'),
  }
  const requests = new CopyRequests({
    service: {
      shard: () => shard,
      isMapped: () => true,
      leaderHint: () => null,
      copyShard: async () => {
        await opened
        return copy
      },
      raiseVersions: async () => raised,
    },
    denied: ({ name }, right) => void noted.push(`${name} wanted ${right}`),
    audit: ({ name }, { type, group }) => void noted.push(`${name}: ${type} ${group}`),
    sendMap: () => void shown.push('the newest map'),
    localOnlyMessage: () => 'go there',
    overloads: new OverloadCounts(),
    readsClasses,
  })
  return { requests, closed, noted, shown }
}

const codeOf = (answer: CopyAnswer): string => (answer.type === 'refused' ? answer.code : answer.type)

it('a backup needs the right to read all keys, and a restore needs the rights to administer and write all keys', async () => {
  const cases: readonly [Caller, string, string][] = [
    [anonymousAdmin, 'begun', 'raised'],
    [holder(['read']), 'begun', 'NOT_ALLOWED'],
    [holder(['read'], ['user:']), 'NOT_ALLOWED', 'NOT_ALLOWED'],
    [holder(['admin']), 'NOT_ALLOWED', 'NOT_ALLOWED'],
    [holder(['write']), 'NOT_ALLOWED', 'NOT_ALLOWED'],
    [holder(['admin', 'write']), 'NOT_ALLOWED', 'raised'],
    [holder(['admin', 'write'], ['user:']), 'NOT_ALLOWED', 'NOT_ALLOWED'],
  ]
  for (const [caller, copied, raised] of cases) {
    const { requests, noted } = desk()
    expect([
      codeOf(await requests.answer(begin, caller)),
      codeOf(await requests.answer(raise, caller)),
    ]).toEqual([copied, raised])
    expect(noted).toHaveLength(2)
  }
})

it('a backup copy that opens after its client has disconnected is closed at once', async () => {
  let open = (): void => undefined
  const { requests, closed } = desk(new Promise((resolve) => (open = resolve)))
  const answer = requests.answer(begin, anonymousAdmin)
  requests.close()
  expect(closed).toEqual([])
  open()
  await answer
  expect(closed).toEqual([7])
})

it('a backup copy is closed when its token loses the right to read all keys', async () => {
  const { requests, closed } = desk()
  expect(codeOf(await requests.answer(begin, holder(['read'])))).toBe('begun')
  const next: ShardCopyRequest = { type: 'next', copy: 1 }
  expect(codeOf(await requests.answer(next, holder(['read'])))).toBe('entries')
  expect(codeOf(await requests.answer(next, holder(['read'], ['user:'])))).toBe('NOT_ALLOWED')
  expect(closed).toEqual([7])
})

it('a client that raises versions is first sent the newest map, unless the request is refused', async () => {
  const { requests, shown } = desk()
  expect(codeOf(await requests.answer(raise, anonymousAdmin))).toBe('raised')
  expect(shown).toEqual(['the newest map'])
  const busy = desk(Promise.resolve(), 'not_ready')
  expect([codeOf(await busy.requests.answer(raise, anonymousAdmin)), busy.shown]).toEqual(['OVERLOADED', []])
})

it.each([
  [true, 'kept'],
  [false, undefined],
])('a copy has classes only if the client reads them (%s)', async (readsClasses, entryClass) => {
  const entry = { key: Uint8Array.of(1), value: Uint8Array.of(0), version: 1, expiresAt: 0, pinned: true }
  const { requests } = desk(undefined, undefined, {
    entries: [{ ...entry, entryClass: 'kept' }],
    readsClasses,
  })
  await requests.answer(begin, anonymousAdmin)
  const page = await requests.answer({ type: 'next', copy: 1 }, anonymousAdmin)
  expect(page).toEqual({ type: 'entries', entries: [{ ...entry, entryClass }], isLast: true })
})
