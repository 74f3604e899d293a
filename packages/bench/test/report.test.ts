import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import {
  type Measurement,
  Results,
  aloneTable,
  baselineTable,
  everyKeyOnce,
  formatNumber,
  checkGoal,
  lineName,
  median,
  pairedRatio,
  parseBenchOptions,
  randomKeys,
  skewedKeys,
  summarise,
  targets,
} from '../src/index.ts'
import { combined } from '../src/load/redis-benchmark.ts'

function measured(system: Measurement['system'], run: number, perSecond: number, p50Ms = 1): Measurement {
  return {
    system,
    kind: 'write',
    outstanding: 256,
    run,
    perSecond,
    p50Ms,
    p99Ms: 2,
    maxMs: 3,
    failed: 0,
    lightClient: true,
    lightReads: 50,
    leaders: [1, 0, 0],
    shards: 8,
    keys: 10_000,
    servers: null,
    foreignCpu: 0,
    serverCpuUs: 1,
  }
}

test('everyKeyOnce returns every key exactly once', () => {
  const next = everyKeyOnce(3)
  expect([next(), next(), next(), next()]).toEqual(['key-00000000', 'key-00000001', 'key-00000002', null])
})

test('randomKeys gives the same sequence for the same seed, and covers all keys of the range', () => {
  const draw = (seed: number) => {
    const next = randomKeys(10, seed)
    return Array.from({ length: 500 }, () => next())
  }
  expect(draw(7)).toEqual(draw(7))
  expect(draw(7)).not.toEqual(draw(8))
  expect(new Set(draw(0)).size).toBe(10)
})

test("skewed keys follow Zipf's law, and stay within the range", () => {
  const next = skewedKeys(100, 7)
  const counts = new Map<string | null, number>()
  for (let draw = 0; draw < 50_000; draw++) {
    const key = next()
    counts.set(key, (counts.get(key) ?? 0) + 1)
  }
  expect(counts.size).toBe(100)
  // The weights of 100 keys add up to 5.29.
  expect(Number(counts.get('key-00000000')) / 50_000).toBeCloseTo(1 / 5.29, 2)
  expect(Number(counts.get('key-00000009')) / 50_000).toBeCloseTo(10 ** -0.99 / 5.29, 2)
})

test('the name of a benchmark line encodes its kind, its clients and the operations in flight per client', () => {
  const names = ['write-256', 'write-16x64', 'redis-pipeline-8', 'redis-get-50', 'redis-set-50x16']
  const { loadSpecs } = parseBenchOptions(['--lines', names.join()])
  expect(loadSpecs).toEqual([
    { kind: 'write', outstanding: 256 },
    { kind: 'write', outstanding: 1_024, clients: 16 },
    { kind: 'redis-pipeline', outstanding: 8 },
    { kind: 'redis-get', outstanding: 50, clients: 50 },
    { kind: 'redis-set', outstanding: 800, clients: 50 },
  ])
  expect(loadSpecs.map(lineName)).toEqual(names)
})

test('a benchmark run with the light client is compared with the same load without the light client', () => {
  const results = new Results(undefined, {})
  const { loadSpecs } = parseBenchOptions(['--alone-too'])
  for (const [index, work] of loadSpecs.entries()) {
    results.addLoad({ ...measured('quorate', 1, 95 - 40 * index), ...work })
    results.addLoad({ ...measured('quorate', 1, 100), ...work, lightClient: false })
  }
  expect(aloneTable(results, loadSpecs, ['quorate'])).toMatch(/16 clients +quorate +55 +100 +0\.550 /)
  const figures = targets
    .filter(({ label }) => label.includes('light client'))
    .map(({ first }) => first.figure(results))
  expect(figures).toEqual([0.95, 0.55, 0.15])
})

test('the default benchmark loads run with the light client, and measure every target of the Redis port', () => {
  const results = new Results(undefined, {})
  const { loadSpecs, lightClient } = parseBenchOptions([])
  expect([lightClient, parseBenchOptions(['--alone']).lightClient]).toEqual([true, false])
  for (const work of loadSpecs) {
    results.addLoad({ ...measured('quorate', 1, 35), ...work })
    results.addLoad({ ...measured('redis', 1, 100), ...work })
  }
  const verdicts = targets
    .filter(({ label }) => label.startsWith('Redis port'))
    .map((target) => checkGoal(target, target.first, results))
  expect(verdicts).toEqual(['met', 'not met', 'met', 'met', 'met'])
})

test('the rate of a mixed load counts until its last command has ended, and its latencies are the highest', () => {
  const reads = { requests: 700, perSecond: 1_400, p50Ms: 1, p99Ms: 9, maxMs: 9, failed: 0 }
  const writes = { requests: 300, perSecond: 150, p50Ms: 4, p99Ms: 6, maxMs: 20, failed: 0 }
  expect(combined([reads, writes])).toEqual({ perSecond: 500, p50Ms: 4, p99Ms: 9, maxMs: 20, failed: 0 })
})

test('the median of two numbers is their mean, and the median of no numbers is NaN', () => {
  expect(median([4, 1])).toBe(2.5)
  expect(median([9, 1, 2])).toBe(2)
  expect(median([])).toBeNaN()
})

test('a ratio is the median of the ratios of paired runs, not the ratio of the medians', () => {
  const quorate = [measured('quorate', 1, 100), measured('quorate', 2, 20), measured('quorate', 3, 90)]
  const etcd = [measured('etcd', 1, 10), measured('etcd', 2, 2), measured('etcd', 3, 30)]
  expect(pairedRatio(quorate, etcd, ({ perSecond }) => perSecond)).toBe(10)
  expect(pairedRatio(quorate, [], ({ perSecond }) => perSecond)).toBeNull()
})

test('two builds are compared run by run, with the median, interquartile range and range of the ratios', () => {
  const results = new Results(undefined, {})
  for (const [index, ratio] of [1.2, 0.9, 1, 1.5, 1.1].entries()) {
    const run = index + 1
    results.addLoad({ ...measured('quorate', run, 100), serverCpuUs: 10 * run * ratio })
    results.addLoad({ ...measured('baseline', run, 200), serverCpuUs: 10 * run })
  }
  const table = baselineTable(results, [{ kind: 'write', outstanding: 256 }])
  expect(table).toMatch(/servers, CPU us\/op +30 +30 +1\.100 +1\.000 to 1\.200 +0\.900 to 1\.500\n/)
  expect(table).toMatch(/operations\/s +100 +200 +0\.500 /)
  expect(table).not.toContain('NaN')
})

test('a target is reported as met, not met or not measured', () => {
  const results = new Results(undefined, {})
  const [writes] = targets
  if (writes === undefined) throw new Error('no target')
  expect(checkGoal(writes, writes.first, results)).toBe('not measured')
  results.addLoad(measured('quorate', 1, 50))
  results.addLoad(measured('etcd', 1, 10))
  expect(checkGoal(writes, writes.first, results)).toBe('met')
  expect(checkGoal(writes, writes.later, results)).toBe('not met')
})

test('the downtime target uses the median for its first goal and the p99 for its later goal, over all kills', () => {
  const results = new Results(undefined, {})
  const gap = { system: 'quorate', kind: 'gap', shards: 8, keys: 1 } as const
  results.addScalar({ ...gap, run: 1, gapsMs: [400, 500] })
  results.addScalar({ ...gap, run: 2, gapsMs: [1_500] })
  const target = targets.find(({ label }) => label.startsWith('shard downtime'))
  if (target === undefined) throw new Error('no target')
  expect(checkGoal(target, target.first, results)).toBe('met')
  expect(checkGoal(target, target.later, results)).toBe('not met')
})

test('each measurement is written at once as one line of JSON that includes the settings', () => {
  const directory = mkdtempSync(path.join(tmpdir(), 'quorate-results-'))
  const file = path.join(directory, 'results.jsonl')
  const results = new Results(file, { seed: 7 })
  results.addLoad(measured('quorate', 1, 50, 0.123456789))
  results.addScalar({ system: 'quorate', kind: 'restart', run: 1, shards: 8, keys: 1, restedSeconds: 2 })
  const lines = readFileSync(file, 'utf8').trimEnd().split('\n')
  rmSync(directory, { recursive: true })
  expect(lines.map((line) => JSON.parse(line) as unknown)).toMatchObject([
    { system: 'quorate', kind: 'write', outstanding: 256, perSecond: 50, p50Ms: 0.1235, seed: 7 },
    { kind: 'restart', restedSeconds: 2, seed: 7 },
  ])
})

test('numbers keep three significant digits, thousands get commas, and a missing number is a dash', () => {
  expect([0.123456, 12.345, 12_345.6, null, Number.NaN].map(formatNumber)).toEqual([
    '0.123',
    '12.3',
    '12,346',
    '-',
    '-',
  ])
})

test('an invalid benchmark flag is refused with an error that names the flag', () => {
  for (const flags of [
    ['--lines', 'scan-1'],
    ['--lines', 'write-0'],
    ['--lines', 'write-16x0'],
    ['--alone-too', '--alone'],
    ['--against', 'no-such-directory-or-commit'],
    ['--systems', 'other'],
    ['--seconds', '0'],
    ['--runs', '1.5'],
    ['--against', '.', '--scale'],
    ['--against', '.', '--systems', 'etcd'],
    ['--against-shards', '0'],
    ['--against-shards', '8', '--scale'],
  ])
    expect(() => parseBenchOptions(flags)).toThrow(flags[0])
  expect(() => parseBenchOptions(['--unknown'])).toThrow('--unknown')
})

test('delays and an external server are refused where they would have no effect', () => {
  const refused = [
    ['--sync-delay', '2ms'],
    ['--round-trip-delay', '1000'],
    ['--scale', '--sync-delay', '2'],
    ['--check', '--round-trip-delay', '2'],
    ['--external', '127.0.0.1:6379', '--lines', 'write-1'],
    ['--external', '127.0.0.1'],
  ]
  for (const flags of refused) expect(() => parseBenchOptions(flags)).toThrow(flags[0])
  expect(() => parseBenchOptions(['--systems', 'external'])).toThrow('--external expects host:port')
  const given = ['--systems', 'quorate', '--external', '127.0.0.1:6379', '--round-trip-delay', '0.5']
  expect(parseBenchOptions(given)).toMatchObject({
    systems: ['quorate', 'external'],
    delays: { roundTripMs: 0.5, syncMs: 0 },
  })
})

test('--against-shards alone compares this build with itself', () => {
  expect(parseBenchOptions(['--shards', '256', '--against-shards', '8'])).toMatchObject({
    systems: ['quorate', 'baseline'],
    shards: 256,
    against: { build: undefined, shards: 8 },
    kills: 0,
  })
})

test('--against reports whether a directory is not a checkout or is a checkout that is not built', () => {
  const directory = mkdtempSync(path.join(tmpdir(), 'quorate-checkout-'))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  const parse = () => parseBenchOptions(['--against', directory])
  expect(parse).toThrow(`${directory} is not a Quorate checkout`)
  mkdirSync(path.join(directory, 'packages/cli/bin'), { recursive: true })
  writeFileSync(path.join(directory, 'packages/cli/bin/quorate.js'), '')
  expect(parse).toThrow(`${directory} is not built`)
})

test('the profile summary counts a recursive function once in the inclusive time', () => {
  const callFrame = { url: '', lineNumber: 0 }
  const nodes = [
    { id: 1, callFrame: { ...callFrame, functionName: '(root)' }, children: [2, 4] },
    {
      id: 2,
      callFrame: { functionName: 'walk', url: 'file:///packages/a/src/b.ts', lineNumber: 4 },
      children: [3],
    },
    { id: 3, callFrame: { functionName: 'walk', url: 'file:///packages/a/src/b.ts', lineNumber: 4 } },
    { id: 4, callFrame: { ...callFrame, functionName: '(idle)' } },
  ]
  const text = summarise({ nodes, samples: [2, 3, 3, 4] }, 5)
  expect(text.match(/walk a\/b\.ts:5\s+100\.0 %/g)).toHaveLength(2)
  expect(text).not.toContain('(idle)')
})
