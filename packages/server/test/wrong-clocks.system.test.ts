// A real cluster whose clocks were all two hours ahead. Two of them are corrected, and the clock of n1 stays ahead.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { connect as dial } from 'node:net'
import { tmpdir } from 'node:os'
import path from 'node:path'
import process from 'node:process'
import { text } from 'node:stream/consumers'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { anyCodec } from '../../inspection/src/entries/any-codec.ts'
import { BackupReader } from '../../cli/src/backup/backup-reader.ts'
import { binPath } from '../../cli/src/bin-path.ts'
import { connectFromHere } from '../../cli/src/connection/container-client.ts'
import { redisClusterPortOffset } from '../../cli/src/connection/dev-addresses.ts'
import type { CliContext } from '../../cli/src/context.ts'
import { run } from '../../cli/src/run.ts'
import { freeDevPort, type Running, start, until } from '../../cli/test/support/shell.ts'

const AHEAD_MS = 7_200_000
const TTL_MS = 600_000
/** Far below the lead, and far above the time that a test takes. */
const TOLERANCE_MS = 120_000

const directory = mkdtempSync(path.join(tmpdir(), 'quorate-clocks-'))
const file = (name: string): string => path.join(directory, name)
const preload = `
const real = Date.now
let aheadMs = ${AHEAD_MS}
Date.now = () => real() + aheadMs
if (!process.argv.includes('n1'))
  setInterval(() => { if (require('node:fs').existsSync(__dirname + '/corrected')) aheadMs = 0 }, 50).unref()
`
let port: number
let cluster: Running

async function typed(...args: string[]): Promise<string> {
  let out = ''
  await run([...args, '--endpoints', `127.0.0.1:${port}`], {
    ...({} as CliContext),
    out: (more) => (out += more),
    err: (more) => (out += more),
    drainOutput: async () => true,
    signal: new AbortController().signal,
    screen: { inIsTerminal: false, outIsTerminal: false, errIsTerminal: false, columns: 80, rows: 24 },
    connect: (addresses, options) => connectFromHere({}, addresses, { codec: anyCodec, ...options }),
  })
  return out
}

/** Sends the commands to the cluster port of n1, whose database 0 is the native keyspace. */
function ask(...commands: string[]): Promise<string> {
  const socket = dial(port + redisClusterPortOffset, '127.0.0.1')
  socket.write([...commands, 'QUIT', ''].join('\r\n'))
  return text(socket)
}

const expectNear = (ms: number | undefined, expected: number): void =>
  expect(Math.abs((ms ?? Infinity) - expected)).toBeLessThan(TOLERANCE_MS)

const ttlOf = async (key: string): Promise<number> => Number(/:(-?\d+)/.exec(await ask(`PTTL ${key}`))?.[1])

beforeAll(async () => {
  port = await freeDevPort(3)
  writeFileSync(file('clock.cjs'), preload)
  const flags = ['--port', `${port}`, '--data', file('data'), '--shards', '1']
  cluster = start([
    'env',
    `NODE_OPTIONS=--require "${file('clock.cjs')}"`,
    process.execPath,
    binPath,
    'dev',
    ...flags,
  ])
  const explain = (): string => `${cluster.out()}${cluster.err()}`
  await until(() => cluster.out().includes('ready ') || undefined, explain, 60_000)
  await typed('set', 'stamped', '1')
  writeFileSync(file('corrected'), '')
  const isNoticed = async (): Promise<boolean> =>
    /the clock of n1 is .* ahead[^]*the log clock/.test(await typed('doctor')) &&
    Number(/\d{10}/.exec(await ask('TIME'))?.[0]) * 1_000 < Date.now() + TOLERANCE_MS
  await until(async () => (await isNoticed()) || undefined, explain)
})

afterAll(async () => {
  cluster.child.kill('SIGTERM')
  await cluster.exit
  rmSync(directory, { recursive: true, force: true })
})

test("the leader's metric shows the lead of the log clock", async () => {
  const pages = await Promise.all(
    [0, 1, 2].map(async (at) => (await fetch(`http://127.0.0.1:${port + 200 + at}/metrics`)).text()),
  )
  const leads = pages.map((page) =>
    Number(/^quorate_shard_clock_lead_seconds\{.*shard="1".*\} (\S+)$/m.exec(page)?.[1]),
  )
  expectNear(Math.max(...leads) * 1_000, AHEAD_MS)
  expect(leads.filter((lead) => lead === 0)).toHaveLength(2)
})

test('a port whose own clock is wrong converts absolute times by the clocks of the majority', async () => {
  const deadline = Date.now() + TTL_MS
  await ask(
    `SET set v PXAT ${deadline}`,
    `SET new v NX PXAT ${deadline}`,
    'SET old v',
    `PEXPIREAT old ${deadline}`,
  )
  for (const key of ['set', 'new', 'old']) expectNear(await ttlOf(key), TTL_MS)
})

test('import and export have deadlines on the wall clock', async () => {
  const expiresAt = Date.now() + TTL_MS
  writeFileSync(file('in.jsonl'), `${JSON.stringify({ key: 'file:1', value: 1, expiresAt })}\n`)
  await typed('import', file('in.jsonl'))
  expectNear(await ttlOf('file:1'), TTL_MS)
  await typed('export', file('out.jsonl'), '--prefix', 'file:')
  expectNear(
    (JSON.parse(readFileSync(file('out.jsonl'), 'utf8')) as { expiresAt: number }).expiresAt,
    expiresAt,
  )
})

test('backup and restore have deadlines on the wall clock', async () => {
  const fields = Array.from({ length: 200 }, (_, at) => `${at} ${'x'.repeat(50)}`).join(' ')
  await ask(`SET saved:text v PX ${TTL_MS}`, `HSET saved:hash ${fields}`, `PEXPIRE saved:hash ${TTL_MS}`)
  await typed('backup', file('backup'), '--prefix', 'saved:')
  const entries = new BackupReader()
    .push(readFileSync(file('backup')))
    .flatMap((item) => (item.type === 'entries' ? item.entries : []))
  const dated = entries.filter(({ expiresAt }) => expiresAt > 0)
  expect(dated).toHaveLength(2)
  for (const { expiresAt } of dated) expectNear(expiresAt, Date.now() + TTL_MS)
  await ask('DEL saved:text', 'DEL saved:hash')
  await typed('restore', file('backup'))
  for (const key of ['saved:text', 'saved:hash']) expectNear(await ttlOf(key), TTL_MS)
})
