// The progress of moves counts only what has happened, and its total stays still.
import type { ClusterView, MoveView } from '@quorate/client'
import { expect, test } from 'vitest'
import { hostsInMap } from '../../src/operator/hosts.ts'
import { type MoveProgress, ProgressMeter } from '../../src/operator/progress.ts'
import { formatProgress } from '../../src/operator/progress-text.ts'
import { FakeAdmin, slotsView, moveView, nodeView } from '../../../inspection/test/support/fake-admin.ts'
import { shardMap } from '../../../inspection/test/support/reports.ts'

const MIB = 1_048_576
const sizes = { ofShard: () => 100 * MIB, onNode: () => 0 }

/** The hosts of shards 1 and 2 as the digits of their names, the moves, and the hosts in the client's map if that lags. */
type Moment = readonly [hosts: string, fields?: Partial<ClusterView>, mapped?: string]

const parseHosts = (text: string): string[][] =>
  text.split(' ').map((digits) => digits.split('').map((digit) => `n${digit}`))

/** Measures one moment each second. */
function measure(moments: readonly Moment[]): MoveProgress[] {
  const meter = new ProgressMeter(sizes)
  return moments.map(([hosts, fields, mapped = hosts], second) => {
    const replicas = parseHosts(hosts).flat()
    const nodes = [...new Set(replicas)].map((name) =>
      nodeView(name, { replicas: replicas.filter((one) => one === name).length }),
    )
    const view = { ...new FakeAdmin().current, nodes, ...fields }
    return meter.measure(view, hostsInMap(shardMap(parseHosts(mapped))), second * 1_000)
  })
}

const [first, second] = [moveView(1), moveView(2)]
const planned: Moment = ['234 234', { next: [first, second] }]
const running: Moment = ['1234 234', { underWay: [first] }]
const undoing: Moment = ['1234 234', { underWay: [{ ...first, cancelled: true }] }]
const onward = moveView(1, { nodes: ['n1', 'n2', 'n5'], coming: ['n5'], going: ['n3'] })
const growing = moveView(1, { nodes: ['n1', 'n2', 'n3', 'n4'], going: [] })
const rebuild: MoveView[] = [
  moveView(1, { nodes: ['n2', 'n3'], coming: [] }),
  moveView(1, { nodes: ['n2', 'n3', 'n4'], coming: [], going: [] }),
]

test.each<[string, Moment[], string]>([
  ['run between two views', [planned, ['123 123']], '0/2 2/2'],
  ['are cancelled before they start', [planned, ['234 234']], '0/2 0/0'],
  ['are rolled back', [running, undoing, ['234 234']], '0/1 0/1 0/0'],
  ['are rolled back between two views', [running, ['234 234']], '0/1 0/0'],
  ['are cancelled too late', [running, undoing, ['123 234']], '0/1 0/1 1/1'],
  ['reach the map late', [running, ['123 234', {}, '234 234'], ['123 234']], '0/1 0/1 1/1'],
  [
    'are rolled back, and the map still has the new replica',
    [['1234 234', { underWay: [growing] }], ['234 234', {}, '1234 234'], ['234 234']],
    '0/1 0/1 0/0',
  ],
  ['await a node', [planned, ['234 234', { awaitedNodes: ['n1'] }], planned, ['123 123']], '0/2 0/2 0/2 2/2'],
  ['are blocked', [planned, ['234 234', { waits: 'no quorum' }], planned, ['123 123']], '0/2 0/2 0/2 2/2'],
  ['would rebuild a replica, but are dropped', [['234 234', { next: rebuild }], ['234 234']], '0/1 0/0'],
  [
    'are rolled back to where a repair would lead',
    [
      [
        '1234 234',
        { underWay: [first], next: [moveView(1, { nodes: ['n2', 'n3', 'n4'], coming: [], going: ['n1'] })] },
      ],
      ['234 234'],
    ],
    '0/1 0/0',
  ],
  [
    'get another target',
    [
      planned,
      ['123 234', { next: [moveView(2, { nodes: ['n2', 'n3', 'n5'], coming: ['n5'] })] }],
      ['123 235'],
    ],
    '0/2 1/2 2/2',
  ],
  [
    'take two steps',
    [
      ['1234 234', { underWay: [first], next: [onward] }],
      ['1235 234', { underWay: [onward] }, '234 234'],
      ['125 234'],
    ],
    '0/2 1/2 2/2',
  ],
])('only moves that have happened count as done, if moves %s', (_, moments, expected) => {
  expect(
    measure(moments)
      .map(({ movesDone, moves }) => `${movesDone}/${moves}`)
      .join(' '),
  ).toBe(expected)
})

const copying = (fields: Partial<MoveView>): Moment => [
  '1234 234',
  { underWay: [{ ...first, ...fields }], next: [second] },
]
const copied = (mebibytes: number): Moment => copying({ bytes: 100 * MIB, copiedBytes: mebibytes * MIB })

test('the total keeps its size if a shard grows, or if the view no longer names the receiving node', () => {
  const grown = copying({ bytes: 120 * MIB, copiedBytes: 60 * MIB })
  expect(
    measure([planned, copying({ coming: [] }), grown]).map(({ bytes, bytesDone }) => [
      bytesDone / MIB,
      bytes / MIB,
    ]),
  ).toEqual([
    [0, 200],
    [0, 200],
    [50, 200],
  ])
})

test('the estimate leaves out the bytes that had arrived before the wait began', () => {
  expect(measure([60, 70, 80].map(copied)).map(formatProgress).at(-1)).toBe(
    '0 of 2 moves done, 80 MiB of 200 MiB, about 12 s left; shard 1 to n1: 80 MiB of 100 MiB, 10 MiB/s',
  )
})

test('a copy stands still after five seconds without a byte, even if views lack its figures', () => {
  const moments = [copied(0), copied(10), ...Array.from({ length: 5 }, () => copying({})), copied(11)]
  expect(
    measure(moments)
      .slice(-3)
      .map(({ copies, secondsLeft }) => [copies[0]?.stalledSeconds, secondsLeft !== null]),
  ).toEqual([
    [undefined, true],
    [5, false],
    [undefined, true],
  ])
})

test('a copy that starts again gets a new rate', () => {
  expect(measure([50, 60, 0, 5].map(copied)).map(({ copies }) => copies[0]?.bytesPerSecond)).toEqual([
    null,
    10 * MIB,
    null,
    5 * MIB,
  ])
})

/** Shard 2 has `slots` of the slots that it is to get. */
const split = (slots: number, slotsPlanned: number, copiedBytes?: number): Moment => {
  const left = slotsPlanned - slots
  const underWay =
    copiedBytes === undefined
      ? []
      : [{ move: 7, from: 1, to: 2, left, back: false, bytes: 90 * MIB, copiedBytes }]
  return [
    '234 234',
    { slots: { ...slotsView([16_384 - slots, 16_384 - slotsPlanned], [slots, slotsPlanned]), underWay } },
  ]
}

test('cancelled slots do not count as moved, but those that still arrive do', () => {
  expect(
    measure([split(0, 2_080), split(1_100, 2_080), split(1_150, 1_150), split(1_185, 1_185)]).map(
      formatProgress,
    ),
  ).toEqual([
    '0 of 2080 slots moved',
    '1100 of 2080 slots moved',
    '1150 of 2080 slots moved, 930 cancelled',
    '1185 of 2080 slots moved, 895 cancelled',
  ])
})

test('one large slot shows its bytes, its rate and an estimate', () => {
  expect(
    measure([0, 10, 20].map((mebibytes) => split(0, 1, mebibytes * MIB)))
      .map(formatProgress)
      .at(-1),
  ).toBe('0 of 1 slot moved, about 7 s left; shard 1 to shard 2: 20 MiB of 90 MiB, 10 MiB/s')
})
