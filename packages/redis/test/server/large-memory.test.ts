// Large commands and replies share bounded memory, and a client that stalls cannot keep it.
import { programLimitError } from '@quorate/redis-commands'
import { OK, type Program, type ProgramResult } from '@quorate/protocol'
import { expect, it } from 'vitest'
import { commandOf, replied, scriptedPort, settle, tooLarge } from '../support/scripted-port.ts'

const LARGE_SET = commandOf('set', 'k', 'x'.repeat(4_200_000))
const [HEAD, TAIL] = [LARGE_SET.slice(0, 100_000), LARGE_SET.slice(100_000)]
const many = <Item>(length: number, make: () => Item): Item[] => Array.from({ length }, make)

/** Every program is too large for an ordinary run. With `holds`, the test answers the large runs itself. */
function open({ holds = false } = {}) {
  const inFlight: ((result: ProgramResult) => void)[] = []
  const runProgram = async ({ isLarge }: Program): Promise<ProgramResult> => {
    if (isLarge !== true) return tooLarge(programLimitError('keys'))
    return holds ? new Promise((resolve) => void inFlight.push(resolve)) : replied(OK)
  }
  const port = scriptedPort({ runProgram })
  /** Takes all memory for large commands with four incomplete ones. */
  const fill = async () => {
    const holders = many(4, port.connect)
    await Promise.all(holders.map(({ send }) => send('ping\r\n', HEAD)))
    return holders
  }
  return { ...port, inFlight, fill }
}

it('a command beyond the limit gets an error that names the limit, aborts its MULTI, and leaves the connection open', async () => {
  const { connect, exceeded } = open()
  const replies = await connect().send(
    'multi\r\n',
    commandOf('set', 'k', 'x'.repeat(6_000_000)),
    'exec\r\nping\r\n',
  )
  expect(replies).toMatch(
    /^\+OK\r\n-ERR .* the limit is 6000000; .*more memory.*\(limit: argument_bytes\)\r\n-EXECABORT.*\r\n\+PONG\r\n$/,
  )
  expect(exceeded).toEqual(['argument_bytes'])
})

it.each(['finishes', 'disconnects'])(
  'a large command waits with a paused socket until another one %s',
  async (how) => {
    const { connect, fill } = open()
    const [holder = expect.unreachable()] = await fill()
    const waiter = connect()
    expect([await waiter.send(HEAD, TAIL), waiter.socket.isPaused()]).toEqual(['', true])
    expect(await connect().send('ping\r\n')).toBe('+PONG\r\n')
    if (how === 'finishes') await holder.send(TAIL)
    else holder.socket.destroy()
    expect(await waiter.send()).toBe('+OK\r\n')
  },
)

it('pipelines of large commands on more connections than the memory holds all finish', async () => {
  const clients = many(5, open().connect)
  const first = await Promise.all(clients.map(({ send }) => send(LARGE_SET, 'ping\r\n', LARGE_SET)))
  for (const [at, { send, connection }] of clients.entries()) {
    let text = first[at] ?? ''
    while (connection.report.done < 3) text += await send()
    expect(text + (await send())).toBe('+OK\r\n+PONG\r\n+OK\r\n')
  }
})

it('a client that stalls in a large command is disconnected only once another client waits', async () => {
  const { connect, fill, expireTimers, exceeded } = open()
  const holders = await fill()
  await expireTimers()
  expect(holders.filter(({ socket }) => socket.destroyed)).toEqual([])
  expect(await connect().send(LARGE_SET)).toBe('+OK\r\n')
  expect([holders[0]?.socket.destroyed, exceeded[0]]).toEqual([true, 'argument_bytes'])
})

it('a client whose large command is running is not disconnected', async () => {
  const { connect, expireTimers } = open({ holds: true })
  const clients = many(5, connect)
  await Promise.all(clients.map(({ send }) => send(LARGE_SET)))
  await expireTimers()
  expect(clients.map(({ socket }) => socket.destroyed)).toEqual(many(5, () => false))
})

it('a large MULTI holds its memory until it ends', async () => {
  const { connect } = open()
  const [holder, waiter] = [connect(), connect()]
  await holder.send('multi\r\n', ...many(5, () => commandOf('append', 'k', 'x'.repeat(1_000_000))))
  expect(await waiter.send(LARGE_SET)).toBe('')
  await holder.send(commandOf('discard'))
  expect(await waiter.send()).toBe('+OK\r\n')
})

it('a port has two large programs in flight, and a pipeline one', async () => {
  const { connect, inFlight } = open({ holds: true })
  await connect().send('smembers a\r\nsmembers b\r\n')
  expect(inFlight).toHaveLength(1)
  await Promise.all(many(3, connect).map(({ send }) => send('smembers c\r\n')))
  expect(inFlight).toHaveLength(2)
  inFlight[1]?.(replied([]))
  await settle()
  expect(inFlight).toHaveLength(3)
})

it('unread large replies hold back further large programs, until their clients are disconnected', async () => {
  const { connect, inFlight, expireTimers, exceeded } = open({ holds: true })
  const stalled = many(2, () => connect({ reads: false }))
  await Promise.all(stalled.map(({ send }) => send('smembers a\r\n')))
  await connect().send('smembers a\r\n')
  for (const answer of inFlight.splice(0)) answer(replied(Buffer.alloc(17_000_000)))
  await settle()
  expect(inFlight).toHaveLength(0)
  await expireTimers()
  expect([inFlight.length, exceeded[0]]).toEqual([1, 'reply_bytes'])
})

it('the memory of a large command does not pass on to a transaction behind it', async () => {
  const { connect, inFlight } = open({ holds: true })
  const holders = many(4, connect)
  await Promise.all(holders.map(({ send }) => send(LARGE_SET, 'multi\r\nget k\r\n')))
  const waiter = connect()
  await waiter.send(LARGE_SET)
  for (let round = 0; round < 3; round += 1) {
    for (const resolve of inFlight.splice(0)) resolve(replied(OK))
    await settle()
  }
  expect(await waiter.send()).toBe('+OK\r\n')
})
