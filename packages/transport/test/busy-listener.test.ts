// Connections come and go without holding up the others (docs/correctness.md, rule 20).
import { subscribe, unsubscribe } from 'node:diagnostics_channel'
import type { Socket } from 'node:net'
import { createAuthority, createCertificate } from '@quorate/certificates'
import { acceptPriority, type Connection, HandshakeQueue } from '@quorate/runtime'
import { expect, onTestFinished, test, vi } from 'vitest'
import { createWebSocketNetwork, Credentials, type NetworkTls } from '../src/index.ts'

const until = <Value>(read: () => Value) => expect.poll(read, { interval: 2, timeout: 20_000 })

/** Opens a connection. `events` has what its accepting side receives. */
async function openPair(servesClients: boolean, tls: NetworkTls | null = null) {
  const sockets = new Map<string, Socket>()
  const connections = new Map<string, Connection>()
  for (const side of ['client', 'server']) {
    const note = (message: unknown): void => void sockets.set(side, (message as { socket: Socket }).socket)
    subscribe(`net.${side}.socket`, note)
    onTestFinished(() => void unsubscribe(`net.${side}.socket`, note))
  }
  const events: unknown[] = []
  const network = createWebSocketNetwork({ servesClients, tls, closeTimeoutMs: 1 })
  const listener = await network.listen('127.0.0.1:0', (connection) => {
    connections.set('server', connection)
    return { frame: ([byte]) => void events.push(byte), closed: () => void events.push('closed') }
  })
  onTestFinished(() => listener.close())
  await new Promise<void>((opened) => {
    connections.set('client', network.dial(listener.address, { opened, frame: () => {}, closed: () => {} }))
  })
  return { sockets, connections, events }
}

test('a TLS handshake starts from the queue that spreads handshakes over turns', async () => {
  const authority = await createAuthority({ name: 'test', days: 2 })
  const own = await createCertificate(authority, { name: 'n1', hosts: ['127.0.0.1'], uris: [], days: 1 })
  const credentials = new Credentials({ ...own, ca: authority.cert })
  const add = vi.spyOn(HandshakeQueue.prototype, 'add')
  onTestFinished(() => add.mockRestore())
  const { connections } = await openPair(true, { between: 'clients', credentials })
  connections.get('client')?.close()
  expect(add).toHaveBeenCalledOnce()
})

test.each(['client', 'server'])(
  'a close that times out at the %s builds one error for all unsent frames',
  async (side) => {
    const { sockets, connections } = await openPair(false)
    const errors: unknown[] = []
    // A corked socket buffers its writes, as if the other side did not read.
    sockets.get(side)?.cork()
    for (let count = 0; count < 3; count += 1) sockets.get(side)?.write('x', (error) => errors.push(error))
    connections.get(side)?.close()
    await until(() => errors.length).toBe(3)
    expect(new Set(errors).size).toBe(1)
  },
)

test.each([
  ["a client's frames and its close wait in order", true, []],
  ["a peer's frames do not wait", false, [1, 2, 'closed']],
])('while connections are accepted, %s', async (_, servesClients, early) => {
  const { connections, events } = await openPair(servesClients)
  const deferred: (() => void)[] = []
  const isDeferring = vi.spyOn(acceptPriority, 'isDeferring', 'get').mockReturnValue(true)
  vi.spyOn(acceptPriority, 'defer').mockImplementation((resume) => void deferred.push(resume))
  onTestFinished(() => void vi.restoreAllMocks())
  for (const byte of [1, 2]) connections.get('client')?.send(Uint8Array.of(byte))
  connections.get('client')?.close()
  await until(() => deferred.length + events.length).toBe(3)
  expect(events).toEqual(early)
  isDeferring.mockRestore()
  for (const resume of deferred) resume()
  expect(events).toEqual([1, 2, 'closed'])
})
