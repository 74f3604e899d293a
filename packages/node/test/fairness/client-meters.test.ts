// The recent work of clients, and the saturation that it explains.
import { expect, test } from 'vitest'
import { ClientMeters, CLOSED_GROUPS_MAX } from '../../src/fairness/client-meters.ts'
import { SaturationDetector } from '../../src/fairness/saturation.ts'

const open = (meters: ClientMeters, address: string, name: string | null = null) =>
  meters.open(() => ({ protocol: 'redis', address, token: null, name, link: null }))

test('steady work shows as its rate, and overtakes greater work that has ended', () => {
  const meters = new ClientMeters(0)
  open(meters, 'earlier:1').charge(20_000_000)
  const steady = open(meters, 'steady:1')
  for (let now = 0; now <= 30_000; now += 100) {
    meters.tick(now)
    steady.charge(10_000)
  }
  expect(steady.workMsPerSecond).toBeCloseTo(100, -1)
  expect(meters.busiest.map(({ address }) => address)).toEqual(['steady:1', 'earlier:1'])
})

test.each([
  ['one host', (at: number) => [`app:${at}`, null]],
  ['numbered names on many hosts', (at: number) => [`app${at}:1`, `report-${at}`]],
])('150 connections of %s count as one client, under the busiest address', (_, identityOf) => {
  const meters = new ClientMeters(0)
  open(meters, 'web:1').charge(100_000)
  for (let at = 0; at < 150; at += 1) open(meters, ...identityOf(at)).charge(at === 7 ? 6_000 : 5_000)
  expect(meters.groups()).toMatchObject([
    { address: identityOf(7)[0], connections: 150 },
    { address: 'web:1' },
  ])
})

test('a named client that has connected again keeps its work, under the address that is open', () => {
  const meters = new ClientMeters(0)
  const first = open(meters, 'app:1', 'report')
  first.charge(499_600)
  first.close()
  open(meters, 'app:2', 'report')
  expect(meters.groups()).toMatchObject([{ address: 'app:2', connections: 1, workMsPerSecond: 100 }])
})

test('the work of closed connections stays for a while, and takes bounded memory', () => {
  const meters = new ClientMeters(0)
  const gone = open(meters, 'gone:1')
  gone.charge(499_800)
  gone.close()
  gone.close()
  gone.charge(500_000)
  for (let host = 0; host < 1_000; host += 1) open(meters, `host${host}:1`).close()
  expect(meters.groups()[0]).toMatchObject({ address: 'gone:1', connections: 0, workMsPerSecond: 200 })
  expect(meters.groups().length).toBeLessThanOrEqual(CLOSED_GROUPS_MAX)
  meters.tick(3_000)
  expect(meters.groups()).toEqual([])
})

test.each([
  { busy: 0.85, seconds: 3, work: 800, isBusy: false, thread: 'main' },
  { busy: 0.1, seconds: 3, work: 800, isBusy: true, thread: 'worker' },
  { busy: 0.75, seconds: 9, work: 800, isBusy: false, thread: undefined },
  { busy: 1, seconds: 2, work: 800, isBusy: false, thread: undefined },
  { busy: 1, seconds: 9, work: 20, isBusy: false, thread: undefined },
])(
  'a node that is $busy busy for $seconds s, with $work ms/s of clients, has the full thread $thread',
  (row) => {
    let now = 0
    const detector = new SaturationDetector({
      effort: { busyMs: () => row.busy * now },
      fairQueuing: { meters: { workMsPerSecond: row.work } },
      largePrograms: row,
    })
    for (; now <= row.seconds * 1_000; now += 100) detector.tick(now)
    expect(detector.statusAt(now).saturation?.thread).toBe(row.thread)
    expect(detector.statusAt(now + 600_000)).toEqual({})
  },
)
