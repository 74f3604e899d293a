// SLOWLOG, with a leader that reports the work of its programs.
import { setImmediate as nextTurn } from 'node:timers/promises'
import { decodeProgram, NULL_ARRAY, type Program } from '@quorate/protocol'
import { expect, it, onTestFinished, vi } from 'vitest'
import { requestOf } from '../../src/dispatch/execute-command.ts'
import { encodeReply } from '../../src/protocol/reply.ts'
import { SlowLog } from '../../src/state/slow-log.ts'
import { commandOf, replied, scriptedPort } from '../support/scripted-port.ts'

/** A program takes as many milliseconds as the name of its key says. */
function open() {
  const clock = { ms: 0 }
  const spy = vi.spyOn(performance, 'now').mockImplementation(() => clock.ms)
  onTestFinished(() => spy.mockRestore())
  const runProgram = async ({ key, body }: Program) => {
    await nextTurn()
    const { commands, blocksIfEmpty } = decodeProgram(body)
    if (blocksIfEmpty) return new Promise<never>(() => undefined)
    const replies = commands.map(({ argv }) => (String(argv[0]) === 'blpop' ? NULL_ARRAY : 1))
    return { ...replied(...replies), workUs: [1_000 * Number(String(key))] }
  }
  return { ...scriptedPort({ runProgram, readRaw: async () => [null] }), clock, spy }
}

it('SLOWLOG GET lists the commands that took 100 ms or more, newest first, in the format of Redis', async () => {
  const { send } = open().connect()
  for (const command of ['client setname web', 'scard 100', 'scard 99', 'sadd 250 x'])
    await send(`${command}\r\n`)
  const entries = [
    [1, 7, 250_000, ['sadd', '250', 'x'], 'app:1', 'web'],
    [0, 7, 100_000, ['scard', '100'], 'app:1', 'web'],
  ]
  expect(await send('slowlog get\r\n')).toBe(String(encodeReply(entries, 2)))
  expect(await send('slowlog get 1\r\n')).toBe(String(encodeReply(entries.slice(0, 1), 2)))
  expect(await send('slowlog len\r\nslowlog reset\r\nslowlog get -1\r\n')).toBe(':2\r\n+OK\r\n*0\r\n')
})

it('the time for which a client is blocked does not count', async () => {
  const { connect, clock } = open()
  const { send, connection } = connect()
  await send('blpop 1 0\r\n')
  clock.ms += 1_000
  connection.client.unblock?.(NULL_ARRAY)
  expect(await send('slowlog len\r\n')).toBe('*-1\r\n:0\r\n')
})

it('a token sees only its own entries, unless it may read all keys', async () => {
  const { connect } = open()
  const [one, other, reader] = [connect(), connect(), connect()]
  await one.send('auth one\r\nscard 100\r\n')
  expect(await other.send('auth other\r\nslowlog len\r\nslowlog reset\r\n')).toBe('+OK\r\n:0\r\n+OK\r\n')
  expect(await reader.send('auth reader\r\nslowlog len\r\n')).toBe('+OK\r\n:1\r\n')
  expect(await one.send('slowlog len\r\n')).toBe(':1\r\n')
})

it.each([
  ['reader', 1],
  ['writer', 1],
  ['root', 0],
])(
  'SLOWLOG RESET by a %s of all keys removes its own entry, and leaves %i of another token',
  async (token, left) => {
    const { connect } = open()
    const [other, own] = [connect(), connect()]
    await other.send('auth other\r\nscard 100\r\n')
    await own.send(`auth ${token}\r\nscard 100\r\n`)
    expect(await own.send('slowlog reset\r\n')).toBe('+OK\r\n')
    expect(await connect().send('auth root\r\nslowlog len\r\n')).toBe(`+OK\r\n:${left}\r\n`)
  },
)

it('a direct GET does not read the clock', async () => {
  const { connect, spy } = open()
  const { send } = connect()
  await send('get a\r\n')
  spy.mockClear()
  expect([await send(commandOf('get', 'a')), spy.mock.calls.length]).toEqual(['$-1\r\n', 0])
})

function logged(...commands: (readonly string[])[]): string[][] {
  const log = new SlowLog()
  for (const words of commands)
    log.add(
      requestOf(words.map((word) => Buffer.from(word))),
      { address: '', name: '' },
      { token: null, at: 0, durationMs: 0 },
    )
  return log
    .viewFor(
      null,
      () => false,
      () => false,
    )
    .entries()
    .map(({ argv }) => argv.map(String))
}

it('the slow log keeps 128 entries, shortens commands as Redis does, and stores no password', () => {
  expect(logged(...Array.from({ length: 130 }, (_, at) => ['get', `${at}`])).at(-1)).toEqual(['get', '2'])
  const members = Array.from({ length: 40 }, String)
  expect(logged(['sadd', 'x'.repeat(130), ...members])).toEqual([
    ['sadd', `${'x'.repeat(128)}... (2 more bytes)`, ...members.slice(0, 29), '... (11 more arguments)'],
  ])
  expect(String(logged(['AUTH', 'secret'], ['hello', '3', 'auth', 'a', 'secret']))).not.toContain('secret')
})

it.each([
  ['get -2', 'count should be greater than or equal to -1'],
  ['get x', 'count should be greater than or equal to -1'],
  ['get 1 2', "unknown subcommand or wrong number of arguments for 'get'. Try SLOWLOG HELP."],
  ['len 1', "wrong number of arguments for 'slowlog|len' command"],
  ['nosuch', "unknown subcommand 'nosuch'. Try SLOWLOG HELP."],
])('SLOWLOG %s fails as in Redis', async (args, error) => {
  expect(await open().connect().send(`slowlog ${args}\r\n`)).toBe(`-ERR ${error}\r\n`)
})
