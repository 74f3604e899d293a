// A node without a given runtime gets a network of real sockets, closed to web pages.
import { expect, test } from 'vitest'
import { resolveNodeOptions } from '../../src/lifecycle/resolve-options.ts'
import { createNode, type NodeEvent } from '../../src/index.ts'

const place = { name: 'n1', dataDirectory: 'nowhere' }

test('a request from a web page is refused and logged, and a log callback that throws does no harm', async () => {
  const logged: NodeEvent[] = []
  const { runtime } = resolveNodeOptions({
    ...place,
    allowOrigins: ['http://localhost:3000'],
    log: (event) => {
      logged.push(event)
      throw new Error('the disk of the log is full')
    },
  })
  const listener = await runtime.network.listen('127.0.0.1:0', (connection) => ({
    frame: () => connection.close(),
    closed: () => undefined,
  }))
  const statusFor = async (origin: string) =>
    (await fetch(`http://${listener.address}`, { headers: { origin } })).status
  expect([await statusFor('http://evil.example'), await statusFor('http://localhost:3000')]).toEqual([
    403, 426,
  ])
  expect(logged).toEqual([
    { code: 'origin_refused', origin: 'http://evil.example', address: listener.address },
  ])
  await listener.close()
})

test('createNode refuses a malformed origin, and allowOrigins together with a custom runtime', () => {
  expect(() => createNode({ ...place, allowOrigins: ['localhost:3000'] })).toThrow(RangeError)
  const { runtime } = resolveNodeOptions(place)
  expect(() => createNode({ ...place, allowOrigins: [], runtime })).toThrow(
    /cannot be combined with a custom runtime/,
  )
})
