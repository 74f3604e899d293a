// `quorate lock` with real commands and a cache that is a map.
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import process from 'node:process'
import { QuorateError } from '@quorate/protocol'
import { afterAll, expect, test, vi } from 'vitest'
import { claimPeriod } from '../src/lock/claim-period.ts'
import { runGuarded } from '../src/lock/run-guarded.ts'
import { FakeCache, openTerminal } from './fake-cache.ts'

const directory = mkdtempSync(path.join(tmpdir(), 'quorate-lock-'))
afterAll(() => rmSync(directory, { recursive: true }))
const patiently = { timeout: 10_000, interval: 10 }
const HOUR = 3_600_000

/** Returns a command that runs `before`, says that it has started, and waits; and a function that resolves when it has started. */
function waiting(
  name: string,
  before = ':',
): { command: string[]; file: string; started: () => Promise<void> } {
  const file = path.join(directory, name)
  return {
    command: ['sh', '-c', `${before}; touch "$0"; while :; do sleep 0.05; done`, file],
    file,
    started: () => vi.waitFor(() => expect(existsSync(file)).toBe(true), patiently),
  }
}

test.each([
  [['sh', '-c', 'exit $QUORATE_LOCK_TOKEN'], 41, ''],
  [['sh', '-c', 'kill -9 $$'], 137, ''],
  [['no-such-command', '--flag'], 127, 'error: cannot run no-such-command: not found\n'],
  [['/'], 126, 'error: cannot run /: spawn / EACCES\n'],
])('%j exits %i, and the lock is released', async (command, code, err) => {
  const terminal = openTerminal()
  expect(await terminal.type('lock', 'job', '--ttl', '1m', '--', ...command)).toEqual({ code, out: '', err })
  expect(terminal.cache.locks).toMatchObject([
    { options: { ttl: 60_000, timeout: Infinity }, isReleased: true },
  ])
})

test('a lock that stays held exits 75', async () => {
  const terminal = openTerminal()
  terminal.cache.failure = new QuorateError('LOCK_HELD', 'not-done', 'held')
  expect(await terminal.type('lock', 'job', '--wait', '0', '--', 'true')).toMatchObject({ code: 75 })
})

test('a lost lock ends the command and exits 76, even if the command exits 0', async () => {
  const terminal = openTerminal()
  const { command, started } = waiting('lost', 'exec 2>/dev/null; trap "exit 0" TERM')
  const typed = terminal.type('lock', 'job', '--', ...command)
  await started()
  terminal.cache.locks[0]?.controller.abort(new QuorateError('LOCK_LOST', 'unknown', 'gone'))
  expect(await typed).toMatchObject({ code: 76, err: 'error: LOCK_LOST (unknown): gone\n' })
})

test('a child of the command that ignores SIGTERM is killed', async () => {
  const { command, file, started } = waiting('deaf', 'trap "" TERM; echo $$ > "$0.pid"')
  const lost = new AbortController()
  const ended = runGuarded(['sh', '-c', '"$@" & wait', 'sh', ...command], process.env, lost.signal, 100)
  await started()
  lost.abort()
  expect(await ended).toBe(143)
  const pid = Number(readFileSync(`${file}.pid`, 'utf8'))
  await vi.waitFor(() => expect(isRunning(pid)).toBe(false), patiently)
})

/** A process that nobody has reaped yet still takes signals. */
function isRunning(pid: number): boolean {
  try {
    process.kill(pid, 0)
    return process.platform !== 'linux' || !readFileSync(`/proc/${pid}/stat`, 'utf8').includes(') Z')
  } catch {
    return false
  }
}

test('signals reach the command', async () => {
  const { command, started } = waiting('signalled', 'exec 2>/dev/null; trap "exit 9" USR2')
  const ended = runGuarded(command, process.env, new AbortController().signal)
  await started()
  process.emit('SIGUSR2', 'SIGUSR2')
  expect(await ended).toBe(9)
})

test('with --once one host runs the command, and the others exit 0 in silence', async () => {
  const terminal = openTerminal()
  const type = (): Promise<unknown> =>
    terminal.type('lock', 'job', '--once', '1h', '--', 'sh', '-c', 'exit 3')
  expect(await type()).toMatchObject({ code: 3 })
  expect(await type()).toEqual({ code: 0, out: '', err: '' })
  expect(terminal.cache.locks).toMatchObject([{ options: { timeout: 0 } }])
})

test.each([
  ['the next run, although cron is a second early', HOUR - 1_000, HOUR - 1_000, true],
  ['no run for a host whose clock is an hour late', 0, HOUR, false],
  ['no run for a host whose clock is an hour ahead', HOUR, 1_000, false],
])('a period has %s', async (_, wallMs, clusterMs, isDue) => {
  const cache = new FakeCache()
  const call = { timeout: 1_000, signal: new AbortController().signal }
  cache.entries.set('job:once', {
    value: { startedAt: 0, keptMs: 2 * HOUR },
    version: 1,
    ttl: 2 * HOUR - clusterMs,
  })
  expect(await claimPeriod(cache, call, { name: 'job', periodMs: HOUR, wallMs })).toBe(isDue)
})
