// The quick part of the fuzzer, and the controls that show that it finds faults.
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { defaultCaps, MIB } from '../../../src/real/fuzz/caps.ts'
import { fuzz } from '../../../src/real/fuzz/fuzz.ts'
import { runBuilt } from '../../support/run-built.ts'

const directory = mkdtempSync(path.join(tmpdir(), 'quorate-fuzz-'))
afterAll(() => rmSync(directory, { recursive: true, force: true }))

const job = {
  seed: 1,
  first: 1,
  endsAt: Number.MAX_SAFE_INTEGER,
  bytesMax: MIB / 16,
  caps: defaultCaps,
  directory,
}

it.each([
  ['resp', 100],
  ['commands', 100],
  ['scripts', 50],
  ['programs', 50],
  ['frames', 50],
  ['backup', 25],
  ['jsonl', 25],
  ['csv', 25],
])('the %s parser accepts each of %d fuzzed inputs, or refuses it as documented', async (target, last) => {
  const module = new URL('../../../src/real/fuzz/targets.ts', import.meta.url).href
  const { inputs, refused, findings } = await fuzz({ ...job, module, target, last })
  expect(findings).toEqual([])
  expect(inputs).toBe(last)
  // A generator whose inputs all end at the first check would prove little.
  expect(refused).toBeGreaterThan(0.1 * inputs)
  expect(refused).toBeLessThan(0.9 * inputs)
})

it.each([
  ['slow', { cpuMs: 200 }, 'took more than 200 ms of CPU time'],
  ['blocking', { blockedMs: 200 }, 'blocked the event loop for'],
  ['greedy', { memoryBytes: 64 * MIB }, 'took more than 64 MiB of memory'],
  ['crashing', {}, 'crashed the process'],
  ['throwing', {}, 'TypeError'],
  ['silent', { elapsedMs: 1_000 }, 'got no answer within 1000 ms'],
])(
  'the fuzzer reports a %s parser with the number of the input, and continues',
  async (target, caps, reason) => {
    const module = new URL('faulty-parsers.mjs', import.meta.url).href
    const result = await fuzz({ ...job, module, target, last: 3, caps: { ...defaultCaps, ...caps } })
    expect(result).toMatchObject({
      inputs: 3,
      findings: [{ input: 2, reason: expect.stringContaining(reason) }],
    })
  },
)

it('`run fuzz --input` repeats one input, and prints its figures', async () => {
  const { code, output } = await runBuilt(
    'main-harness',
    ...'run fuzz --target csv --seed 1 --input 1'.split(' '),
  )
  expect(output).toMatch(/^csv +1 +[01] +0 +\d+ +- +\d+$/m)
  expect(code).toBe(0)
})
