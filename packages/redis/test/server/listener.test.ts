// A connection costs its node a descriptor, so it ends if nobody uses it.
import { once } from 'node:events'
import { connect, type Socket } from 'node:net'
import type { Cache } from '@quorate/client'
import { afterEach, expect, it, vi } from 'vitest'
import { openRedisServer, type RedisServer, type RedisServerOptions } from '../../src/server/server.ts'
import { unthrottledFlow } from '../support/unthrottled-flow.ts'
import { testRuntime } from '../support/test-runtime.ts'
import { createSharedState } from '../../src/server/shared-state.ts'

const ends: (() => unknown)[] = []
afterEach(async () => {
  vi.useRealTimers()
  for (const end of ends.splice(0).toReversed()) await end()
})

/** Connects to a server of its own, says `words`, and returns the connection and what was answered, if there is something to wait for. */
async function talk(
  words: string,
  options: Partial<RedisServerOptions>,
): Promise<{ readonly server: RedisServer; readonly socket: Socket; readonly answer: string }> {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] })
  const server = await openRedisServer({
    host: '127.0.0.1',
    port: 0,
    connect: () => Promise.resolve({ close: () => Promise.resolve() } as Cache),
    openMessages: () => expect.unreachable(),
    openShare: unthrottledFlow,
    ownAddress: '',
    endpointOf: () => ({ host: '127.0.0.1', port: 0 }),
    failed: () => undefined,
    shared: createSharedState(undefined, { runtime: testRuntime }),
    ...options,
  })
  const socket = connect(Number(server.address.split(':').at(-1)), '127.0.0.1')
  ends.push(
    () => server.close(),
    () => socket.destroy(),
  )
  await once(socket, 'connect')
  socket.write(words)
  const answer = words.endsWith('\n') ? String((await once(socket, 'data'))[0]) : ''
  // The connection is accepted once its timer has begun.
  if (answer === '') await vi.waitUntil(() => vi.getTimerCount() > 0)
  return { server, socket: socket.resume(), answer }
}

const tls = { credentials: () => ({}), failed: () => undefined }

it.each([
  ['that sends nothing', '', 60_000, {}],
  ['that never authenticates', 'PING\r\n', 60_000, { allowsAnonymous: () => false }],
  ['that sends nothing when TLS is optional', '', 60_000, { tls: { ...tls, isOptional: true } }],
  ['that does not begin its TLS handshake', '', 60_000, { tls: { ...tls, isOptional: false } }],
] as const)('the Redis port disconnects a client %s', async (_, words, ms, options) => {
  const { socket } = await talk(words, options)
  const closed = once(socket, 'close')
  vi.advanceTimersByTime(ms)
  await closed
  expect(socket.destroyed).toBe(true)
})

it('the Redis port disconnects a client that does not finish its TLS handshake', async () => {
  let begin = (): void => undefined
  const begun = new Promise<void>((resolve) => (begin = resolve))
  const credentials = (): object => {
    begin()
    return {}
  }
  const { socket } = await talk('\u0016\u0003', { tls: { ...tls, credentials, isOptional: true } })
  const closed = once(socket, 'close')
  await begun
  vi.advanceTimersByTime(60_000)
  await closed
  expect(socket.destroyed).toBe(true)
})

it('a busy client may take half a minute to send its first bytes to a port with TLS', async () => {
  const { socket } = await talk('', { tls: { ...tls, isOptional: false } })
  vi.advanceTimersByTime(30_000)
  socket.write('PING\r\n')
  expect(String(await socket.toArray())).toMatch(/requires TLS/)
})

it.each([
  ['leaves before its handshake', '', null],
  ['leaves during its handshake', '\u0016\u0003', null],
  ['fails its handshake', '\u0016\u0003', '\u0001\u0000\u0004\u0063\u0000\u0000\u0000'],
])('a TLS client that %s is disconnected at once', async (_, words, rest) => {
  let hasBegun = words === ''
  const credentials = (): object => ((hasBegun = true), {})
  const { socket } = await talk(words, { tls: { ...tls, credentials, isOptional: false } })
  await vi.waitUntil(() => hasBegun)
  if (rest === null) socket.end()
  else socket.write(rest)
  await once(socket, 'close')
  expect(socket.destroyed).toBe(true)
})

it('a client that has sent a command may stay idle for hours', async () => {
  const { socket, answer } = await talk('PING\r\n', {})
  expect(answer).toBe('+PONG\r\n')
  vi.advanceTimersByTime(36_000_000)
  socket.write('ECHO still\r\n')
  expect(String((await once(socket, 'data'))[0])).toBe('$5\r\nstill\r\n')
})

it('a client without TLS gets an error saying that the port requires TLS', async () => {
  const { answer } = await talk('PING\r\n', { tls: { ...tls, isOptional: false } })
  expect(answer).toBe('-ERR this port requires TLS\r\n')
})

it('the Redis port reports the connected clients and their request counts', async () => {
  const { server, socket } = await talk('PING\r\nAUTH secret\r\n', {})
  socket.write('ECHO again\r\n')
  await vi.waitUntil(() => server.clients()[0]?.done === 3)
  expect(server.clients()).toEqual([
    {
      address: `127.0.0.1:${socket.localPort}`,
      since: expect.any(Number) as number,
      token: 'secret',
      underWay: 0,
      done: 3,
      heldMs: 0,
      name: null,
      workMsPerSecond: 0,
      unreadBytes: 0,
    },
  ])
})
