// A web page can let its visitor's browser send something to any port. Nothing of it may be executed, whatever it looks like.
import { once } from 'node:events'
import { connect as dial } from 'node:net'
import { text } from 'node:stream/consumers'
import { connect as dialSecure } from 'node:tls'
import type { Cache } from '@quorate/client'
import { storedKey } from '@quorate/redis-commands'
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest'
import { openRedisServer, type RedisServer } from '../../src/server/server.ts'
import { unthrottledFlow } from '../support/unthrottled-flow.ts'

/** Requests that reached the cluster. */
const requested: string[] = []
const cluster = new Proxy(
  {},
  {
    get: (_, name) => {
      if (name === 'then') return undefined
      if (name === 'shardOf') return () => 1
      return (key: unknown) => {
        if (name !== 'close' && name !== 'flush') requested.push(`${String(name)} ${String(key)}`)
        return Promise.resolve([null])
      }
    },
  },
) as Cache

let server: RedisServer
let port = 0
beforeAll(async () => {
  server = await openRedisServer({
    host: '127.0.0.1',
    port: 0,
    connect: () => Promise.resolve(cluster),
    openMessages: () => expect.unreachable(),
    openShare: unthrottledFlow,
    ownAddress: '',
    endpointOf: () => ({ host: '127.0.0.1', port }),
    failed: () => undefined,
  })
  port = Number(server.address.split(':').at(-1))
})
beforeEach(() => void requested.splice(0))
afterAll(() => server.close())

/** Sends each part once the one before was received, and returns what is answered until the connection ends. */
async function answerTo(...parts: readonly (string | Buffer)[]): Promise<string> {
  const socket = dial({ port, host: '127.0.0.1', noDelay: true }).on('error', () => undefined)
  const answer = text(socket)
  await once(socket, 'connect')
  for (const part of parts) {
    if (socket.writable) await new Promise((sent) => void socket.write(part, sent))
    await new Promise((next) => void setImmediate(next))
  }
  return answer
}

const SET = 'SET from-page 1\r\nFLUSHALL\r\n'

describe('requests in other protocols', () => {
  it.each(['POST', 'PUT', 'DELETE', 'SET', 'DEL', 'flushall'])(
    'the Redis port answers 400 and executes nothing for a fetch with the method %s',
    async (method) => {
      const reply = await fetch(`http://127.0.0.1:${port}/key`, { method, body: SET })
      expect([reply.status, await reply.text()]).toEqual([
        400,
        'This port uses the Redis protocol, not HTTP.\n',
      ])
      expect(requested).toEqual([])
    },
  )

  it.each([
    ['an HTTP request whose first line arrives alone', ['SET /key HTTP/1.1\r\n', SET]],
    ['an HTTP request that arrives in pieces', ['GET / HT', 'TP/1.1\r', `\n${SET}`]],
    ['a chunked HTTP request', [`POST / HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n1b\r\n`, SET]],
    ['the HTTP/2 preface', [`PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n`, SET]],
    ['a WebSocket handshake', [`GET /key HTTP/1.1\r\nUpgrade: websocket\r\n\r\n${SET}`]],
    ['an HTTP header without a request line', [`Host: 127.0.0.1\r\n${SET}`]],
    ['an HTTP request whose method looks like a RESP array', [`*1 / HTTP/1.1\r\n${SET}`]],
  ])('the Redis port executes no command that is embedded in %s', async (_, parts) => {
    expect(await answerTo(...parts)).toMatch(/^(?:HTTP\/1\.1 400 |-ERR Protocol error)/)
    expect(requested).toEqual([])
  })

  it.each([
    // The ticket of a session is of the server that gave it, and is sent again to any address that its name has then.
    ['a TLS session ticket that a web page chose', Buffer.from(`\u0016\u0003\u0001\u0002\u0000\r\n${SET}`)],
    ['a STUN request', Buffer.from(`\u0000\u0001\u0000\u0020\r\n${SET}`)],
  ])('the Redis port answers a protocol error and executes nothing for %s', async (_, bytes) => {
    expect(await answerTo(bytes)).toMatch(/^-ERR Protocol error: [^\r]*TLS[^\r]*\r\n$/)
    expect(await answerTo(bytes.subarray(0, 1), bytes.subarray(1))).toMatch(/^-ERR Protocol error/)
    expect(requested).toEqual([])
  })

  it('a TLS client fails at once at a Redis port without TLS', async () => {
    const socket = dialSecure({ port, host: '127.0.0.1' })
    const [error] = (await once(socket, 'error')) as [Error]
    expect(error.message).toMatch(/wrong version number|packet length/)
  })
})

it('inline commands work, even if an argument contains HTTP/1.1', async () => {
  expect(await answerTo('ping\r\n', '\r\necho "HTTP/1.1 is old"\n', 'GET a\n', 'QUIT\r\n')).toBe(
    '+PONG\r\n$15\r\nHTTP/1.1 is old\r\n$-1\r\n+OK\r\n',
  )
  expect(requested).toEqual([`readRaw ${String(storedKey(16, Buffer.from('a')))}`])
})
