// The commands of a client that has sent them and left without reading (docs/internals/redis-port.md, "The end of a connection").
import { once } from 'node:events'
import { expect, it } from 'vitest'
import { replied, scriptedPort } from '../support/scripted-port.ts'
import { openSocketPort, until } from '../support/socket-port.ts'

const FIRST = 'hincrby h f 1'
const lines = (commands: readonly string[]): string => commands.map((command) => `${command}\r\n`).join('')

/** Opens a connection whose commands have all arrived, and wait behind a write that the leader holds. */
async function openWaiting(commands: readonly string[]) {
  const port = await openSocketPort()
  const { socket, atPort } = await port.connect()
  const release = port.hold()
  socket.write(lines([FIRST]))
  await until(() => port.leader.writes).toHaveLength(1)
  await new Promise((resolve) => void socket.write(lines(commands), resolve))
  await until(() => atPort.bytesRead).toBe(socket.bytesWritten)
  /** Resolves with the writes that have run behind the first, once the connection has ended. */
  const finish = async (others = 0): Promise<string[]> => {
    release()
    await until(() => port.server.clients()).toHaveLength(others)
    // A command that the port had started wrongly would be in front of these.
    const { ask } = await port.connect()
    await ask('hset last f 1')
    await ask('hset last f 2')
    return port.leader.writes.slice(1).filter((name) => name !== 'hset')
  }
  const reset = async (): Promise<void> => {
    socket.resetAndDestroy()
    await until(() => atPort.closed).toBe(true)
  }
  return { ...port, socket, atPort, finish, reset }
}

it('the commands of a client whose socket is gone run in their order, also those that were not parsed yet', async () => {
  const pairs = Array.from({ length: 300 }, () => ['hincrby h f 1', 'expire h 60']).flat()
  const { reset, finish } = await openWaiting(pairs)
  await reset()
  expect(await finish()).toEqual(pairs.map((command) => command.split(' ')[0]))
})

it('input that a paused socket has buffered runs once', async () => {
  const long = `append k ${'x'.repeat(1_000)}`
  const { socket, atPort, finish } = await openWaiting(['wait 0 0'])
  let sent = 0
  for (; atPort.readableLength === 0; sent += 1) {
    await new Promise((resolve) => void socket.write(lines([long]), resolve))
    while (atPort.bytesRead < socket.bytesWritten) await new Promise(setImmediate)
  }
  socket.resetAndDestroy()
  expect(await finish()).toHaveLength(sent)
})

const takers = [
  ['lpop q'],
  ['lmove q p LEFT LEFT'],
  ['smove s t m'],
  ['xreadgroup GROUP g c STREAMS s >'],
  ['xautoclaim s g c 0 0'],
  ['xclaim s g c 0 1-1'],
  ['eval "return 1" 1 q'],
  ['blpop q 0'],
  ['xread BLOCK 0 STREAMS s $'],
  ['multi', 'sadd s m', 'spop s', 'exec'],
]

it.each(
  takers.flatMap((taker) => [
    { taker, behind: 1 },
    { taker, behind: 30 },
  ]),
)(
  'after its client has left, neither $taker nor a later command runs, behind $behind others',
  async ({ taker, behind }) => {
    const pushes = Array.from({ length: behind }, () => 'rpush q a')
    const { reset, finish } = await openWaiting([...pushes, ...taker, 'del q'])
    await reset()
    expect(await finish()).toEqual(pushes.map(() => 'rpush'))
  },
)

it('a transaction without a pop and a script that only reads do not stop the commands of a client that has left', async () => {
  const { reset, finish } = await openWaiting([
    'eval_ro "return 1" 1 q',
    'multi',
    'sadd s m',
    'exec',
    'del q',
  ])
  await reset()
  expect((await finish()).slice(-2)).toEqual(['sadd', 'del'])
})

it.each([
  ['QUIT', ['rpush q a', 'quit', 'del q']],
  ['a protocol error', ['rpush q a', '*x', 'del q']],
  ['an incomplete command', ['rpush q a', '*2', '$3', 'del']],
])('the commands of a client that has left end at %s', async (_, commands) => {
  const { reset, finish } = await openWaiting(commands)
  await reset()
  expect(await finish()).toEqual(['rpush'])
})

it('no command runs behind a blocking command whose client leaves while it waits', async () => {
  const { server, leader, connect } = await openSocketPort()
  const [worker, other] = [await connect(), await connect()]
  worker.socket.write(lines(['blpop q 0', 'del q']))
  await until(() => other.ask('info clients')).toContain('blocked_clients:1')
  worker.socket.resetAndDestroy()
  await until(() => server.clients()).toHaveLength(1)
  expect(leader.writes).toEqual([])
})

it('a client that has closed only its side gets the reply of a pop', async () => {
  const { socket, atPort, finish } = await openWaiting(['rpush q a', 'lpop q'])
  socket.end()
  await once(atPort, 'end')
  const replies = socket.toArray()
  expect(await finish()).toEqual(['rpush', 'lpop'])
  expect((await replies).join('')).toBe(':1\r\n:1\r\n$1\r\na\r\n')
})

it.each(['connected', 'gone'])(
  'no command starts after CLIENT KILL of a client that is %s',
  async (state) => {
    const { connect, socket, reset, finish } = await openWaiting(['rpush q a', 'del q'])
    const address = `127.0.0.1:${socket.localPort}`
    if (state === 'gone') await reset()
    expect(await (await connect()).ask(`client kill ${address}`)).toBe('+OK\r\n')
    expect(await finish(1)).toEqual([])
  },
)

it('no command starts after the port has expelled a subscriber, although its write in progress then fails', async () => {
  const calls: (() => void)[] = []
  const { connect } = scriptedPort({
    runProgram: () => new Promise((resolve) => void calls.push(() => resolve(replied(1)))),
  })
  const { connection, socket, send } = connect()
  await send(lines([FIRST]))
  await send(lines([FIRST]))
  connection.subscriber.expelled()
  // Newer versions of Node record the cancelled write as the socket's error.
  Object.defineProperty(socket, 'errored', { value: new Error('write ECANCELED') })
  calls[0]?.()
  await send()
  expect(calls).toHaveLength(1)
})
