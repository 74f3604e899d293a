import { connect, Socket } from 'node:net'
import { expect, onTestFinished, test, vi } from 'vitest'
import { createAuthority, createCertificate } from '../../../certificates/src/index.ts'
import { realNetworks } from '../../src/lifecycle/real-networks.ts'

test.each([
  ['clients', 30_000],
  ['peers', 5_000],
] as const)('the TLS port for %s waits %i ms for a handshake', async (kind, timeoutMs) => {
  const authority = await createAuthority({ name: 'test', days: 2 })
  const own = await createCertificate(authority, {
    name: 'n1',
    hosts: ['127.0.0.1'],
    uris: ['quorate:node:n1'],
    days: 1,
  })
  const network = realNetworks({ name: 'n1', dataDirectory: 'unused', tls: { ...own, ca: authority.cert } })[
    kind
  ]
  const listener = await network.listen('127.0.0.1:0', () => expect.fail('no handshake ends'))
  const setTimeout = vi.spyOn(Socket.prototype, 'setTimeout')
  const socket = connect(Number(listener.address.split(':')[1]), '127.0.0.1').on('error', () => undefined)
  onTestFinished(() => {
    setTimeout.mockRestore()
    socket.destroy()
    return listener.close()
  })
  // The first byte of a TLS record ends the wait for input, and starts the wait for the rest of the handshake.
  socket.write(Uint8Array.of(22))
  const timeouts = () => setTimeout.mock.calls.map(([ms]) => ms)
  await expect.poll(timeouts, { interval: 2, timeout: 20_000 }).toEqual([timeoutMs, 0, timeoutMs])
})
