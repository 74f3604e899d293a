// Connections come and go without holding up the port's other clients (docs/correctness.md, rule 20).
import { once } from 'node:events'
import net from 'node:net'
import { setImmediate as nextTurn } from 'node:timers/promises'
import tls from 'node:tls'
import { acceptPriority, openSockets } from '@quorate/runtime'
import { expect, it, onTestFinished } from 'vitest'
import { createAuthority } from '../../../certificates/src/index.ts'
import { openSocketPort, until } from '../support/socket-port.ts'

it.each(['CLIENT KILL', 'the timeout after QUIT'])(
  '%s builds one error for all unsent writes',
  async (cause) => {
    const { connect } = await openSocketPort()
    const { socket, atPort } = await connect()
    const errors: unknown[] = []
    // A corked socket buffers its writes, as if the client did not read. `end` would uncork it.
    Object.assign(atPort, { uncork: () => undefined }).cork()
    for (let count = 0; count < 3; count += 1) atPort.write('x', (error) => errors.push(error))
    if (cause === 'CLIENT KILL') await (await connect()).ask(`client kill 127.0.0.1:${socket.localPort}`)
    else {
      socket.write('QUIT\r\n')
      await until(() => atPort.writableEnded).toBe(true)
      atPort.emit('timeout')
    }
    await until(() => errors.length).toBe(3)
    expect(new Set(errors).size).toBe(1)
  },
)

it('commands wait while a busy port accepts connections, and are answered afterwards', async () => {
  const startsWhileAccepting: boolean[] = []
  let arrivalsWhileAccepting = 0
  const { server } = await openSocketPort({
    bound: (listener) => {
      openSockets.limit(listener)
      listener.on('connection', (socket) => {
        // This makes the turn a long one.
        Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 3)
        socket.on('data', () => (arrivalsWhileAccepting += Number(acceptPriority.isDeferring)))
      })
    },
    openShare: () => (startsWhileAccepting.push(acceptPriority.isDeferring), null),
  })
  const replies = Array.from({ length: 10 }, async () => {
    const socket = net.connect(Number(server.address.split(':')[1]), '127.0.0.1').end('PING\r\n')
    onTestFinished(() => void socket.destroy())
    return String(await once(socket, 'data'))
  })
  expect(new Set(await Promise.all(replies))).toEqual(new Set(['+PONG\r\n']))
  expect(arrivalsWhileAccepting).toBeGreaterThan(0)
  expect(new Set(startsWhileAccepting)).toEqual(new Set([false]))
})

it.each(['without', 'with'])("a full port %s TLS sends Redis's error, and runs no command", async (mode) => {
  const credentials = await createAuthority({ name: 'test', days: 1 })
  const { server, leader } = await openSocketPort({
    bound: (listener, refuse) => void openSockets.limit(listener, { connectionsMax: 0, refuse }),
    ...(mode === 'with' && { tls: { credentials: () => credentials, isOptional: false, failed: () => {} } }),
  })
  const address = { host: '127.0.0.1', port: Number(server.address.split(':')[1]), rejectUnauthorized: false }
  const socket = mode === 'with' ? tls.connect(address) : net.connect(address)
  socket.write('RPUSH list a\r\n')
  expect(String(await socket.toArray())).toBe('-ERR max number of clients reached\r\n')
  expect([leader.writes, server.clients()]).toEqual([[], []])
})

it('slow TLS handshakes that arrive together start in different turns', async () => {
  const events: string[] = []
  const credentials = (): object => {
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 11)
    events.push('handshake')
    setImmediate(() => events.push('turn'))
    return {}
  }
  const { server, accepted } = await openSocketPort({
    tls: { credentials, isOptional: false, failed: () => {} },
  })
  const sockets = [1, 2].map(() => net.connect(Number(server.address.split(':')[1]), '127.0.0.1').resume())
  await until(() => accepted.length).toBe(2)
  for (const socket of sockets) socket.write('\u0016')
  await until(() => events.length).toBe(4)
  expect(events).toEqual(['handshake', 'turn', 'handshake', 'turn'])
})

it('idle connections whose client closes them all at once end in several turns', async () => {
  const { server, accepted } = await openSocketPort()
  const port = Number(server.address.split(':')[1])
  const sockets = Array.from({ length: 300 }, () => net.connect(port, '127.0.0.1'))
  onTestFinished(() => sockets.forEach((socket) => socket.destroy()))
  await until(() => accepted.length).toBe(300)
  const countEnded = () => accepted.filter((socket) => socket.writableEnded).length
  const endedInFirstTurn = new Promise((resolve) => setImmediate(() => resolve(countEnded())))
  // The kernel need not report all ends in one poll.
  for (const socket of accepted) socket.push(null)
  expect(await endedInFirstTurn).toBe(84)
  await until(countEnded).toBe(300)
})

it('a turn reads little more than 5 MiB, and the rest of the input follows', async () => {
  const { connect } = await openSocketPort()
  const clients = await Promise.all(Array.from({ length: 10 }, connect))
  // The last connections may have used some of this turn's budget.
  await nextTurn()
  const chunk = Buffer.alloc(65_536)
  let chunksRead = 0
  for (const { atPort } of clients) {
    atPort.push(`*3\r\n$4\r\nECHO\r\n$1\r\nx\r\n$${10 * chunk.length}\r\n`)
    atPort.on('data', () => (chunksRead += 1))
    for (let count = 0; count < 10; count += 1) atPort.push(chunk)
  }
  expect(chunksRead).toBe(79 + 3)
  for (const { ask } of clients) expect(await ask('')).toContain('wrong number of arguments')
})

it('KEYS commands of many connections start in several turns', async () => {
  let started = 0
  const cache = { close: async () => undefined, shardOf: () => 1, scanKeys: () => ((started += 1), []) }
  const { connect } = await openSocketPort({ connect: async () => cache })
  const clients = await Promise.all(Array.from({ length: 20 }, connect))
  await nextTurn()
  const startedInFirstTurn = new Promise((resolve) => setImmediate(() => resolve(started)))
  for (const { atPort } of clients) atPort.push('KEYS *\r\n')
  expect(await startedInFirstTurn).toBe(5)
  await until(() => started).toBe(20)
})
