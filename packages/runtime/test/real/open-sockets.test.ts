// However many connections come, a process keeps descriptors for its files, and those who only connect keep nobody out.
import { EventEmitter, once } from 'node:events'
import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net'
import { afterEach, expect, test } from 'vitest'
import { OpenSockets } from '../../src/real/open-sockets.ts'

const servers: Server[] = []
const sockets: Socket[] = []
afterEach(() => {
  for (const socket of sockets.splice(0)) socket.destroy()
  for (const server of servers.splice(0)) server.close()
})

/** Opens a port that answers each text with the same. */
async function portOf(open: OpenSockets, bounds: Parameters<OpenSockets['limit']>[1] = {}): Promise<number> {
  const server = createServer((socket) => void socket.on('error', () => undefined).pipe(socket))
  servers.push(server)
  open.limit(server, bounds)
  await once(server.listen(0, '127.0.0.1'), 'listening')
  return (server.address() as AddressInfo).port
}

async function dial(port: number): Promise<Socket> {
  const socket = connect({ port, host: '127.0.0.1' }).on('error', () => undefined)
  sockets.push(socket)
  await once(socket, 'connect')
  return socket
}

const isAnswered = (socket: Socket): Promise<boolean> => {
  socket.write('x')
  return Promise.race([once(socket, 'data').then(() => true), once(socket, 'close').then(() => false)])
}

const isOpen = (socket: Socket): boolean => !socket.destroyed && socket.readyState === 'open'

test('at the socket limit, the oldest silent connection is closed to make room for a new connection', async () => {
  const open = new OpenSockets(() => 30)
  const ports = [await portOf(open), await portOf(open)]
  const [first = 0, second = 0] = ports
  const kept = await dial(first)
  expect(await isAnswered(kept)).toBe(true)
  const silent: Socket[] = []
  for (let at = 0; at < 60; at += 1) silent.push(await dial(first))
  // Three places of the thirty are for the other port alone.
  await expect.poll(() => silent.filter(isOpen).length).toBe(26)
  expect(silent.slice(-26).every(isOpen)).toBe(true)
  for (const port of ports) expect(await isAnswered(await dial(port))).toBe(true)
  expect(await isAnswered(kept)).toBe(true)
  expect(await isAnswered(await dial(second))).toBe(true)
})

test('if all connections have sent data, a connection beyond the limit is closed, and this is reported once', async () => {
  let reported = 0
  const port = await portOf(new OpenSockets(() => 100), { connectionsMax: 2, full: () => (reported += 1) })
  const kept = [await dial(port), await dial(port)]
  for (const socket of kept) expect(await isAnswered(socket)).toBe(true)
  for (let at = 0; at < 3; at += 1) expect(await isAnswered(await dial(port))).toBe(false)
  for (const socket of kept) expect(await isAnswered(socket)).toBe(true)
  expect(reported).toBe(1)
  kept[0]?.destroy()
  await expect.poll(async () => isAnswered(await dial(port))).toBe(true)
})

/** A port without a network. Each connection that it keeps sends data at once. */
function fakePort(open: OpenSockets, limits: Parameters<OpenSockets['limit']>[1] = {}) {
  const server = new EventEmitter()
  const usage = open.limit(server, limits)
  const accept = (remoteAddress: string) => {
    const socket = Object.assign(new EventEmitter(), {
      remoteAddress,
      bytesRead: 0,
      destroyed: false,
      destroy: (): void => void Object.assign(socket, { destroyed: true }).emit('close'),
    })
    server.emit('connection', socket)
    return Object.assign(socket, { bytesRead: 1 })
  }
  return { usage, accept }
}

test('a port reports the limit at which it really drops connections, and the hosts that hold the most', () => {
  const open = new OpenSockets(() => 20)
  const [port, other] = [fakePort(open), fakePort(open, { connectionsMax: 8 })]
  Array.from('xxxxx', other.accept)
  const accepted = Array.from('abbcccccccdddeezz', port.accept)
  const hosts = Object.entries({ c: 7, d: 3, b: 2 }).map(([host, connections]) => ({ host, connections }))
  expect(port.usage()).toEqual({
    connections: 15,
    connectionsMax: 15,
    isLimitedByFiles: true,
    dropped: 2,
    hosts,
  })
  for (const socket of accepted) socket.destroy()
  expect(port.usage()).toMatchObject({ connections: 0, hosts: [] })
  expect(other.usage()).toMatchObject({ connections: 5, connectionsMax: 8, isLimitedByFiles: false })
})

test('only the newest few refused connections stay open for their error', () => {
  const { accept } = fakePort(new OpenSockets(() => 100), { connectionsMax: 1, refuse: () => undefined })
  const stillOpen = Array.from('abcdef', accept).filter(({ destroyed }) => !destroyed)
  expect(stillOpen.map(({ remoteAddress }) => remoteAddress)).toEqual(['a', 'e', 'f'])
})
