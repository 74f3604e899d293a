// The commands that change how many shards there are and which slots they have, against a cluster that the test makes up.
import type { ClusterView } from '@quorate/client'
import { beforeEach, describe, expect, test } from 'vitest'
import { openTerminal, type Terminal } from '../support/fake-cache.ts'
import { nodeStatus, shardMap, shardStatus, answered } from '../../../inspection/test/support/reports.ts'

type SlotsView = NonNullable<ClusterView['slots']>
type Allocation = SlotsView['shards'][number]

const allocation = (
  shard: number,
  slots: number,
  slotsPlanned = slots,
  fields: Partial<Allocation> = {},
): Allocation => ({
  shard,
  state: 'open',
  weight: 1,
  slots,
  slotsPlanned,
  ...fields,
})

const slotsView = (fields: Partial<SlotsView> = {}): SlotsView => ({
  shards: [allocation(1, 8_192), allocation(2, 8_192)],
  underWay: [],
  left: 0,
  done: 0,
  least: 0,
  spread: [1, 1],
  maxPauseMs: 1_000,
  waits: null,
  ...fields,
})

const grown = slotsView({
  shards: [
    allocation(1, 8_192, 5_470),
    allocation(2, 8_192, 5_453),
    allocation(3, 0, 5_461, { state: 'planned' }),
  ],
  left: 5_461,
  least: 5_461,
  spread: [0.998_4, 1.001_5],
})

const sentences = `will be created: shard 3
5461 slots will move, 33 % of the total; this is the minimum
each shard will then have 100 % to 100 % of its weighted share of the slots
`

let terminal: Terminal

beforeEach(() => {
  terminal = openTerminal()
  const { cache } = terminal
  cache.map = shardMap([['n1'], ['n1']])
  cache.reports = [
    answered(
      nodeStatus(
        'n1',
        [0, 1, 2].map((group) => shardStatus(group, 'leader')),
      ),
    ),
  ]
  cache.admin.follows = ({ shards }) => (shards === undefined ? {} : { slots: grown })
})

describe('shard', () => {
  test('shard add shows how many slots will move and the minimum, and needs a confirmation', async () => {
    expect(await terminal.type('shard', 'add', '--dry-run')).toEqual({
      code: 10,
      err: '',
      out: `SHARD  WEIGHT  SLOTS  PLANNED
1      1       8192   5470
2      1       8192   5453
3      1       0      5461     planned
${sentences}`,
    })
    expect((await terminal.type('shard', 'add')).code).toBe(2)
    expect(terminal.cache.admin.requests).toEqual([])
    expect(await terminal.type('shard', 'add', '--yes', '--max-pause', '200ms')).toEqual({
      code: 0,
      err: sentences,
      out: 'done; 5461 slots pending: quorate rebalance status --watch\n',
    })
    expect(terminal.cache.admin.requests).toEqual([
      { shards: { do: 'add', count: 1, weight: 1 }, maxPauseMs: 200 },
    ])
  })

  test('a move of a few slots is not rounded down to 0 %', async () => {
    const few = slotsView({
      shards: [allocation(1, 8_192, 8_187), allocation(2, 8_192, 8_197)],
      left: 5,
      least: 4,
    })
    terminal.cache.admin.follows = () => ({ slots: few })
    const { err } = await terminal.type('shard', 'move', '--from', '1', '--to', '2', '--count', '5', '--yes')
    expect(err).toContain('5 slots will move, 0.031 % of the total; the minimum is 4\n')
  })

  test.each<readonly [string, object]>([
    ['add --count 3 --weight 0.5', { do: 'add', count: 3, weight: 0.5 }],
    ['remove 2', { do: 'remove', shard: 2 }],
    ['split 2', { do: 'split', shard: 2 }],
    ['merge 2 1', { do: 'merge', shard: 2, into: 1 }],
    ['weight 2 0.25', { do: 'weight', shard: 2, weight: 0.25 }],
    ['move --from 1 --to 2 --count 100', { do: 'move', from: 1, to: 2, slots: 100 }],
    ['move --to 2 --slots 7,3-5', { do: 'move', to: 2, slots: [3, 4, 5, 7] }],
  ])('"shard %s" sends the matching request', async (words, shards) => {
    expect(await terminal.type('shard', ...words.split(' '), '--yes')).toMatchObject({ code: 0 })
    expect(terminal.cache.admin.requests).toEqual([{ shards }])
  })

  test.each([
    'add --count 0',
    'add --weight 0',
    'remove meta',
    'remove',
    'merge 2',
    'weight 2 -1',
    'move --to 2',
    'move --to 2 --from 1',
    'move --to 2 --from 1 --slots 5',
    'move --to 2 --slots 5-3',
    'move --to 2 --slots 16384',
  ])('"shard %s" is refused with exit code 2', async (words) => {
    expect(await terminal.type('shard', ...words.split(' '), '--yes')).toMatchObject({ code: 2 })
    expect(terminal.cache.admin.requests).toEqual([])
  })
})

describe('slot moves', () => {
  const half = slotsView({
    shards: [
      allocation(1, 8_000, 7_000),
      allocation(2, 8_384, 9_384),
      allocation(4, 0, 0, { state: 'leaving', weight: 0 }),
    ],
    underWay: [
      { move: 9, from: 1, to: 2, left: 256, back: false },
      { move: 11, from: 2, to: 1, left: 3, back: true },
      { move: 12, from: 4, to: 1, left: 0, back: false },
    ],
    left: 1_000,
    done: 500,
    waits: 'something is in the way',
  })

  test('rebalance status shows the planned slots and the slot moves in progress', async () => {
    const { admin } = terminal.cache
    admin.current = { ...admin.current, slots: half }
    const { out } = await terminal.type('rebalance', 'status')
    expect(out).toContain(`
SHARD  WEIGHT  SLOTS  PLANNED
1      1       8000   7000
2      1       8384   9384
4      -       0      0        leaving
shard 1 to 2: 256 slots left
shard 2 to 1: 3 slots left, rolling back
shard 4 to 1: cleaning up
`)
    expect(out).toContain('slot moves are blocked: something is in the way\n')
    expect(out).not.toContain('no moves in progress')
  })

  test('rebalance plan suggests a slot move if one shard holds far more bytes than the others', async () => {
    const { cache } = terminal
    const reportOf = (bytes: number): (typeof cache.reports)[number] =>
      answered(
        nodeStatus('n1', [
          shardStatus(0, 'leader'),
          shardStatus(1, 'leader', { slots: 8_192, bytes }),
          shardStatus(2, 'leader', { slots: 8_192, bytes: 100_000_000 }),
        ]),
      )
    cache.admin.current = { ...cache.admin.current, slots: slotsView() }
    cache.reports = [reportOf(100_000_000)]
    expect(await terminal.type('rebalance', 'plan')).toMatchObject({ code: 0, out: 'nothing will move\n' })
    cache.reports = [reportOf(900_000_000)]
    const { code, out } = await terminal.type('rebalance', 'plan', '-o', 'json')
    expect(code).toBe(10)
    const { change } = JSON.parse(out) as { readonly change: unknown }
    expect(change).toEqual({ shards: { do: 'move', from: 1, to: 2, slots: 3_641 } })
    const applied = await terminal.type('rebalance', 'apply', '--yes')
    expect(applied.err).toContain('shard 1 has 1.8 times its share of the bytes: 3641 slots of its 8192')
    expect(cache.admin.requests).toEqual([change])
  })

  test('moves, doctor and the confirmation of a change all mention pending slot moves', async () => {
    const { admin } = terminal.cache
    admin.current = { ...admin.current, slots: half }
    expect((await terminal.type('moves')).out).toContain('shard 1 to 2: 256 slots left\n')
    expect((await terminal.type('doctor')).out).toContain('slot moves are blocked: something is in the way\n')
    const plan = await terminal.type('rebalance', 'plan')
    expect(plan).toMatchObject({
      code: 10,
      out: expect.stringContaining('1000 slots will move to other shards\n'),
    })
    admin.current = { ...admin.current, paused: true }
    admin.follows = () => ({ paused: false })
    expect((await terminal.type('rebalance', 'resume', '--yes')).err).toBe(
      '1000 slots will move to other shards\n',
    )
  })

  test('rebalance cancel promises no number of slots, because the running batch may still arrive', async () => {
    const { admin } = terminal.cache
    admin.current = { ...admin.current, slots: half }
    admin.follows = () => ({ slots: slotsView() })
    expect((await terminal.type('rebalance', 'cancel', '--yes')).err).toBe(
      'manually requested moves will be cancelled\nslots that are being moved may still arrive; the others will stay in their current shards\n',
    )
  })

  test('rebalance status --watch waits for slot moves, and prints a line for each step', async () => {
    const { admin } = terminal.cache
    const { current } = admin
    admin.way = [
      { ...current, slots: { ...half, waits: null } },
      {
        ...current,
        slots: {
          ...half,
          waits: null,
          left: 400,
          done: 1_100,
          shards: [allocation(1, 7_400, 7_000), allocation(2, 8_984, 9_384)],
        },
      },
      { ...current, slots: slotsView({ shards: [allocation(1, 7_000), allocation(2, 9_384)] }) },
    ]
    expect(await terminal.type('rebalance', 'status', '--watch')).toMatchObject({
      code: 0,
      out: expect.stringMatching(
        /^500 of 1500 slots moved\n1100 of 1500 slots moved\n1500 of 1500 slots moved\n/,
      ),
    })
  })

  test('rebalance status --watch exits 1 and reports the remaining slots if their moves are blocked', async () => {
    const { admin } = terminal.cache
    admin.current = { ...admin.current, slots: half }
    expect(await terminal.type('rebalance', 'status', '--watch')).toMatchObject({
      code: 1,
      err: 'not all moves finished: 1000 slots did not move: something is in the way\n',
    })
  })
})
