// When the port sends a program again as a large one, and when it must not.
import { QuorateError } from '@quorate/client'
import { programLimitError } from '@quorate/redis-commands'
import { decodeProgram, OK, type Program, type ProgramResult } from '@quorate/protocol'
import { expect, it } from 'vitest'
import type { Store } from '../../src/state/store.ts'
import { ModelStore } from '../support/model-store.ts'
import { commandOf, replied, scriptedPort, tooLarge } from '../support/scripted-port.ts'

type Answer = (program: Program) => ProgramResult | null

const tooManyKeys = programLimitError('keys')

/** The leader refuses every ordinary program, and runs at the port read from a store of their own. */
function open(large: Answer, { refusal = tooManyKeys, isCluster = true } = {}) {
  const store = new ModelStore()
  const sent: Program[] = []
  const cache = {
    getEntry: store.getEntry.bind(store),
    runProgram: async (program: Program) => {
      sent.push(program)
      return program.isLarge === true ? large(program) : tooLarge(refusal)
    },
  }
  const port = scriptedPort(cache as unknown as Store, { settings: { isCluster, lockPrefixes: null } })
  const calls = (): string[] =>
    sent.map(({ body, isLarge, isReadOnly }) =>
      [
        isLarge ? 'large' : 'ordinary',
        isReadOnly ? 'read' : 'write',
        decodeProgram(body).commands.length,
      ].join(' '),
    )
  return { ...port, ...port.connect(), store, sent, calls }
}

it('a refused command runs as a large program, and does not count as an exceeded limit', async () => {
  const { send, calls, exceeded } = open(() => replied(5))
  expect(await send('append a x\r\n')).toBe(':5\r\n')
  expect([calls(), exceeded]).toEqual([['ordinary write 1', 'large write 1'], []])
})

it.each([
  [10_003, 'goes straight to', ['large write 1']],
  [10_000, 'is tried before', ['ordinary write 1', 'large write 1']],
])('an MSET of %i keys %s the worker', async (length, _, expected) => {
  const { send, calls } = open(() => replied(OK), { isCluster: false })
  const pairs = Array.from({ length }, (__, at) => [`k${at}`, 'x'])
  expect(await send(commandOf('mset', ...pairs.flat()))).toBe('+OK\r\n')
  expect(calls()).toEqual(expected)
})

it('only the first command of a refused shared program runs as a large one', async () => {
  const { send, calls } = open(() => replied(5))
  expect(await send('sadd s x\r\nsrem s y\r\n')).toBe(':5\r\n:5\r\n')
  expect(calls()).toEqual([
    'ordinary write 2',
    'ordinary write 1',
    'large write 1',
    'ordinary write 1',
    'large write 1',
  ])
})

it('the refusal of a large program is the reply, unless the command only reads strings', async () => {
  const error = programLimitError('written_bytes', 99)
  const { send, calls, exceeded, store } = open(() => tooLarge(error))
  expect(await send('sadd s x\r\n')).toBe(`-${error.text}\r\n`)
  expect([calls(), exceeded]).toEqual([['ordinary write 1', 'large write 1'], ['written_bytes']])
  store.write([['a', 'abc']])
  expect(await send('append a x\r\n', 'strlen a\r\n')).toBe(`-${error.text}\r\n:3\r\n`)
})

it('a limit that holds for large programs too is final', async () => {
  const refusal = programLimitError('pattern_work')
  const { send, calls } = open(() => replied(5), { refusal })
  expect([await send('sadd s x\r\n'), calls()]).toEqual([`-${refusal.text}\r\n`, ['ordinary write 1']])
})

it('a large program with an unknown outcome is not sent again', async () => {
  const { send, calls } = open(() => {
    throw new QuorateError('TIMEOUT', 'unknown', 'the deadline passed')
  })
  expect([await send('append a x\r\n'), calls()]).toEqual([
    expect.stringContaining('may have been done'),
    ['ordinary write 1', 'large write 1'],
  ])
})

it('a large script carries its text, and awaits its reply in a pinned database', async () => {
  const { send, sent } = open(() => replied(5), { isCluster: false })
  await send(commandOf('eval', 'return 1', '0'))
  const [, { body, awaitsReply } = expect.unreachable()] = sent
  expect([decodeProgram(body).scripts.map(String), awaitsReply?.()]).toEqual([['return 1'], true])
})

it.each([['set k %'], ['set k % nx'], ['setnx k %'], ['setex k 9 %'], ['mset k %']])(
  '"%s" with a value beyond a row goes straight to a large program',
  async (words) => {
    const { send, calls } = open(() => replied(OK))
    const command = commandOf(
      ...words.split(' ').map((word) => (word === '%' ? 'x'.repeat(2_100_000) : word)),
    )
    expect([await send(command), calls()]).toEqual(['+OK\r\n', ['large write 1']])
  },
)

it('the port refuses the text of a script above 1 MiB before it compiles it, and names the limit', async () => {
  const { send, calls, exceeded } = open(() => replied(5))
  const reply = await send(commandOf('eval', `return 1 --${'x'.repeat(1_048_576)}`, '1', 'a'))
  expect([reply, calls(), exceeded]).toEqual([
    '-ERR the text of a script must not exceed 1048571 bytes; pass data as arguments (limit: value_bytes)\r\n',
    [],
    ['value_bytes'],
  ])
})
