// A client beside a node reaches the nodes at their peer ports only.
import { once } from 'node:events'
import type { AddressInfo } from 'node:net'
import type { Connection, Network } from '@quorate/runtime'
import { expect, onTestFinished, test } from 'vitest'
import { WebSocketServer } from 'ws'
import { createPeerPortNetwork, createWebSocketNetwork } from '../src/index.ts'

/** Answers each frame with the port's name, and with whether the connection was announced as a client's. */
async function listen(name: string): Promise<string> {
  const listener = await createWebSocketNetwork().listen('127.0.0.1:0', (connection: Connection) => ({
    frame: () => connection.send(Buffer.from(`${name} ${connection.isClient} ${connection.token}`)),
    closed: () => undefined,
  }))
  onTestFinished(() => listener.close())
  return listener.address
}

const networkTo = (peerAddress: string | null): Network =>
  createPeerPortNetwork({ peers: { token: () => 'secret' }, peerAddressOf: () => peerAddress })

/** Sends a frame before the connection has opened, and resolves with the answer or the reason for the close. */
const ask = (network: Network, address: string): Promise<string> =>
  new Promise((resolve) => {
    const connection = network.dial(address, {
      frame: (bytes) => {
        resolve(Buffer.from(bytes).toString())
        connection.close()
      },
      closed: resolve,
    })
    connection.send(Uint8Array.of(1))
  })

test('the connection goes to the peer port, with its token, and is announced as a client', async () => {
  expect(await ask(networkTo(await listen('peer')), await listen('client'))).toBe('peer true secret')
})

test('a peer port that does not confirm the announcement gets no frame', async () => {
  const server = new WebSocketServer({ host: '127.0.0.1', port: 0 })
  onTestFinished(() => server.close())
  const frames: unknown[] = []
  server.on('connection', (socket) =>
    socket.on('error', () => undefined).on('message', (data) => frames.push(data)),
  )
  await once(server, 'listening')
  const network = networkTo(`127.0.0.1:${(server.address() as AddressInfo).port}`)
  expect([await ask(network, await listen('client')), frames]).toEqual([
    'the peer port does not accept clients',
    [],
  ])
})

test('the client address, which may lead to another node, is not tried for a node that is down or unknown', async () => {
  const client = await listen('client')
  expect(await ask(networkTo('127.0.0.1:1'), client)).toMatch(/ECONNREFUSED/)
  expect(await ask(networkTo(null), client)).toBe('its peer address is not known yet')
})
