// No script stops a node: a script ends at its limits, and lets the event loop run meanwhile.
import { connect } from 'node:net'
import { text } from 'node:stream/consumers'
import type { Cache } from '@quorate/client'
import { programLimitError } from '@quorate/redis-commands'
import { expect, it, onTestFinished, vi } from 'vitest'
import { openRedisServer } from '../../src/server/server.ts'
import { TransactionMemory } from '../../src/state/transaction-memory.ts'
import { commandOf, scriptedPort, tooLarge } from '../support/scripted-port.ts'
import { unthrottledFlow } from '../support/unthrottled-flow.ts'
import { testRuntime } from '../support/test-runtime.ts'
import { createSharedState } from '../../src/server/shared-state.ts'

/** Sends the commands to a port without a cluster, in one pipeline. Resolves with all replies. */
async function send(commands: readonly (readonly string[])[]): Promise<string> {
  const server = await openRedisServer({
    host: '127.0.0.1',
    port: 0,
    // At the plain port, a script without keys runs at the leader of its database.
    isCluster: true,
    connect: () => Promise.resolve({ close: () => Promise.resolve() } as Cache),
    openMessages: () => expect.unreachable(),
    openShare: unthrottledFlow,
    ownAddress: '',
    endpointOf: () => ({ host: '127.0.0.1', port: 0 }),
    failed: () => undefined,
    shared: createSharedState(undefined, { runtime: testRuntime }),
  })
  onTestFinished(() => server.close())
  const encoded = commands.map(
    (words) => `*${words.length}\r\n${words.map((word) => `$${word.length}\r\n${word}\r\n`).join('')}`,
  )
  return text(connect(Number(server.address.split(':').at(-1)), '127.0.0.1').end(encoded.join('')))
}

const run = (script: string, given: readonly string[] = []): Promise<string> =>
  send([['EVAL', script, '0', ...given]])

const many = <Item>(length: number, item: Item): Item[] => Array.from({ length }, () => item)
const doubled = (times: number): string => `local s = 'x' for i = 1, ${times} do s = s .. s end`
const MEGABYTE = '1'.repeat(1_000_000)

it('a script with an endless loop is stopped, and the error names the limit', async () => {
  expect(await run('while true do end')).toMatch(/^-ERR .* ms of work/)
})

it.each([
  ['the longest sum', `return 0${'+1'.repeat(8_000)}`, [], ':8000\r\n'],
  ['a million digits and a letter', 'return tonumber(ARGV[1])', [`${MEGABYTE}x`], '$-1\r\n'],
  ['the deepest reply', 'local t={1} for i=1,127 do t={t} end return t', [], `${'*1\r\n'.repeat(128)}:1\r\n`],
  [
    'a loop over 9,997 arguments',
    'local n=0 for a,b in ipairs(ARGV) do n=n+1 end return n',
    many(9_997, 'x'),
    ':9997\r\n',
  ],
  [
    'a string that grows',
    "local s='' for i=1,400 do s=s..ARGV[1] end return #s",
    ['x'.repeat(1_000)],
    ':400000\r\n',
  ],
])('a script with %s stays within the limits', async (_, script, given, reply) => {
  expect(await run(script, given)).toBe(reply)
})

const SHORT = ['EVAL', 'return 1', '0']

it.each([
  ['one script', [['TIME'], ['EVAL', 'for i=1,3e6 do local n=i+i+i end', '0'], ['TIME']]],
  ['a transaction', [['TIME'], ['MULTI'], ...many(50, ['PING']), ['EXEC'], ['TIME']]],
  ['a pipeline of scripts', [['TIME'], ...many(50, SHORT), ['TIME']]],
  ['a pipeline of commands without keys', [['TIME'], ...many(50, ['CLIENT', 'ID']), ['TIME']]],
  ['a pipeline of PINGs', [['TIME'], ...many(10_000, ['PING']), ['TIME']]],
])('the event loop keeps running during %s', async (_, commands) => {
  // Each look at the clock takes a millisecond, and TIME answers with the turns of the event loop.
  let [ms, turns] = [0, 0]
  const countTurn = (): void => {
    turns += 1
    next = setImmediate(countTurn)
  }
  let next = setImmediate(countTurn)
  const spies = [
    vi.spyOn(performance, 'now').mockImplementation(() => (ms += 1)),
    vi.spyOn(Date, 'now').mockImplementation(() => turns * 1_000),
  ]
  const replies = await send(commands).finally(() => {
    clearImmediate(next)
    for (const spy of spies) spy.mockRestore()
  })
  const [first = 0, last = 0] = [...replies.matchAll(/\*2\r\n\$\d+\r\n(\d+)/g)].map(([, turn]) =>
    Number(turn),
  )
  expect(last - first).toBeGreaterThan(2)
})

it('a script at the port builds a large reply only after the earlier commands are answered', async () => {
  const answerGet: ((values: null[]) => void)[] = []
  const { send: push } = scriptedPort({
    readRaw: () => new Promise((resolve) => answerGet.push(resolve)),
    runProgram: async () => tooLarge(programLimitError('read_only_work')),
  }).connect()
  const hold = vi.spyOn(TransactionMemory.prototype, 'hold')
  onTestFinished(() => hold.mockRestore())
  const heldKiB = (): number[] => hold.mock.calls.map(([, bytes]) => Math.floor(bytes / 1_024))
  const script = (times: number, key: string): string =>
    commandOf('EVAL_RO', `${doubled(times)} return s`, '1', key)
  expect([await push('GET a\r\n', script(21, 'b'), script(10, 'c')), heldKiB()]).toEqual(['', [1]])
  for (const answer of answerGet) answer([null])
  expect((await push()).replaceAll(/x+/g, ({ length }) => `${length} x`)).toBe(
    '$-1\r\n$2097152\r\n2097152 x\r\n$1024\r\n1024 x\r\n',
  )
  expect(heldKiB()).toEqual([1, 2_048])
})
