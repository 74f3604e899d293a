// The sizes that a partial sample estimates, for skewed data in one slot and in many, in memory and on disk.
import assert from 'node:assert/strict'
import { expect, it, vi } from 'vitest'
import type { HotReport } from '../../../src/index.ts'
import { TestCluster } from '../../support/cluster.ts'

vi.setConfig({ testTimeout: 60_000 })

const text = (bytes: Uint8Array): string => Buffer.from(bytes).toString()

/** The large entries are a tenth of all, hold most of the bytes, and sort last. */
const groups = [
  { prefix: 'cache:item:', count: 9_000, valueBytes: 10 },
  { prefix: 'user:profile:', count: 750, valueBytes: 1_500 },
  { prefix: 'user:visits:', count: 250, valueBytes: 1_500 },
]

async function filled(hashTag: string, place: 'memory' | 'disk') {
  const cluster = new TestCluster({ names: ['n1'] })
  const machine = await cluster.formed(place === 'disk' ? { memory: 300_000 } : {})
  const client = await cluster.client(machine.name)
  await cluster.wait(client.open())
  const entries = groups.flatMap(({ prefix, count, valueBytes }) =>
    Array.from({ length: count }, (_, at) => ({ key: `${prefix}${at}${hashTag}`, valueBytes })),
  )
  for (let from = 0; from < entries.length; from += 100)
    await cluster.wait(
      client.commands((sequence) =>
        entries.slice(from, from + 100).map(({ key, valueBytes }, at) => ({
          op: 'set',
          sequence: sequence + at,
          notAfter: Infinity,
          key: Buffer.from(key),
          value: { type: 'bytes', bytes: new Uint8Array(valueBytes) },
          condition: { type: 'always' },
          ttl: 0,
        })),
      ),
    )
  if (place === 'disk')
    await cluster.until(
      'all is on disk',
      () => machine.shard(1)?.checkpointIndex === machine.shard(1)?.lastIndex,
    )
  const node = machine.node ?? assert.fail('n1 does not run')
  const truthOf = (prefix: string): number =>
    entries.reduce(
      (sum, { key, valueBytes }) => sum + (key.startsWith(prefix) ? key.length + valueBytes + 64 : 0),
      0,
    )
  const sample = (ms: number, prefix?: string): Promise<HotReport> => cluster.wait(node.hotKeys(ms, prefix))
  return { sample, truthOf }
}

const rowOf = ({ largestPrefixes }: HotReport, wanted: string) =>
  largestPrefixes.find(({ prefix }) => text(prefix) === wanted) ?? assert.fail(`${wanted} is not listed`)

it.each([
  { slots: 'one slot', hashTag: '{all}', place: 'memory', ms: 250 },
  { slots: 'many slots', hashTag: '', place: 'memory', ms: 250 },
  { slots: 'many slots', hashTag: '', place: 'disk', ms: 700 },
] as const)(
  'a partial sample of $slots in $place estimates each prefix within a fifth',
  async ({ hashTag, place, ms }) => {
    const { sample, truthOf } = await filled(hashTag, place)
    const report = await sample(ms)
    expect(report).toMatchObject({ entries: 10_000, unsampledBytes: 0 })
    expect(report.entriesSeen).toBeLessThan(5_000)
    for (const prefix of ['user:', 'user:profile:', 'cache:']) {
      const { bytes, standardError } = rowOf(report, prefix)
      expect(Math.abs(bytes / truthOf(prefix) - 1), prefix).toBeLessThan(0.2)
      expect(standardError / bytes, prefix).toBeLessThan(0.1)
    }
    // A few large entries support no estimate.
    const { bytes, standardError } = rowOf(await sample(30), 'user:')
    expect(standardError / bytes).toBeGreaterThan(0.1)
  },
)

it('the beginning of a large slot on disk stands only for itself, and a whole sample is exact', async () => {
  const { sample, truthOf } = await filled('{all}', 'disk')
  const part = await sample(700)
  expect(rowOf(part, 'cache:').bytes).toBeLessThan(truthOf('cache:'))
  expect(rowOf(part, 'cache:').bytes).toBeGreaterThan(truthOf('cache:') / 5)
  expect(part.unsampledBytes).toBeGreaterThan(truthOf('') / 2)
  const whole = await sample(5_000, 'user:')
  expect(whole).toMatchObject({ entriesSeen: 10_000, unsampledBytes: 0 })
  expect(
    whole.largestPrefixes.map(({ prefix, bytes, standardError }) => [text(prefix), bytes, standardError]),
  ).toEqual(['user:', 'user:profile:', 'user:visits:'].map((prefix) => [prefix, truthOf(prefix), 0]))
})
