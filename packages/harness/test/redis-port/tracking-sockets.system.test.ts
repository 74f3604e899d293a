// Client tracking on real sockets, with writes by another Redis client and by Quorate's client.
import { once } from 'node:events'
import { connect } from 'node:net'
import { Redis } from 'ioredis'
import { afterAll, expect, it, onTestFinished, vi } from 'vitest'
import { startWithClients } from '../support/redis-test-server.ts'

const server = await startWithClients({ maxBytes: 13 * 1_048_576, clientsAt: 'cluster' })
afterAll(() => server.close())

it("ioredis gets the invalidation of a write by Quorate's client on the connection that REDIRECT names", async () => {
  const { redis, cache, clusterPort: port } = server
  const target = new Redis(port, { protocol: 2 })
  onTestFinished(() => target.disconnect())
  const id = await target.client('ID')
  await target.subscribe('__redis__:invalidate')
  await redis.call('CLIENT', 'TRACKING', 'ON', 'REDIRECT', id)
  expect(await redis.client('INFO')).toMatch(new RegExp(`flags=t .* redir=${id} `))
  await redis.get('user:1')
  const message = once(target, 'message')
  await cache.set('user:1', { name: 'Ada' })
  expect(await message).toEqual(['__redis__:invalidate', 'user:1'])
})

it('a RESP3 client gets the invalidation of an evicted key', async () => {
  const { other, clusterPort: port } = server
  const socket = connect(port, '127.0.0.1')
  onTestFinished(() => void socket.destroy())
  let received = ''
  socket.on('data', (chunk) => (received += String(chunk)))
  // A read would protect the key from eviction.
  socket.write('HELLO 3\r\nCLIENT TRACKING ON BCAST PREFIX old\r\n')
  await vi.waitFor(() => expect(received).toMatch(/\+OK\r\n$/), 5_000)
  // The write is invalidated too. That must have happened before the cache fills, or it could pass for the eviction.
  const invalidation = '>2\r\n$10\r\ninvalidate\r\n*1\r\n$3\r\nold\r\n'
  received = ''
  await other.set('old', 'value')
  await vi.waitFor(() => expect(received).toBe(invalidation), 5_000)
  received = ''
  // These 50 MB fit into the history that a leader keeps, so a slow watch cannot get a gap.
  for (let at = 0; at < 100 && !received.includes(invalidation); at += 1)
    await other.set(`filler:${at}`, Buffer.alloc(500_000))
  await vi.waitFor(() => expect(received).toBe(invalidation), 5_000)
  expect(await other.exists('old')).toBe(0)
})
