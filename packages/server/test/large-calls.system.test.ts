// Large Redis calls at a node whose memory is short.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { connect } from 'node:net'
import { tmpdir } from 'node:os'
import path from 'node:path'
import process from 'node:process'
import { createInterface } from 'node:readline'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { binPath } from '../../cli/src/bin-path.ts'
import { freePort, start, until } from '../../cli/test/support/shell.ts'

const MIB = 2 ** 20

let directory: string
const ends: (() => unknown)[] = []

beforeEach(() => {
  directory = mkdtempSync(path.join(tmpdir(), 'quorate-large-calls-'))
  ends.push(() => rmSync(directory, { recursive: true }))
})
afterEach(async () => {
  for (const end of ends.splice(0).toReversed()) await end()
})

/** Sends a command whose reply is one line. */
type Call = (...command: readonly string[]) => Promise<string>

/** Starts a node, and connects to its Redis port. */
async function serve(nodeOptions: string): Promise<Call> {
  const [listen, peer, redis] = [await freePort(), await freePort(), await freePort()]
  const place = ['--id', 'n1', '--data', path.join(directory, 'data'), '--listen', `127.0.0.1:${listen}`]
  const cluster = ['--peer-listen', `127.0.0.1:${peer}`, '--bootstrap', `n1=127.0.0.1:${peer}`]
  const flags = [...place, ...cluster, '--shards', '1', '--redis', `127.0.0.1:${redis}`]
  const node = start(['env', `NODE_OPTIONS=${nodeOptions}`, process.execPath, binPath, 'serve', ...flags])
  ends.push(() => (node.child.kill('SIGKILL'), node.exit))
  await until(
    () => (node.err().includes('"code":"leads","group":1') ? true : undefined),
    () => node.err(),
  )
  const socket = connect(redis, '127.0.0.1')
  ends.push(() => socket.destroy())
  const lines = createInterface({ input: socket, crlfDelay: Infinity })[Symbol.asyncIterator]()
  const call: Call = async (...command) => {
    socket.write(`*${command.length}\r\n${command.map((word) => `$${word.length}\r\n${word}\r\n`).join('')}`)
    const reply: string = (await lines.next()).value ?? `closed: ${node.err()}`
    // On a busy machine, a call can miss its deadline before it is found to be large. All calls here may be repeated.
    return reply.startsWith('-ERR TIMEOUT') ? call(...command) : reply
  }
  expect(await call('SELECT', '0')).toBe('+OK')
  return call
}

const members = (from: number, count: number): string[] =>
  Array.from({ length: count }, (_, at) => `member:${from + at}`)

test("a large call that fills the worker's heap names the flag that has limited it", async () => {
  const call = await serve('--max_old_space_size=48')
  await call('SADD', 'set', 'member')
  const reply = await call('EVAL', "return #redis.call('SRANDMEMBER', 'set', -3000000)", '0')
  expect(reply).toContain('than --max-old-space-size=48 in NODE_OPTIONS allows')
  expect(await call('SCARD', 'set')).toBe(':1')
}, 120_000)

test('in a container, large calls grow the young generation of no thread beyond its limit', async () => {
  const [container, sizes] = [path.join(directory, 'container.cjs'), path.join(directory, 'sizes')]
  // A container needs rights that a test may lack, so the node is only told of one.
  const preload = `process.constrainedMemory = () => ${512 * MIB}
    let peak = 0
    new (require('node:perf_hooks').PerformanceObserver)(() => {
      const { space_size } = require('node:v8').getHeapSpaceStatistics().find((space) => space.space_name === 'new_space')
      if (space_size > peak) require('node:fs').appendFileSync(${JSON.stringify(sizes)}, (peak = space_size) + ' ')
    }).observe({ entryTypes: ['gc'] })`
  writeFileSync(container, preload)
  const call = await serve(`--require ${JSON.stringify(container)}`)
  for (let from = 0; from < 100_000; from += 50_000) await call('SADD', 'set', ...members(from, 50_000))
  expect(await call('SCARD', 'set')).toBe(':100000')
  const peakBytes = Math.max(...readFileSync(sizes, 'latin1').split(' ').map(Number))
  expect(peakBytes / MIB).toBeGreaterThan(16)
  expect(peakBytes / MIB).toBeLessThan(40)
}, 120_000)
