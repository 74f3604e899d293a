// The verdict of the run `soak`.
import { expect, it } from 'vitest'
import { compareSamples, kindOfFile, type Reading } from '../../../src/real/named-runs/soak/growth.ts'

const compare = (kind: Reading['kind'], valueAt: (minute: number) => number | null) =>
  compareSamples(
    Array.from({ length: 45 }, (_, index) => {
      const value = valueAt(index + 1)
      return value === null ? [] : [{ name: 'figure', kind, value }]
    }),
  )[0]

it('a heap that leaks a fifth of a MiB each minute has grown', () => {
  expect(compare('heap', (minute) => 40 + minute / 5)).toMatchObject({
    early: 42.6,
    late: 48.6,
    hasGrown: true,
  })
})

it('neither the first ten minutes nor a single peak count as growth', () => {
  expect(compare('heap', (minute) => (minute === 45 ? 900 : 10 * Math.min(minute, 10)))?.hasGrown).toBe(false)
})

it('a kind of file that appears late has grown from nothing', () => {
  expect(compare('files', (minute) => (minute > 20 ? 5_000 : null))).toMatchObject({
    early: 0,
    hasGrown: true,
  })
})

it('a rising latency is reported, but is no violation', () => {
  expect(compare('latency', (minute) => minute)).toMatchObject({ early: 13, late: 43, hasGrown: false })
})

it("LevelDB's kinds of files are counted apart", () => {
  const files = ['state/000012.ldb', 'state/MANIFEST-000002', 'state/LOG', 'log/7', 'plan']
  expect(files.map(kindOfFile)).toEqual([
    'state/*.ldb',
    'state/MANIFEST-*',
    'state/LOG',
    'log/',
    'small files',
  ])
})
