// The judge of the workload `whole-commands` finds each broken promise, and accepts its harmless lookalikes.
import { describe, expect, it } from 'vitest'
import type { Violation } from '../../../src/shared/check/violation.ts'
import {
  checkAudit,
  checkPipeline,
  FlushChecker,
  type FlushRound,
  type FlushView,
  type WriteEnd,
} from '../../../src/shared/check/whole-commands.ts'
import { readInPage } from '../../../src/shared/history/history.ts'
import { SeededRandom } from '../../../src/shared/seeded-random.ts'
import { accountGroups, drawChange } from '../../../src/shared/workload/account-commands.ts'
import { endOf, valuesIn } from '../../../src/shared/workload/plain-port-client.ts'

const read = readInPage({
  process: 'c1',
  key: 'k',
  seen: null,
  callMs: 0,
  returnMs: 1,
  position: null,
  shard: null,
})
const messagesOf = (violations: readonly Violation[]): string[] => violations.map(({ message }) => message)

describe('audits', () => {
  it('accept whole transfers, and find half of one', () => {
    expect(checkAudit(read, valuesIn('["-7", nil, "7"]').map(Number))).toEqual([])
    expect(messagesOf(checkAudit(read, valuesIn('["-7", nil, nil]').map(Number)))).toEqual([
      'half of a command: c1 saw k add up to -7',
    ])
  })

  it('accept a whole MSET, and find every beginning of one and every rest that a DEL leaves', () => {
    const random = new SeededRandom(1, 'accounts')
    const { wide } = accountGroups('', { wideKeys: 50, wideAccounts: 10 })
    const commands = Array.from({ length: 20 }, () => drawChange(random, wide)).flat()
    const balances =
      commands.find(([name]) => name === 'MSET')?.filter((one) => typeof one === 'number') ?? []
    expect(balances).toHaveLength(10)
    expect(checkAudit(read, balances)).toEqual([])
    for (let at = 1; at < balances.length; at += 1)
      for (const part of [balances.slice(0, at), balances.slice(at)])
        expect(checkAudit(read, part)).toHaveLength(1)
  })
})

describe('pipelines', () => {
  const seen = (hasFlag: boolean, hasData: boolean, ...data: WriteEnd[]): string[] =>
    messagesOf(checkPipeline({ data, views: [{ read, hasFlag, hasData }] }))

  it('may show nothing, the data alone, or both', () => {
    expect([seen(false, false, 'done'), seen(false, true, 'done'), seen(true, true, 'done')].flat()).toEqual(
      [],
    )
  })

  it.each(['done', 'lost'] as const)('must not show the flag before data whose write is %s', (end) => {
    expect(seen(true, false, 'done', end)).toEqual(['a reordered pipeline: k was set before its data'])
  })

  it.each(['refused', 'failed'] as const)('go on after a write that has %s', (end) => {
    expect(seen(true, false, 'done', end)).toEqual([])
  })
})

describe('flushes', () => {
  const view = (keysLeft: number, hasMarker: boolean): FlushView => ({ read, keysLeft, hasMarker })
  const good: FlushRound = {
    keys: 6,
    isTransaction: false,
    flush: 'done',
    marker: 'done',
    views: [view(6, false), view(0, false), view(0, true)],
    last: view(0, true),
  }
  const judged = (...rounds: Partial<FlushRound>[]): string[] => {
    const checker = new FlushChecker()
    return rounds.flatMap((round) => messagesOf(checker.check({ ...good, ...round })))
  }
  const unknown = { flush: 'lost', marker: 'lost', views: [], last: view(6, false) } as const
  const markerGone = { views: [], last: view(0, false) }

  it.each<[string, Partial<FlushRound>]>([
    ['an atomic flush', {}],
    ['a write after a flush that was refused', { flush: 'refused', views: [], last: view(6, true) }],
    [
      'a failed flush that lands after the write',
      { flush: 'failed', views: [view(6, true)], last: view(0, false) },
    ],
    ['a lost flush without an effect', unknown],
  ])('accept %s', (_, round) => {
    expect(judged(round)).toEqual([])
  })

  it.each<[string, Partial<FlushRound>]>([
    ['3 of 6 keys were left', { views: [view(3, false)] }],
    ['2 of 6 keys were left', { ...unknown, last: view(2, false) }],
    ['6 keys outlived its acknowledgement', { last: view(6, true) }],
    ['beside keys from before it', { views: [view(6, true)] }],
    ['beside keys from before it', { ...unknown, isTransaction: true, last: view(6, true) }],
    ['a write straight after a flush is gone', markerGone],
    ['answered that nothing was done', { flush: 'refused' }],
    ['the flush of a MULTI was seen without its write', { isTransaction: true }],
  ])('find a round in which: %s', (message, round) => {
    expect(judged(round)).toEqual([expect.stringContaining(message)])
  })

  it('let an atomic flush of unknown outcome explain one later loss, unless it was seen to land', () => {
    expect(judged(unknown, markerGone)).toEqual([])
    expect(judged(unknown, markerGone, markerGone)).toHaveLength(1)
    expect(judged({ ...unknown, last: view(0, true) }, markerGone)).toHaveLength(1)
    expect(judged(unknown, { views: [view(3, false)] })).toHaveLength(1)
  })
})

it.each([
  ['+OK', 'done'],
  ['-ERR NO_LEADER: none; nothing was done', 'refused'],
  ['-ERR TIMEOUT: late; it may have been done', 'failed'],
  ['-CLOSED', 'lost'],
])('a write with the reply %s is %s', (reply, end) => {
  expect(endOf(reply)).toBe(end)
})
