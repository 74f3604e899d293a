// Clients that write without reading their replies.
import { once } from 'node:events'
import type { Socket } from 'node:net'
import { expect, it } from 'vitest'
import { createSharedState } from '../../src/server/shared-state.ts'
import { commandOf, replied, scriptedPort } from '../support/scripted-port.ts'
import { openSocketPort, until } from '../support/socket-port.ts'

const PAGE = 'v'.repeat(100_000)
const ECHO = commandOf('echo', PAGE)
const echoes = (count: number): string[] => Array.from({ length: count }, () => ECHO)
const write = (socket: Socket, text: string) => new Promise((resolve) => void socket.write(text, resolve))

it('a client that writes a pipeline of 30 MB before it reads gets all replies in their order', async () => {
  const { socket } = await (await openSocketPort()).connect()
  const texts = Array.from({ length: 300 }, (_, at) => `${at}${PAGE}`)
  await write(socket, texts.map((text) => commandOf('echo', text)).join(''))
  const received = Buffer.concat(await socket.end().toArray())
  expect(received.equals(Buffer.from(texts.map((text) => `$${text.length}\r\n${text}\r\n`).join('')))).toBe(
    true,
  )
}, 30_000)

it('at the bound, a client that never reads is disconnected, and its waiting commands do not run', async () => {
  const evictions: number[][] = []
  const { server, leader, connect } = await openSocketPort({
    shared: createSharedState(1_572_864),
    evicted: (_, bytes, bytesMax) => void evictions.push([bytes, bytesMax]),
  })
  const [{ socket, atPort }, other] = [await connect(), await connect()]
  socket.write([...echoes(200), 'del k\r\n', ...echoes(300)].join(''))
  await until(() => atPort.closed).toBe(true)
  await until(() => server.clients()).toHaveLength(1)
  expect(await other.ask('hset h f 1')).toBe(':1\r\n')
  expect([evictions, leader.writes]).toEqual([[[expect.closeTo(25_165_824, -6), 25_165_824]], ['hset']])
}, 30_000)

/** The bound is 6 MB. Each program replies with `replyBytes`. */
function openScripted(replyBytes = 1) {
  return scriptedPort(
    { runProgram: async () => replied(Buffer.alloc(replyBytes)) },
    { commandBytesMax: 375_000 },
  )
}

it('the socket stays paused while commands wait for anything but their own client', async () => {
  const { connect, expireTimers } = scriptedPort({ runProgram: () => new Promise(() => undefined) })
  const { socket, send } = connect()
  await send('hget h f\r\nwait 0 0\r\n', ...echoes(5))
  await expireTimers()
  expect([socket.isPaused(), socket.readableLength > 0]).toEqual([true, true])
})

it('a connection that closes while its socket is paused keeps discarding input', async () => {
  const answers: (() => void)[] = []
  const { connect, expireTimers } = scriptedPort({
    runProgram: () => new Promise((resolve) => void answers.push(() => resolve(replied(1)))),
  })
  const { socket, send } = connect()
  Object.assign(socket, { setTimeout: () => socket })
  await send('hlen h\r\nquit\r\n', ...echoes(2))
  expect(socket.isPaused()).toBe(true)
  answers[0]?.()
  expect(await send()).toBe(':1\r\n+OK\r\n')
  await expireTimers()
  await send(ECHO)
  expect(socket.readableLength).toBe(0)
})

it('the socket stays paused while its client takes replies, however slowly, and is paused again when a stalled client reads', async () => {
  const { connect, expireTimers } = openScripted()
  const { socket, send } = connect({ reads: false })
  const handle = { writeQueueSize: 100_000 }
  Reflect.set(socket, '_handle', handle)
  await send(...echoes(20))
  handle.writeQueueSize -= 1
  await expireTimers()
  expect(socket.readableLength).toBeGreaterThan(1_000_000)
  await expireTimers()
  expect(socket.readableLength).toBe(0)
  handle.writeQueueSize -= 1
  await send(...echoes(3))
  expect(socket.readableLength).toBe(2 * ECHO.length)
})

it('the port reads on if the kernel has taken a long reply, and has no room for the short one behind it', async () => {
  const { connect, expireTimers } = openScripted()
  const { socket, send, read } = connect({ reads: false })
  await send('ping\r\n')
  read()
  socket.write(PAGE)
  socket.write('+short\r\n')
  read(1)
  await send(...echoes(20))
  expect([socket.writableNeedDrain, socket.writableLength]).toEqual([true, 8])
  await expireTimers()
  expect(socket.readableLength).toBe(0)
})

it('the port does not read on for a client that has not authenticated', async () => {
  const { connect, expireTimers } = scriptedPort({}, { allowsAnonymous: false })
  const { socket, send } = connect({ reads: false })
  await send(...Array.from({ length: 100 }, () => 'ping\r\n'.repeat(1_000)))
  await until(() => socket.writableNeedDrain).toBe(true)
  await expireTimers()
  expect(socket.readableLength).toBeGreaterThan(400_000)
})

it('all connections share the bound, and the one that holds most is closed', async () => {
  const { connect, expireTimers, evicted } = openScripted()
  const clients = [connect({ reads: false }), connect({ reads: false }), connect({ reads: false })]
  for (const [at, count] of [20, 30, 5].entries()) await clients[at]?.send(...echoes(count))
  await expireTimers()
  expect(evicted).toEqual([])
  await clients[2]?.send(...echoes(10))
  expect(clients.map(({ socket }) => socket.destroyed)).toEqual([false, true, false])
  // A connection that has closed no longer counts.
  clients[0]?.socket.destroy()
  await clients[2]?.send()
  await clients[2]?.send(...echoes(35))
  expect(evicted).toHaveLength(1)
})

it('unread replies count against the bound, although no input waits', async () => {
  const { connect, expireTimers } = openScripted(2_500_000)
  const clients = [connect({ reads: false }), connect({ reads: false }), connect({ reads: false })]
  for (const { send } of clients) await send('hget h f\r\n')
  await expireTimers()
  expect(clients.filter(({ socket }) => socket.destroyed)).toHaveLength(1)
})

it('a client that has caught up no longer counts', async () => {
  const { connect, expireTimers, evicted } = openScripted(3_500_000)
  for (const { send, read } of [connect({ reads: false }), connect({ reads: false })]) {
    await send('hget h f\r\n')
    await expireTimers()
    read()
    await send()
  }
  expect(evicted).toEqual([])
})

it('the waiting commands of clients that have left count against the bound', async () => {
  const { connect, evicted } = scriptedPort(
    { runProgram: () => new Promise(() => undefined) },
    { commandBytesMax: 75_000 },
  )
  for (const { socket, send } of [connect(), connect()]) {
    await send('hget h f\r\nwait 0 0\r\n', ...echoes(7))
    socket.destroy(new Error('ECONNRESET'))
    await send()
  }
  expect(evicted).toHaveLength(1)
})

it.each([
  ['wait for their key', (pushes: string) => [pushes]],
  ['are queued in a transaction', (pushes: string) => ['multi\r\n', pushes, 'exec\r\n']],
])('parsed commands of clients that have left count against the bound if they %s', async (_, commandsOf) => {
  const { connect, evicted } = scriptedPort(
    { runProgram: () => new Promise(() => undefined) },
    { commandBytesMax: 75_000 },
  )
  for (const { socket, send } of [connect(), connect()]) {
    await send('ping\r\n')
    await send('rpush q a\r\n')
    await send(...commandsOf(commandOf('rpush', 'q', 'v'.repeat(60_000)).repeat(11)))
    socket.destroy(new Error('ECONNRESET'))
    await send()
  }
  expect(evicted).toHaveLength(1)
})

it('the commands behind a blocking command count against the bound', async () => {
  const { connect } = await openSocketPort({ shared: createSharedState(75_000) })
  const [worker, other] = [await connect(), await connect()]
  worker.socket.write('blpop q 0\r\n')
  await until(() => other.ask('info clients')).toContain('blocked_clients:1')
  worker.socket.write(echoes(20).join(''))
  await once(worker.atPort, 'close')
  expect(await other.ask('ping')).toBe('+PONG\r\n')
})

it('CLIENT LIST shows the replies that a client has not read, and its commands that wait', async () => {
  const { connect } = await openSocketPort()
  const [{ socket, atPort }, other] = [await connect(), await connect()]
  await write(socket, echoes(300).join(''))
  const [, qbuf, omem] = /qbuf=(\d+) .*? omem=(\d+) /.exec(await other.ask('client list')) ?? []
  expect([Number(qbuf) > 1_000_000, Number(omem) > 0, Number(omem)]).toEqual([
    true,
    true,
    atPort.writableLength,
  ])
}, 30_000)
