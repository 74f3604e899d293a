import dns from 'node:dns'
import { once } from 'node:events'
import http from 'node:http'
import { type AddressInfo, connect, createServer, type LookupFunction } from 'node:net'
import { Worker } from 'node:worker_threads'
import { gzipSync } from 'node:zlib'
import { type Connection, NetworkError, openFilesMax, openSockets } from '@quorate/runtime'
import { expect, onTestFinished, test, vi } from 'vitest'
import { WebSocket } from 'ws'
import { parseAddress } from '../src/address.ts'
import { networkConformance } from '../src/conformance.ts'
import { createWebSocketNetwork, type RefusedPage } from '../src/index.ts'

networkConformance('the WebSocket network', async () => ({
  dialler: createWebSocketNetwork(),
  acceptor: createWebSocketNetwork(),
  freeAddress: '127.0.0.1:0',
  deadAddress: '127.0.0.1:1',
  turn: () => new Promise((resolve) => setTimeout(resolve, 1)),
  dispose: () => Promise.resolve(),
}))

const frames: Uint8Array[] = []
const record = (closed: (reason: string) => void) => ({
  frame: (bytes: Uint8Array) => void frames.push(new Uint8Array(bytes)),
  closed,
})

test('an abort after a close discards the frames that are still buffered', async () => {
  let [received, isClosed] = [0, false]
  const listener = await createWebSocketNetwork().listen('127.0.0.1:0', () => ({
    frame: () => (received += 1),
    closed: () => (isClosed = true),
  }))
  const connection = createWebSocketNetwork().dial(listener.address, {
    opened: () => {
      for (let count = 0; count < 100; count += 1) connection.send(new Uint8Array(1_000_000))
      connection.close()
      connection.abort?.('nobody waits')
    },
    frame: () => undefined,
    closed: () => undefined,
  })
  await vi.waitFor(() => expect(isClosed).toBe(true), 10_000)
  expect(received).toBeLessThan(50)
  await listener.close()
})

test('both sides hear of a frame that arrives in parts, and not of one that arrives whole', async () => {
  const heard: string[] = []
  const listener = await createWebSocketNetwork().listen('127.0.0.1:0', (accepted) => ({
    receiving: () => heard.push('part at the acceptor'),
    frame: (bytes) => accepted.send(new Uint8Array(bytes)),
    closed: () => undefined,
  }))
  const connection = createWebSocketNetwork().dial(listener.address, {
    receiving: () => heard.push('part at the dialler'),
    frame: ({ length }) => heard.push(`${length} bytes`),
    closed: () => undefined,
  })
  connection.send(new Uint8Array(10))
  await vi.waitFor(() => expect(heard).toEqual(['10 bytes']))
  connection.send(new Uint8Array(500_000))
  await vi.waitFor(() => expect(heard).toContain('500000 bytes'))
  expect([...new Set(heard)]).toEqual([
    '10 bytes',
    'part at the acceptor',
    'part at the dialler',
    '500000 bytes',
  ])
  connection.close()
  await listener.close()
})

test('a text frame closes the connection and is not delivered', async () => {
  let closed: (reason: string) => void = () => undefined
  const reason = new Promise<string>((resolve) => (closed = resolve))
  const listener = await createWebSocketNetwork().listen('127.0.0.1:0', () => record(closed))
  frames.length = 0
  const socket = new WebSocket(`ws://${listener.address}`)
  const code = new Promise<number>((resolve) => socket.on('close', resolve))
  socket.on('open', () => socket.send('hello'))
  expect(await reason).toBe('received an unexpected text frame')
  expect(await code).toBe(1003)
  expect(frames).toEqual([])
  await listener.close()
})

test('receiving a frame above the limit closes the connection, and sending such a frame throws', async () => {
  let closed: (reason: string) => void = () => undefined
  const reason = new Promise<string>((resolve) => (closed = resolve))
  const small = createWebSocketNetwork({ maxFrameBytes: 1000 })
  const listener = await small.listen('127.0.0.1:0', () => record(closed))
  frames.length = 0
  const connection = createWebSocketNetwork().dial(
    listener.address,
    record(() => undefined),
  )
  connection.send(new Uint8Array(1000))
  connection.send(new Uint8Array(1001))
  expect(await reason).toContain('WS_ERR_UNSUPPORTED_MESSAGE_LENGTH')
  expect(frames.map((frame) => frame.byteLength)).toEqual([1000])
  expect(() =>
    small
      .dial(
        listener.address,
        record(() => undefined),
      )
      .send(new Uint8Array(1001)),
  ).toThrow(RangeError)
  await listener.close()
})

test("an accepted connection reports the listener's address, or no address for a wildcard listener", async () => {
  const addresses = new Map([
    ['127.0.0.1', '127.0.0.1'],
    ['localhost', expect.stringMatching(/^(?:127\.0\.0\.1|::1)$/)],
    ['0.0.0.0', undefined],
    ['[::]', undefined],
  ])
  for (const [host, reported] of addresses) {
    let accepted: (connection: Connection) => void = () => undefined
    const far = new Promise<Connection>((resolve) => (accepted = resolve))
    const listener = await createWebSocketNetwork().listen(`${host}:0`, (connection) => {
      accepted(connection)
      return record(() => undefined)
    })
    const port = listener.address.split(':').at(-1)
    const near = createWebSocketNetwork().dial(
      `${host === 'localhost' ? host : '127.0.0.1'}:${port}`,
      record(() => undefined),
    )
    expect((await far).listensAt).toEqual(reported)
    near.close()
    await listener.close()
  }
})

test('isEnding is already true when the closed handler runs', async () => {
  let accepted: (connection: Connection) => void = () => undefined
  const far = new Promise<Connection>((resolve) => (accepted = resolve))
  const listener = await createWebSocketNetwork().listen('127.0.0.1:0', (connection) => {
    accepted(connection)
    return record(() => undefined)
  })
  let endingWhenClosed: boolean | null = null
  const near: Connection = createWebSocketNetwork().dial(
    listener.address,
    record(() => (endingWhenClosed = near.isEnding ?? null)),
  )
  const other = await far
  expect(near.isEnding).toBe(false)
  other.close()
  await vi.waitUntil(() => endingWhenClosed !== null)
  expect(endingWhenClosed).toBe(true)
  await listener.close()
})

test('a fragmented WebSocket message is delivered as one frame', async () => {
  let got: (bytes: Uint8Array) => void = () => undefined
  const whole = new Promise<Uint8Array>((resolve) => (got = resolve))
  const listener = await createWebSocketNetwork().listen('127.0.0.1:0', () => ({
    frame: (bytes) => got(new Uint8Array(bytes)),
    closed: () => undefined,
  }))
  const socket = new WebSocket(`ws://${listener.address}`)
  socket.on('open', () => {
    socket.send(Uint8Array.of(1, 2), { fin: false, binary: true })
    socket.send(Uint8Array.of(3), { fin: true, binary: true })
  })
  expect([...(await whole)]).toEqual([1, 2, 3])
  socket.terminate()
  await listener.close()
})

test('a dial times out if the port never answers the handshake', async () => {
  const mute = createServer()
  const sockets: { destroy(): void }[] = []
  mute.on('connection', (socket) => sockets.push(socket))
  const port = await new Promise<number>((resolve) => {
    mute.listen(0, '127.0.0.1', () => resolve((mute.address() as { port: number }).port))
  })
  const network = createWebSocketNetwork({ handshakeTimeoutMs: 50 })
  const reason = await new Promise<string>((resolve) => network.dial(`127.0.0.1:${port}`, record(resolve)))
  expect(reason).toContain('timed out')
  // Whoever dials can tell that the machine is there.
  const waiting = createWebSocketNetwork().dial(
    `127.0.0.1:${port}`,
    record(() => undefined),
  )
  expect(waiting.isReached).toBe(false)
  await vi.waitUntil(() => waiting.isReached)
  waiting.close()
  for (const socket of sockets) socket.destroy()
  mute.close()
})

test('a dial times out even if the server keeps sending its answer byte by byte', async () => {
  const slow = createServer((socket) => {
    socket.write('HTTP/1.1 101 Switching Protocols\r\nX-Slow: ')
    const drip = setInterval(() => socket.write('a'), 20)
    socket.on('error', () => undefined).on('close', () => clearInterval(drip))
  })
  const port = await new Promise<number>((resolve) => {
    slow.listen(0, '127.0.0.1', () => resolve((slow.address() as { port: number }).port))
  })
  const network = createWebSocketNetwork({ handshakeTimeoutMs: 200 })
  const reason = await new Promise<string>((resolve) => network.dial(`127.0.0.1:${port}`, record(resolve)))
  expect(reason).toContain('timed out')
  slow.close()
})

test('if no address of a host name has a listener, the reason lists every address that was tried', async ({
  skip,
}) => {
  skip(process.platform !== 'linux', 'only Linux has all of 127.0.0.0/8 on its loopback interface')
  const addresses = ['127.0.0.2', '127.0.0.3'].map((address) => ({ address, family: 4 }))
  const resolver = vi.spyOn(dns, 'lookup').mockImplementation(((_name, _options, found) => {
    queueMicrotask(() => found(null, addresses))
  }) as LookupFunction as typeof dns.lookup)
  const reason = await new Promise<string>((resolve) =>
    createWebSocketNetwork().dial('two.example:1', record(resolve)),
  )
  resolver.mockRestore()
  expect(reason).toBe('ECONNREFUSED: connect ECONNREFUSED 127.0.0.2:1; connect ECONNREFUSED 127.0.0.3:1')
})

/** Listens at `workerData`, and then blocks its thread, so that it accepts no connection. */
const BLOCKED_LISTENERS = `
  const { once } = require('node:events')
  const { createServer } = require('node:net')
  const { parentPort, workerData: { hosts, port } } = require('node:worker_threads')
  Promise.all(hosts.map((host) => once(createServer().listen({ host, port, backlog: 1 }), 'listening'))).then(() => {
    parentPort.postMessage('listening')
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0)
  })`

/** Makes addresses as silent as those of machines that are off. Linux queues `backlog + 1` connections, and ignores further attempts. */
async function silence(hosts: readonly string[], port: number): Promise<void> {
  const worker = new Worker(BLOCKED_LISTENERS, { eval: true, workerData: { hosts, port } })
  await once(worker, 'message')
  const queued = [...hosts, ...hosts].map((host) => connect({ host, port }))
  onTestFinished(async () => {
    for (const socket of queued) socket.destroy()
    await worker.terminate()
  })
  await Promise.all(queued.map((socket) => once(socket, 'connect')))
}

test('a dial gets past four silent addresses of a name in less than two seconds', async ({ skip }) => {
  skip(process.platform !== 'linux', 'only Linux has all of 127.0.0.0/8 on its loopback interface')
  const listener = await createWebSocketNetwork().listen('127.0.0.1:0', () => record(() => undefined))
  onTestFinished(() => listener.close())
  const { port } = parseAddress(listener.address)
  const silent = ['127.0.0.2', '127.0.0.3', '127.0.0.4', '127.0.0.5']
  await silence(silent, port)
  const addresses = [...silent, '127.0.0.1'].map((address) => ({ address, family: 4 }))
  const resolver = vi.spyOn(dns, 'lookup').mockImplementation(((_name, _options, found) => {
    queueMicrotask(() => found(null, addresses))
  }) as LookupFunction as typeof dns.lookup)
  onTestFinished(() => resolver.mockRestore())
  const outcome = await new Promise<string>((resolve) =>
    createWebSocketNetwork({ handshakeTimeoutMs: 2_000 }).dial(`five.localhost:${port}`, {
      ...record(resolve),
      opened: () => resolve('opened'),
    }),
  )
  expect(outcome).toBe('opened')
})

test('a peer that drops the socket without a close frame is reported as closed', async () => {
  let closed: (reason: string) => void = () => undefined
  const reason = new Promise<string>((resolve) => (closed = resolve))
  const listener = await createWebSocketNetwork().listen('127.0.0.1:0', () => record(closed))
  const socket = new WebSocket(`ws://${listener.address}`)
  socket.on('open', () => socket.terminate())
  expect(await reason).toContain('1006')
  await listener.close()
})

test('frames between Quorate processes are masked with zeros', async () => {
  const chunks: Buffer[] = []
  const spy = createServer((socket) => {
    socket.on('data', (chunk) => chunks.push(chunk))
  })
  const port = await new Promise<number>((resolve) => {
    spy.listen(0, '127.0.0.1', () => resolve((spy.address() as { port: number }).port))
  })
  const listener = await createWebSocketNetwork().listen('127.0.0.1:0', () => record(() => undefined))
  // A relay that passes every byte on shows what is on the wire.
  const [host, targetPort] = listener.address.split(':')
  spy.on('connection', (socket) => {
    const onward = connect(Number(targetPort), host)
    socket.pipe(onward)
    onward.pipe(socket)
  })
  const connection = createWebSocketNetwork().dial(
    `127.0.0.1:${port}`,
    record(() => undefined),
  )
  connection.send(Uint8Array.of(0x51, 0x52, 0x53))
  const expected = Buffer.from([0x82, 0x83, 0, 0, 0, 0, 0x51, 0x52, 0x53])
  while (!Buffer.concat(chunks).includes(expected)) await new Promise((resolve) => setTimeout(resolve, 1))
  expect(Buffer.concat(chunks).includes('permessage-deflate')).toBe(false)
  connection.close()
  spy.close()
  await listener.close()
})

test('listening on an address that cannot be bound rejects with NetworkError', async () => {
  await expect(
    createWebSocketNetwork().listen('192.0.2.1:0', () => record(() => undefined)),
  ).rejects.toBeInstanceOf(NetworkError)
})

test('a web page is refused with 403 and reported once, unless its origin is allowed', async () => {
  const refused: RefusedPage[] = []
  const listener = await createWebSocketNetwork({
    allowOrigins: ['http://localhost:3000'],
    pageRefused: (page) => refused.push(page),
  }).listen('127.0.0.1:0', () => record(() => undefined))
  const statusOf = (origin: string, version: number = 13): Promise<number> =>
    new Promise((resolve, reject) => {
      const socket = new WebSocket(`ws://${listener.address}`, { origin, protocolVersion: version })
      socket.on('open', () => {
        resolve(101)
        socket.terminate()
      })
      socket.on('unexpected-response', (_, response) => resolve(response.statusCode ?? 0)).on('error', reject)
    })
  expect(await statusOf('http://evil.example')).toBe(403)
  expect(await statusOf('http://evil.example', 8)).toBe(403)
  expect(await statusOf('null')).toBe(403)
  expect(await statusOf('http://localhost:3000')).toBe(101)
  const plain = await fetch(`http://${listener.address}`, { headers: { origin: 'http://evil.example' } })
  expect([plain.status, await plain.text()]).toEqual([403, expect.stringContaining('--allow-origin')])
  expect(refused).toEqual(
    ['http://evil.example', 'null'].map((origin) => ({ origin, address: listener.address })),
  )
  await listener.close()
})

test('a connection beyond connectionsMax is closed at once and reported, and the other connections keep working', async () => {
  // Descriptors must remain: a log that finds none for its next segment halts its node.
  expect(openSockets.max).toBeLessThanOrEqual(0.8 * openFilesMax())
  const dropped: unknown[] = []
  const recorded: number[] = []
  const network = createWebSocketNetwork({
    connectionsMax: 2,
    connectionDropped: (drop) => dropped.push(drop),
  })
  const listener = await network.listen('127.0.0.1:0', () => ({
    frame: ([byte = 0]) => recorded.push(byte),
    closed: () => undefined,
  }))
  const dialled = async (): Promise<{ connection: Connection; end: string | null }> => {
    let connection: Connection | null = null
    const end = await new Promise<string | null>((resolve) => {
      connection = network.dial(listener.address, {
        opened: () => resolve(null),
        frame: () => undefined,
        closed: resolve,
      })
    })
    if (connection === null) throw new Error('not dialled')
    return { connection, end }
  }
  const first = await dialled()
  const second = await dialled()
  for (let more = 0; more < 2; more += 1) expect((await dialled()).end).toMatch(/ECONNRESET|socket hang up/)
  expect(dropped).toEqual([{ address: listener.address, connectionsMax: 2 }])
  first.connection.close()
  second.connection.send(Uint8Array.of(2))
  while (recorded.length === 0 || (await dialled()).end !== null)
    await new Promise((resolve) => setTimeout(resolve, 1))
  expect(recorded).toEqual([2])
  await listener.close()
})

test.each([
  [{ 'content-type': 'text/plain' }, 'not here\n', ': not here'],
  [{}, 'not here', ': not here'],
  [{ 'content-type': 'application/json' }, '{"error":1}', ': {"error":1}'],
  [
    { 'content-type': 'text/html', 'content-encoding': 'gzip' },
    gzipSync('<p>'),
    ': this port serves a web page',
  ],
  [{ 'content-type': 'text/plain', 'content-encoding': 'gzip' }, gzipSync('not here'), ''],
  [{ 'content-type': 'image/png' }, Buffer.of(137, 80, 78, 71), ''],
])('the reason for a refused upgrade quotes only plain text: %j', async (headers, body, explanation) => {
  const server = http.createServer((_, response) => response.writeHead(200, headers).end(body))
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const address = `127.0.0.1:${(server.address() as AddressInfo).port}`
  const reason = await new Promise((resolve) => createWebSocketNetwork().dial(address, record(resolve)))
  server.close()
  expect(reason).toBe(`Unexpected server response: 200${explanation}`)
})
