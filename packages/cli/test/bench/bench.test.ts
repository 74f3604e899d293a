// `quorate bench` with a map as its cache: bounds, mix, failures and output.
import { QuorateError } from '@quorate/protocol'
import { beforeEach, expect, test, vi } from 'vitest'
import { openTerminal, type Terminal } from '../support/fake-cache.ts'

let terminal: Terminal
beforeEach(() => {
  terminal = openTerminal()
})

interface Figures {
  readonly seconds: number
  readonly operations: number
  readonly operationsPerSecond: number
  readonly reads: { readonly count: number; readonly p50: number; readonly p99: number; readonly max: number }
  readonly writes: { readonly count: number }
  readonly failures: Record<string, number>
}

async function bench(...args: string[]): Promise<{ code: number; err: string; figures: Figures }> {
  const { code, out, err } = await terminal.type('bench', '-o', 'json', ...args)
  return { code, err, figures: JSON.parse(out) as Figures }
}

test('bench runs the requested number and mix of operations, and closes every connection', async () => {
  const { code, err, figures } = await bench(
    '--operations',
    '500',
    '--connections',
    '3',
    '--keys',
    '10',
    '--mix',
    '1:1',
  )
  expect([code, err]).toEqual([0, ''])
  expect(figures.operations).toBe(500)
  expect(figures.reads.count + figures.writes.count).toBe(500)
  expect(figures.reads.count).toBeGreaterThan(100)
  expect(figures.writes.count).toBeGreaterThan(100)
  expect(figures.failures).toEqual({})
  expect(figures.operationsPerSecond).toBeCloseTo(figures.operations / figures.seconds, 3)
  const { p50, p99, max } = figures.reads
  expect(0 < p50 && p50 <= p99 && p99 <= max).toBe(true)
  expect(terminal.connections).toHaveLength(3)
  expect(terminal.cache.closed).toBe(3)
})

test('bench writes only keys with its prefix, with the requested value size and a time to live', async () => {
  await bench('--operations', '20', '--keys', '4', '--mix', '0:1', '--value-bytes', '7', '--prefix', 'mine:')
  expect([...terminal.cache.entries.keys()].toSorted()).toEqual(['mine:0', 'mine:1', 'mine:2', 'mine:3'])
  for (const { value, expiresAt } of terminal.cache.entries.values())
    expect([String(value).length, expiresAt]).toEqual([7, 600_000])
})

test('bench stops after the time given with --seconds', async () => {
  // Each read takes a turn of the event loop, as over a network; otherwise nothing but the benchmark would ever run.
  vi.spyOn(terminal.cache, 'getEntry').mockImplementation(
    () => new Promise((resolve) => setTimeout(() => resolve(undefined), 1)),
  )
  const { code, figures } = await bench('--seconds', '1', '--mix', '1:0', '--connections', '1')
  expect(code).toBe(0)
  expect(figures.seconds).toBeGreaterThanOrEqual(1)
  expect(figures.operations).toBeGreaterThan(0)
})

/** With this random number, each gap between operations is the mean gap. */
const meanGap = 1 - Math.exp(-1)

test('with --rate, bench spreads the operations over time', async () => {
  const random = vi.spyOn(Math, 'random').mockReturnValue(meanGap)
  const { code, figures } = await bench('--rate', '200', '--operations', '20', '--concurrency', '2').finally(
    () => random.mockRestore(),
  )
  expect([code, figures.operations]).toEqual([0, 20])
  // The last operation is due after 100 ms. A timer may fire slightly early.
  expect(figures.seconds).toBeGreaterThan(0.09)
})

test('with --rate, the wait for a busy client counts as latency', async () => {
  vi.spyOn(terminal.cache, 'getEntry').mockImplementationOnce(
    () => new Promise((resolve) => setTimeout(() => resolve(undefined), 100)),
  )
  const load = ['--rate', '10000', '--operations', '10', '--mix', '1:0']
  const { figures } = await bench(...load, '--connections', '1', '--concurrency', '1')
  expect(figures.reads.count).toBe(10)
  expect(figures.reads.p50).toBeGreaterThan(50)
})

test('with --rate, Ctrl-C ends the wait for the next operation', async () => {
  // The first operation is due at once, and the second after more than half a minute.
  const random = vi
    .spyOn(Math, 'random')
    .mockReturnValueOnce(0)
    .mockReturnValue(1 - 1e-15)
  const reads = vi.spyOn(terminal.cache, 'getEntry')
  const running = bench('--rate', '1', '--seconds', '600', '--mix', '1:0', '--concurrency', '1')
  await vi.waitUntil(() => reads.mock.calls.length > 0, { timeout: 30_000 })
  terminal.interruption.abort()
  const { code, figures } = await running.finally(() => random.mockRestore())
  expect([code, figures.operations]).toEqual([130, 1])
  expect(figures.seconds).toBeLessThan(30)
})

test('bench counts failures by error code, continues after them, and exits 1', async () => {
  let requestCount = 0
  vi.spyOn(terminal.cache, 'getEntry').mockImplementation(async () => {
    requestCount += 1
    if (requestCount % 10 === 0) throw new QuorateError('TIMEOUT', 'not-done', 'late')
    return undefined
  })
  const { code, figures } = await bench('--operations', '100', '--mix', '1:0', '--connections', '1')
  expect([code, figures.failures, figures.operations]).toEqual([1, { TIMEOUT: 10 }, 90])
})

test('bench reports an unreachable cluster and exits 4', async () => {
  terminal.cache.failure = new QuorateError('CANNOT_CONNECT', 'not-done', 'nobody there')
  const { code, out, err } = await terminal.type('bench')
  expect({ code, out }).toEqual({ code: 4, out: '' })
  expect(err).toContain('CANNOT_CONNECT')
  expect(terminal.cache.closed).toBe(4)
})

test('on Ctrl-C, bench prints the results so far and exits 130', async () => {
  const reads = vi
    .spyOn(terminal.cache, 'getEntry')
    .mockImplementation(() => new Promise((resolve) => setTimeout(() => resolve(undefined), 1)))
  const running = bench('--seconds', '600', '--mix', '1:0')
  await vi.waitUntil(() => reads.mock.calls.length > 10, { timeout: 30_000 })
  terminal.interruption.abort()
  const { code, figures } = await running
  expect(code).toBe(130)
  expect(figures.operations).toBeGreaterThan(0)
})

test('bench shows a progress line on a terminal, and erases the line at the end', async () => {
  terminal = openTerminal({ errIsTerminal: true })
  const { err } = await bench('--operations', '10')
  expect(err.startsWith('\r\u001b[Kwriting each key once, 0 operations')).toBe(true)
  expect(err.endsWith('\r\u001b[K')).toBe(true)
})

test('bench refuses invalid option values with exit code 2, before it connects', async () => {
  for (const args of [
    ['--mix', '90'],
    ['--mix', '0:0'],
    ['--mix', '-1:2'],
    ['--seconds', '0'],
    ['--seconds', '3601'],
    ['--connections', '0'],
    ['--value-bytes', '-1'],
    ['--keys', '1.5'],
    ['--rate', '0'],
  ])
    expect((await terminal.type('bench', ...args)).code, args.join(' ')).toBe(2)
  expect(terminal.connections).toEqual([])
})

test('the table that bench prints shows throughput and latency percentiles', async () => {
  const { out } = await terminal.type('bench', '--operations', '50')
  expect(out).toMatch(
    /^50 operations in \d+\.\d s: \d+ per second\nMS +COUNT +MEAN +P50 +P90 +P99 +P99\.9 +MAX\nREADS +\d+ /,
  )
})
