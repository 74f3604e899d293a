// A real node sends keepalives while a frame arrives slowly, so that its client does not take the connection for dead (rule 56).
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { type AddressInfo, connect, createServer } from 'node:net'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { connect as connectClient } from '@quorate/client'
import { createNode } from '@quorate/node'
import { decodeServerFrame, encodeClientFrame } from '@quorate/protocol'
import { createWebSocketNetwork } from '@quorate/transport'
import { expect, onTestFinished, test, vi } from 'vitest'

test('a node sends keepalives while a frame arrives byte by byte', async () => {
  const dataDirectory = mkdtempSync(path.join(tmpdir(), 'quorate-uplink-'))
  const node = createNode({ name: 'n1', dataDirectory, shards: 1 })
  onTestFinished(() => node.stop().then(() => rmSync(dataDirectory, { recursive: true })))
  await node.start()
  // The node welcomes clients only once its cluster has formed.
  await (await connectClient(node.endpoint, { timeout: 30_000 })).close()
  const heard: string[] = []
  const held: number[] = []
  const far = connect(Number(node.endpoint.split(':').at(-1)), '127.0.0.1').setNoDelay()
  const proxy = createServer((near) => {
    near.on('data', (chunk: Buffer) => (heard.includes('welcome') ? held.push(...chunk) : far.write(chunk)))
    far.pipe(near)
    onTestFinished(() => {
      for (const socket of [near, far]) socket.destroy()
      proxy.close()
    })
  })
  await once(proxy.listen(0, '127.0.0.1'), 'listening')
  const connection = createWebSocketNetwork().dial(`127.0.0.1:${(proxy.address() as AddressInfo).port}`, {
    frame: (bytes) => void heard.push(decodeServerFrame(bytes).type),
    closed: () => undefined,
  })
  connection.send(
    encodeClientFrame({ type: 'hello', protocolMin: 2, protocolMax: 2, clusterId: null, features: 0 }),
  )
  await vi.waitFor(() => expect(heard).toContain('welcome'), 10_000)
  connection.send(new Uint8Array(10_000))
  await vi.waitFor(() => {
    far.write(Uint8Array.from(held.splice(0, 1)))
    expect(heard).toContain('replies')
  }, 10_000)
})
