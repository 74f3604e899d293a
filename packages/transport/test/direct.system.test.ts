// Connections whose two ends are in one thread: frames travel by calls, and everything else is as over the socket.
import { AsyncLocalStorage } from 'node:async_hooks'
import { once } from 'node:events'
import { stat } from 'node:fs/promises'
import { type AddressInfo, connect, createServer, Socket } from 'node:net'
import { setTimeout as delay, setImmediate as nextTurn } from 'node:timers/promises'
import { createAuthority, createCertificate } from '@quorate/certificates'
import type { Connection, Network } from '@quorate/runtime'
import { afterEach, expect, test, vi } from 'vitest'
import { networkConformance } from '../src/conformance.ts'
import { DirectEnd } from '../src/direct/channel.ts'
import { createWebSocketNetwork, Credentials, type WebSocketNetworkOptions } from '../src/index.ts'

const direct = (options: WebSocketNetworkOptions = {}): Network =>
  createWebSocketNetwork({ direct: true, handshakeTimeoutMs: 60_000, ...options })

networkConformance('the network with direct connections', async () => ({
  dialler: direct(),
  acceptor: direct(),
  freeAddress: '127.0.0.1:0',
  deadAddress: '127.0.0.1:1',
  turn: () => delay(1),
  dispose: () => Promise.resolve(),
}))

const MIB = 2 ** 20
const ends: (() => unknown)[] = []
afterEach(async () => {
  vi.restoreAllMocks()
  for (const end of ends.splice(0)) await end()
})

class Side {
  connection!: Connection
  readonly frames: Uint8Array[] = []
  reason: string | null = null
  isOpen = false
  handleFailure: () => void = () => undefined

  opened(): void {
    this.isOpen = true
  }

  frame(bytes: Uint8Array): void {
    this.frames.push(bytes)
    this.handleFailure()
  }

  closed(reason: string): void {
    this.reason = reason
  }
}

interface Setting {
  readonly dialler?: Network
  readonly acceptor?: Network
  readonly listen?: string
  /** Returns the address to dial. */
  readonly route?: (port: number) => string | Promise<string>
  readonly accepted?: (connection: Connection) => void
}

/** Resolves when the dialling side has opened or failed. */
async function dialled(setting: Setting = {}): Promise<{ near: Side; far: Side }> {
  const { dialler = direct(), acceptor = direct(), listen = '127.0.0.1:0' } = setting
  const { route = (port) => `127.0.0.1:${port}`, accepted } = setting
  const [near, far] = [new Side(), new Side()]
  const listener = await acceptor.listen(listen, (connection) => {
    far.connection = connection
    accepted?.(connection)
    return far
  })
  near.connection = dialler.dial(await route(Number(listener.address.split(':').at(-1))), near)
  ends.push(
    () => near.connection.close(),
    () => listener.close(),
  )
  await until(() => near.isOpen || near.reason !== null)
  return { near, far }
}

async function until(holds: () => boolean): Promise<void> {
  await vi.waitUntil(holds, { interval: 1, timeout: 60_000 })
}

/** Sends a frame each way, and returns how the two travelled. */
async function pathOf({ near, far }: { near: Side; far: Side }): Promise<'calls' | 'socket'> {
  const write = vi.spyOn(Socket.prototype, 'write')
  near.connection.send(Uint8Array.of(1))
  far.connection.send(Uint8Array.of(2))
  await until(() => near.frames.length + far.frames.length === 2)
  // Only this connection counts: the sockets of an earlier test may still be writing their close frames.
  const port = Number(far.connection.remote.split(':').at(-1))
  const isOwn = (socket: unknown): boolean =>
    socket instanceof Socket && (socket.localPort === port || socket.remotePort === port)
  return write.mock.contexts.some(isOwn) ? 'socket' : 'calls'
}

async function throughProxy(port: number): Promise<string> {
  const proxy = createServer((socket) => {
    const onward = connect(port, '127.0.0.1')
    for (const one of [socket, onward]) one.on('error', () => undefined)
    socket.pipe(onward).pipe(socket)
  })
  await once(proxy.listen(0, '127.0.0.1'), 'listening')
  ends.push(() => proxy.close())
  return `127.0.0.1:${(proxy.address() as AddressInfo).port}`
}

test.each<[string, string, Setting]>([
  ['calls', 'to the address of the listener', {}],
  ['calls', 'to a name of the listener', { route: (port) => `localhost:${port}` }],
  ['calls', 'to a listener at all IPv4 addresses', { listen: '0.0.0.0:0' }],
  ['calls', 'to a listener for both families', { listen: '[::]:0' }],
  ['socket', 'through a proxy', { route: throughProxy }],
  ['socket', 'from a network that offers no calls', { dialler: createWebSocketNetwork() }],
  ['socket', 'to a network that takes no calls', { acceptor: createWebSocketNetwork() }],
  ['socket', 'to a network with another limit for frames', { acceptor: direct({ maxFrameBytes: 1_000 }) }],
])('frames take the path "%s" when dialling %s', async (path, _, setting) => {
  expect(await pathOf(await dialled(setting))).toBe(path)
})

test('a listener from another copy of the package is reached through the socket', async () => {
  vi.resetModules()
  const copy = await import('../src/index.ts')
  const acceptor = copy.createWebSocketNetwork({ direct: true })
  expect(await pathOf(await dialled({ acceptor }))).toBe('socket')
})

test("the accepting side of a direct connection sees the caller's token and socket address", async () => {
  const sides = await dialled({ dialler: direct({ token: () => 'secret' }) })
  const { token, remote, listensAt } = sides.far.connection
  expect([token, listensAt, await pathOf(sides)]).toEqual(['secret', '127.0.0.1', 'calls'])
  expect(remote).toMatch(/^127\.0\.0\.1:[1-9]\d*$/)
})

test('TLS settings pass or fail on a direct connection as they do over the network', async () => {
  const authority = await createAuthority({ name: 'test', days: 2 })
  const untrustedCa = await createAuthority({ name: 'test', days: 2 })
  const own = await createCertificate(authority, { name: 'n1', hosts: ['127.0.0.1'], uris: [], days: 1 })
  const secure = (files: ConstructorParameters<typeof Credentials>[0]): Network =>
    direct({ tls: { between: 'clients', credentials: new Credentials(files) } })
  const acceptor = secure(own)
  const dialler = secure({ ca: authority.cert })
  const failures: [Setting, RegExp][] = [
    [{ acceptor }, /speaks TLS only/],
    [{ dialler }, /does not speak TLS/],
    [{ acceptor, dialler: secure({ ca: untrustedCa.cert }) }, /certificate|signature/i],
    [{ acceptor, dialler, route: (port) => `localhost:${port}` }, /ERR_TLS_CERT_ALTNAME_INVALID/],
  ]
  for (const [setting, reason] of failures) {
    const { near, far } = await dialled(setting)
    expect([near.reason, far.connection]).toEqual([expect.stringMatching(reason), undefined])
  }
  expect(await pathOf(await dialled({ acceptor, dialler }))).toBe('calls')
})

test('a frame sent from the accept handler arrives between the opened and closed events', async () => {
  const { near } = await dialled({
    accepted: (connection) => {
      connection.send(Uint8Array.of(1))
      connection.close()
    },
  })
  await until(() => near.reason !== null)
  expect([near.isOpen, near.frames.length]).toEqual([true, 1])
})

test('a backlog counts as buffered, is delivered over several turns, and arrives before the close', async () => {
  const { near, far } = await dialled()
  for (let index = 0; index < 32; index += 1) far.connection.send(new Uint8Array(MIB).fill(index, 0, 1))
  expect(far.connection.bufferedBytes).toBe(32 * MIB)
  far.connection.close()
  await nextTurn()
  expect(near.frames.length).toBeLessThanOrEqual(3)
  expect(near.connection.isEnding).toBe(false)
  await until(() => near.reason !== null)
  expect(near.frames.map(([first]) => first)).toEqual(Array.from({ length: 32 }, (_, index) => index))
})

test('two sides that keep answering each other do not starve timers or disk I/O', async () => {
  const { near, far } = await dialled()
  const FRAMES_MAX = 1_000_000
  for (const side of [near, far])
    side.handleFailure = () =>
      void (side.frames.length < FRAMES_MAX && side.connection.send(Uint8Array.of(1)))
  near.connection.send(Uint8Array.of(1))
  // The test does not wait for time to pass: a timer and a disk call must each complete while the frames still flow.
  await delay(1)
  await stat(import.meta.filename)
  expect(near.frames.length).toBeGreaterThan(0)
  expect(near.frames.length).toBeLessThan(FRAMES_MAX)
})

test('the receiver shares neither bytes nor asynchronous context with the sender', async () => {
  const { near, far } = await dialled()
  const storage = new AsyncLocalStorage<string>()
  const seen: unknown[] = []
  far.handleFailure = () => void seen.push(storage.getStore())
  const frame = Uint8Array.of(1)
  storage.run('a request of the sender', () => near.connection.send(frame))
  await until(() => far.frames.length === 1)
  far.frames[0]?.fill(9)
  expect([seen, frame[0]]).toEqual([[undefined], 1])
})

test('the first frame of a turn arrives in that turn, but not inside send', async () => {
  const [one, other] = DirectEnd.pair()
  const frames: Uint8Array[] = []
  other.open((frame) => void frames.push(frame))
  one.send(Uint8Array.of(1))
  expect(frames).toHaveLength(0)
  await Promise.resolve()
  expect([frames.length, one.bufferedBytes]).toEqual([1, 0])
})

test('a close does not wait for queued frames once the other end has ended', () => {
  const [one, other] = DirectEnd.pair()
  const drained = vi.fn<() => void>()
  one.send(Uint8Array.of(1))
  one.close(drained)
  expect(drained).not.toHaveBeenCalled()
  other.ended()
  expect(drained).toHaveBeenCalledOnce()
})
