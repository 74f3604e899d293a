// The benchmark runs and says what it should. No test asks how fast anything is.
import { execFile, spawn } from 'node:child_process'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { promisify } from 'node:util'
import { redis } from '@quorate/harness'
import { afterAll, describe, expect, it } from 'vitest'
import { INSTALL_MS_MAX, skipWithout } from '../../harness/test/support/skip.ts'

const program = path.resolve(import.meta.dirname, '../src/main-bench.ts')
const directory = mkdtempSync(path.join(tmpdir(), 'quorate-bench-test-'))
afterAll(() => rmSync(directory, { recursive: true, force: true }))

type Line = Readonly<Record<string, unknown>>

function runBench(
  name: string,
  ...flags: string[]
): Promise<{ code: number | null; output: string; lines: Line[] }> {
  const file = path.join(directory, `${name}.jsonl`)
  // The data lies on the repository's disk, as the system's directory for temporary files may be in memory, where nothing is measured.
  const place = path.resolve(import.meta.dirname, '../dist/.bench')
  const args = [
    program,
    '--directory',
    place,
    '--json',
    file,
    '--runs',
    '1',
    '--seconds',
    '0.4',
    '--warm',
    '0.02',
    '--settle',
    '0.1',
  ]
  const child = spawn(process.execPath, [...args, '--keys', '500', ...flags], {
    stdio: ['ignore', 'pipe', 'pipe'],
  })
  let output = ''
  child.stdout.on('data', (chunk: Buffer) => (output += chunk.toString()))
  child.stderr.on('data', (chunk: Buffer) => (output += chunk.toString()))
  return new Promise((resolve) => {
    child.once('close', (code) => {
      const text = code === 0 ? readFileSync(file, 'utf8') : ''
      const lines = text.split('\n').filter((line) => line !== '')
      resolve({ code, output, lines: lines.map((line) => JSON.parse(line) as Line) })
    })
  })
}

/** Makes a checkout whose launcher and client are those of this build. Each of them adds its name to `used` when it is loaded. */
function makeCheckout(checkout: string, used: string): void {
  const own = (file: string): string => JSON.stringify(path.resolve(import.meta.dirname, '../..', file))
  const logUse = (name: string): string => `appendFileSync(${JSON.stringify(used)}, '${name} ')`
  const files = {
    'packages/cli/bin/quorate.js': `require('node:fs').${logUse('node')}; require(${own('cli/bin/quorate.js')})`,
    'packages/client/package.json': '{ "type": "module" }',
    'packages/client/src/index.ts': `import fs from 'node:fs'; fs.${logUse('client')}; export * from ${own('client/src/index.ts')}`,
    'dist/cli.js': '',
    'node_modules/.keep': '',
  }
  for (const [file, text] of Object.entries(files)) {
    mkdirSync(path.dirname(path.join(checkout, file)), { recursive: true })
    writeFileSync(path.join(checkout, file), text)
  }
}

const positive: unknown = expect.toSatisfy((value: unknown) => typeof value === 'number' && value > 0)

const atLeast = (least: number): unknown => expect.toSatisfy((value: number) => value >= least)

describe('the benchmark', () => {
  it('the benchmark measures Quorate and the ceiling, kills a leader, and reports which targets are met', async () => {
    const systems = ['--systems', 'quorate,ceiling', '--lines', 'write-16,read-16,mix-4@400']
    const { code, output, lines } = await runBench('compare', ...systems, '--shards', '2', '--kills', '1')
    expect(output).not.toContain('FAILED')
    expect(code).toBe(0)
    const loads = lines.filter(({ kind }) => kind === 'write' || kind === 'read')
    expect(loads.map(({ system, kind }) => `${String(system)} ${String(kind)}`)).toEqual([
      'quorate write',
      'ceiling write',
      'quorate read',
      'ceiling read',
    ])
    for (const line of loads)
      expect(line).toMatchObject({
        outstanding: 16,
        perSecond: positive,
        p99Ms: positive,
        failed: 0,
        seed: 1,
        lightClient: true,
        lightReads: positive,
      })
    for (const { p50Ms, p99Ms, maxMs, perSecond } of loads) {
      expect(p50Ms).toBeLessThanOrEqual(Number(p99Ms))
      expect(p99Ms).toBeLessThanOrEqual(Number(maxMs))
      // With 16 in flight the mean latency is 16 / rate (Little's law). Bounds a hundred times as wide still hold the unit.
      expect(p50Ms).toBeLessThan((100 * 16_000) / Number(perSecond))
      expect(maxMs).toBeGreaterThan(16_000 / Number(perSecond) / 100)
    }
    expect(loads[0]?.['servers']).toMatchObject({
      operationsPerSync: positive,
      operationsPerEntry: positive,
      entriesPerAppend: positive,
      logBytesPerUserByte: positive,
      eventLoopUtilization: [positive, positive, positive],
    })
    const atRate = { clients: 4, rate: 400, perSecond: positive, p50Ms: positive, failed: 0 }
    expect(lines.filter(({ kind }) => kind === 'mix')).toMatchObject([
      { system: 'quorate', ...atRate },
      { system: 'ceiling', ...atRate },
    ])
    const gaps = lines.find(({ kind }) => kind === 'gap')?.['gapsMs']
    expect(gaps).toEqual(expect.arrayContaining([positive]))
    expect(output).toMatch(/shard downtime .* (?:not )?met/)
    expect(output).toMatch(/against etcd .* not measured/)
  }, 180_000)

  it('the benchmark alternates between this build and another build, which uses its own nodes, client and shards', async () => {
    const [checkout, used] = [path.join(directory, 'checkout'), path.join(directory, 'used')]
    makeCheckout(checkout, used)
    const load = ['--lines', 'write-16', '--runs', '2', '--shards', '1', '--against-shards', '2']
    const { code, output, lines } = await runBench('against', '--against', checkout, ...load)
    expect(output).not.toContain('FAILED')
    expect(code).toBe(0)
    expect(lines.map(({ system }) => system)).toEqual(['quorate', 'baseline', 'baseline', 'quorate'])
    expect(lines.map(({ shards }) => shards)).toEqual([1, 2, 2, 1])
    expect(readFileSync(used, 'utf8')).toBe('node node node client ')
    expect(output).toMatch(/client, CPU us\/op .* \d+\.\d{3} to \d+\.\d{3}/)
  }, 180_000)

  it('the benchmark delays the round trips and syncs of every system, and reports the delays that they got', async () => {
    const load = ['--systems', 'quorate,ceiling', '--lines', 'write-1,redis-multi-1', '--shards', '1']
    const delays = ['--round-trip-delay', '10', '--sync-delay', '5', '--kills', '0']
    const { code, output, lines } = await runBench('delays', ...load, ...delays)
    expect(output).not.toContain('FAILED')
    expect(code).toBe(0)
    expect(lines.map(({ system }) => system)).toEqual(['quorate', 'ceiling', 'quorate'])
    // A write waits for a round trip and for the sync of a follower, however fast the machine is.
    for (const line of lines)
      expect(line).toMatchObject({
        p50Ms: atLeast(15),
        delays: { roundTripMs: atLeast(10), syncMs: atLeast(5) },
      })
    expect(output).toMatch(/^wanted +10 +5$/m)
  }, 180_000)

  it('the benchmark measures other cluster sizes, idle shards, a restart and slot moves', async () => {
    const sizes = ['--scale', '--scale-shards', '4', '--scale-keys', '1000']
    const rest = ['--shards', '2', '--idle-shards', '9', '--restart-keys', '500', '--move-keys', '500']
    const { code, output, lines } = await runBench('scale', ...sizes, ...rest)
    expect(output).not.toContain('FAILED')
    expect(code).toBe(0)
    const measured = new Set(
      lines.map(({ kind, shards, keys }) => [kind, shards, keys].map(String).join(' ')),
    )
    for (const line of [
      'write 4 500',
      'write 2 1000',
      'read 2 1000',
      'idle 9 0',
      'restart 2 500',
      'moves 2 500',
    ])
      expect(measured).toContain(line)
  }, 240_000)

  it("the sizing benchmark measures a node's memory, disk, network, CPU and restart time", async () => {
    const point = ['--sizing-points', '100x10000x1', '--sizing-check', '']
    const { code, output, lines } = await runBench('sizing', '--sizing', ...point)
    expect(output).not.toContain('FAILED')
    expect(code).toBe(0)
    const [line] = lines
    expect(line).toMatchObject({ kind: 'sizing', valueBytes: 10_000, memoryMB: positive, diskMB: positive })
    expect(line).toMatchObject({ leaderWriteUs: positive, restartSeconds: positive })
    // A write takes its value to the leader and to both followers, of which one may lag. A read takes it to the client.
    expect(Number(line?.['writeBytes']) / 10_000).toSatisfy((times: number) => times > 2 && times < 4)
    expect(Math.floor(Number(line?.['readBytes']) / 10_000)).toBe(1)
  }, 180_000)
})

it(
  'run breadth times the chosen jobs and their yardsticks, beside Redis and another build',
  async (context) => {
    skipWithout(context, redis.packages)
    const only = '^(update|HGET|keyv set|quorate del)$'
    const checkout = path.resolve(import.meta.dirname, '../../..')
    const flags = ['--only', only, '--beside', checkout, '--rounds', '1', '--seconds', '0.02']
    const { stdout } = await promisify(execFile)(process.execPath, [program, 'run', 'breadth', ...flags])
    const table = stdout.replaceAll(/\d[\d,.]*(?<!,)/g, 'N')
    expect(table).toContain('| update | get + set | N (N) | N (N) | N (N) | N, N | N, N, N |')
    expect(table).toContain('| HGET | GET | N (N) | N (N) |  | N, N | N, N |')
    expect(table).toContain('| keyv set | set | N (N) | N (N) |  |  | N, N |')
    expect(table).toContain('| quorate del | quorate get + getMany + setMany | N (N) | N (N) |  |  | N, N |')
  },
  INSTALL_MS_MAX + 240_000,
)
