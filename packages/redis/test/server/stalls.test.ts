// The input that waits in real sockets while the process stalls (docs/correctness.md, rule 53). A jump of the clock stands for the stall.
import { once } from 'node:events'
import net from 'node:net'
import tls from 'node:tls'
import { type ClusterContact, type ClusterMember, defaultRedisSettings } from '@quorate/protocol'
import { expect, it, onTestFinished, vi } from 'vitest'
import { createAuthority } from '../../../certificates/src/index.ts'
import type { RedisServerOptions } from '../../src/server/server.ts'
import { createSharedState } from '../../src/server/shared-state.ts'
import { commandOf, settle } from '../support/scripted-port.ts'
import { openSocketPort, until } from '../support/socket-port.ts'
import { testRuntime } from '../support/test-runtime.ts'

const credentials = await createAuthority({ name: 'port', days: 1 })

const WRITE = 'hincrby h f 1'
const REFUSED =
  '-ERR ABORTED: this node stalled for over 5 seconds while the command waited; nothing was done'

const LEFT = '-ERR ABORTED: the client closed its connection while this node stalled; nothing was done'

const contactOf = (...names: string[]): ClusterContact => ({
  reachesLeader: () => true,
  hasLevel: () => true,
  shardMap: () => null,
  members: () => names.map((name) => ({ name, isActive: true }) as ClusterMember),
  clockAheadMs: () => 0,
})

async function openPort(options: Partial<RedisServerOptions> = {}) {
  const real = performance.now.bind(performance)
  let aheadMs = 0
  const clock = vi.spyOn(performance, 'now').mockImplementation(() => real() + aheadMs)
  onTestFinished(() => clock.mockRestore())
  const port = await openSocketPort({ contact: contactOf('n1', 'n2', 'n3'), ...options })
  const address = { host: '127.0.0.1', port: Number(port.server.address.split(':')[1]) }
  return { ...port, address, stall: (ms = 5_001) => void (aheadMs += ms) }
}

/** Returns a function that resolves with the next lines from the port. */
function linesOf(socket: net.Socket): (count: number) => Promise<string[]> {
  onTestFinished(() => void socket.destroy())
  let text = ''
  socket.on('data', (chunk) => (text += String(chunk))).resume()
  return async (count) => {
    while (text.split('\r\n').length <= count) await once(socket, 'data')
    const lines = text.split('\r\n')
    text = lines.slice(count).join('\r\n')
    return lines.slice(0, count)
  }
}

it('unread writes fail in their order, reads between them run, and so does the next write', async () => {
  const { connect, stall } = await openPort()
  const [{ socket }, idle] = [await connect(), await connect()]
  const lines = linesOf(socket)
  socket.write(`hlen h\r\n${WRITE}\r\nhlen h\r\nmulti\r\n${WRITE}\r\nexec\r\neval_ro "return 7" 0\r\n`)
  stall()
  expect(await lines(7)).toEqual([':0', REFUSED, ':0', '+OK', '+QUEUED', REFUSED, ':7'])
  await settle()
  socket.write(`${WRITE}\r\n`)
  expect([await lines(1), await idle.ask(WRITE)]).toEqual([[':1'], ':2\r\n'])
})

it.each([
  ['a short stall', {}, 4_000],
  ['a stall of the only node', { contact: contactOf('n1') }, 60_000],
])('%s refuses nothing', async (_, options, ms) => {
  const { connect, stall } = await openPort(options)
  const reply = (await connect()).ask(WRITE)
  stall(ms)
  expect(await reply).toBe(':1\r\n')
})

it.each([1, 2_000, 20_000])(
  'after a short stall, the %i writes of a client that has closed its side fail, and its reads run',
  async (count) => {
    const { connect, stall, leader } = await openPort()
    const { socket } = await connect()
    const lines = linesOf(socket)
    socket.end(`${`${WRITE}\r\n`.repeat(count)}hlen h\r\n`)
    stall(1_001)
    expect([...new Set(await lines(count + 1)), ...leader.writes]).toEqual([LEFT, ':0'])
  },
)

it.each(['destroy', 'resetAndDestroy'] as const)(
  'after a short stall, the write of a socket that has ended with %s is dropped, and an open socket writes',
  async (close) => {
    const { connect, stall, server, leader } = await openPort()
    const [{ socket }, open] = [await connect(), await connect()]
    socket.write(`${WRITE}\r\n`)
    socket[close]()
    const reply = open.ask(WRITE)
    stall(4_000)
    expect(await reply).toBe(':1\r\n')
    await until(() => server.clients()).toHaveLength(1)
    expect(leader.writes).toHaveLength(1)
  },
)

it('after a short stall, connections that the port has not accepted write only if they are open', async () => {
  const { address, accepted, stall } = await openPort()
  const sockets = Array.from({ length: 20 }, () => net.connect(address))
  await Promise.all(sockets.map((socket) => once(socket, 'connect')))
  const replies = sockets.map(async (socket, at) => {
    socket[at % 2 === 0 ? 'end' : 'write'](writeOf(1))
    return (await linesOf(socket)(1))[0]
  })
  expect(accepted.length).toBeLessThan(10)
  stall(4_000)
  expect(await Promise.all(replies)).toEqual(sockets.map((_, at) => (at % 2 === 0 ? LEFT : ':0')))
})

it('a short stall drops no write of a client that had closed its side before', async () => {
  const { connect, stall, hold } = await openPort()
  const { socket, atPort } = await connect()
  const lines = linesOf(socket)
  const release = hold()
  socket.end(writeOf(1).repeat(1_000))
  await until(() => atPort.readableEnded).toBe(true)
  stall(2_000)
  release()
  expect([...new Set(await lines(1_000))]).toEqual([':0'])
})

it('an error after a short stall drops no write of a client that had closed its side before', async () => {
  const { connect, stall, hold, server, leader } = await openPort()
  const { socket, atPort } = await connect()
  const release = hold()
  socket.resume().end(`${WRITE}\r\n`.repeat(1_000))
  await until(() => atPort.readableEnded).toBe(true)
  stall(2_000)
  atPort.destroy(new Error('write EPIPE'))
  await until(() => atPort.closed).toBe(true)
  release()
  await until(() => server.clients()).toHaveLength(0)
  await expect.poll(() => leader.writes, { timeout: 10_000 }).toHaveLength(1_000)
})

it('on a node with long turns, a large write waits only a few of them after a short stall', async () => {
  const { connect, stall } = await openPort()
  const { socket } = await connect()
  const lines = linesOf(socket)
  let turns = 0
  let turn = setImmediate(function again() {
    turns += 1
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 100)
    turn = setImmediate(again)
  })
  onTestFinished(() => clearImmediate(turn))
  socket.write(writeOf(40_000))
  stall(2_000)
  expect(await lines(1)).toEqual([':0'])
  expect(turns).toBeLessThan(20)
}, 30_000)

it('a pipeline of 20 MB on an open connection loses no write in a short stall', async () => {
  const { connect, stall } = await openPort()
  const { socket } = await connect()
  const lines = linesOf(socket)
  socket.write(writeOf(50_000).repeat(400))
  stall(2_000)
  expect([...new Set(await lines(400))]).toEqual([':0'])
}, 30_000)

it('a node that stalls briefly in every turn still serves writes', async () => {
  const shared = createSharedState(375_000, { runtime: testRuntime })
  const { connect, stall } = await openPort({ shared })
  const { ask } = await connect()
  let turn = setImmediate(function again() {
    stall(1_001)
    // The port's timer would be due after a real stall.
    shared.stalls.check()
    turn = setImmediate(again)
  })
  onTestFinished(() => clearImmediate(turn))
  expect(await ask(WRITE)).toBe(':1\r\n')
})

it.each([2, 4, 20])(
  'a write of which %i bytes came before the stall fails, and the next one runs',
  async (bytes) => {
    const { connect, stall } = await openPort()
    const [{ socket }, other] = [await connect(), await connect()]
    const command = commandOf(...WRITE.split(' '))
    socket.write(command.slice(0, bytes))
    stall()
    await other.ask(WRITE)
    await settle()
    socket.write(command.slice(bytes) + command)
    expect(await linesOf(socket)(2)).toEqual([REFUSED, ':1'])
  },
)

it('writes behind backpressure fail, and an open write before them gets its reply', async () => {
  const { connect, stall, hold, leader } = await openPort()
  const { socket, atPort } = await connect()
  const lines = linesOf(socket)
  const release = hold()
  socket.write(`${WRITE}\r\n`)
  await until(() => leader.writes).toHaveLength(1)
  socket.write(commandOf('append', 'k', 'x'.repeat(4_000)).repeat(1_000))
  await until(() => atPort.isPaused()).toBe(true)
  stall()
  release()
  expect([...new Set(await lines(1_001))]).toEqual([':1', REFUSED])
  socket.write(`${WRITE}\r\n`)
  expect(await lines(1)).toEqual([':2'])
})

/** It replies with 0 when it runs. */
const writeOf = (bytes: number): string => commandOf('hdel', 'none', 'x'.repeat(bytes))

it.each([1, 500])(
  'a job that awaits each pipeline of %i writes loses only the pipeline that has waited',
  async (count) => {
    const { connect, stall } = await openPort()
    const { socket } = await connect()
    const lines = linesOf(socket)
    const run = async () => (socket.write(writeOf(200).repeat(count)), [...new Set(await lines(count))])
    const waiting = run()
    stall()
    expect([await waiting, await run()]).toEqual([[REFUSED], [':0']])
  },
)

it('a pipeline of 50 MB gets all its replies, fails as far as kernels can have held it, and the next write runs', async () => {
  const { connect, stall } = await openPort()
  const { socket } = await connect()
  const lines = linesOf(socket)
  socket.write(writeOf(50_000).repeat(1_000))
  stall()
  const replies = await lines(1_000)
  const refused = replies.lastIndexOf(REFUSED) + 1
  expect(refused).toBeGreaterThan(800)
  expect(replies).toEqual(replies.map((_, at) => (at < refused ? REFUSED : ':0')))
  socket.write(`${WRITE}\r\n`)
  expect(await lines(1)).toEqual([':1'])
}, 30_000)

it('at the bound of memory, the port answers before the old input has ended, and keeps the connection', async () => {
  // The bound is 6 MB.
  const { connect, stall } = await openPort({ shared: createSharedState(375_000, { runtime: testRuntime }) })
  const { socket } = await connect()
  socket.write(writeOf(2_000).repeat(5_000))
  stall()
  expect([...new Set(await linesOf(socket)(5_000))]).toEqual([REFUSED])
})

it('a writer that never pauses gets refusals, and then its writes run', async () => {
  const { connect, stall } = await openPort()
  const { socket } = await connect()
  const lines = linesOf(socket)
  const chunk = Buffer.from(writeOf(50_000).repeat(2))
  const write = (left: number): void => {
    if (left > 0 && !socket.destroyed) socket.write(chunk, () => setImmediate(write, left - 1))
  }
  write(5_000)
  stall()
  const replies = new Set<string>()
  while (!replies.has(':0')) for (const reply of await lines(100)) replies.add(reply)
  expect([...replies]).toEqual([REFUSED, ':0'])
  expect(socket.bytesWritten).toBeLessThan(5_000 * chunk.length)
}, 30_000)

it('a connection ends if its client leaves while the refusals wait', async () => {
  const { connect, stall, server, leader } = await openPort()
  const { socket, atPort } = await connect()
  socket.write(writeOf(50).repeat(2_000))
  stall()
  await until(() => atPort.bytesRead).toBe(socket.bytesWritten)
  socket.resetAndDestroy()
  await until(() => server.clients()).toEqual([])
  expect(leader.writes).toEqual([])
})

it('the write of a client that has left fails once it has waited half a second for the plan', async () => {
  const confirms: (() => void)[] = []
  const { address, accepted, stall } = await openPort({
    watchSettings: (listener) =>
      void confirms.push(() => listener({ ...defaultRedisSettings, standalone: true }, true)),
  })
  const lines = linesOf(net.connect(address).end(`${WRITE}\r\n`))
  await until(() => accepted[0]?.readableEnded).toBe(true)
  stall(500)
  confirms[0]?.()
  expect(await lines(1)).toEqual([expect.stringMatching(/waited for a leader; nothing was done$/)])
})

const tlsOf = (isOptional: boolean) => ({
  tls: { credentials: () => credentials, isOptional, failed: () => {} },
})

it('writes that take many reads of a TLS socket fail', async () => {
  const { address, stall, leader } = await openPort(tlsOf(false))
  const socket = tls.connect({ ...address, rejectUnauthorized: false })
  // The port has yet to read the end of the handshake.
  await once(socket, 'secureConnect')
  socket.write(commandOf('append', 'k', 'x'.repeat(4_000)).repeat(1_000))
  stall()
  expect([...new Set(await linesOf(socket)(1_000)), ...leader.writes]).toEqual([REFUSED])
})

it.each([
  ['without TLS', {}],
  ['with optional TLS', tlsOf(true)],
])(
  'the writes of connections that a port %s has not accepted fail, and a later connection writes',
  async (_, options) => {
    const { address, accepted, connect, stall } = await openPort(options)
    const sockets = Array.from({ length: 20 }, () => net.connect(address))
    await Promise.all(sockets.map((socket) => once(socket, 'connect')))
    for (const socket of sockets) socket.write(`${WRITE}\r\n`)
    expect(accepted.length).toBeLessThan(10)
    stall()
    for (const socket of sockets) expect(await linesOf(socket)(1)).toEqual([REFUSED])
    await settle()
    expect(await (await connect()).ask(WRITE)).toBe(':1\r\n')
  },
)
