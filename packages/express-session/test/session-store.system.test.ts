// Two web servers share their sessions over three real nodes. The cases are in sessions.test.ts.
import { type Server, createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import type { IncomingMessage, ServerResponse } from 'node:http'
import session from 'express-session'
import { afterAll, beforeAll, expect, test, vi } from 'vitest'
import { QuorateSessionStore } from '../src/index.ts'
import { type DevCluster, startDevCluster } from '../../keyv/test/support/dev-cluster.ts'

let cluster: DevCluster
const servers: Server[] = []
beforeAll(async () => {
  cluster = await startDevCluster()
})
afterAll(async () => {
  for (const server of servers) server.close()
  await cluster.stop()
})

const soon = { timeout: 20_000, interval: 50 }

interface Answer {
  readonly status: number
  readonly text: string
  readonly cookie: string | undefined
}

/** Starts a web server that counts visits; `/out` ends the session, `/look` changes nothing. Returns a function that sends a request. */
async function serve(maxAge?: number): Promise<(path: string, cookie?: string) => Promise<Answer>> {
  const middleware = session({
    secret: 'a test',
    resave: false,
    saveUninitialized: false,
    store: new QuorateSessionStore(cluster.cache),
    cookie: maxAge === undefined ? {} : { maxAge },
  })
  const server = createServer((request: IncomingMessage, response: ServerResponse) => {
    const fail = (error: unknown): void => void response.writeHead(500).end(String(error))
    // The middleware needs no more of express than Node's own server has.
    const req = request as Parameters<typeof middleware>[0]
    middleware(req, response as Parameters<typeof middleware>[1], (error?: unknown) => {
      if (error !== undefined) return fail(error)
      if (request.url === '/out') return req.session.destroy(() => response.end('out'))
      if (request.url !== '/look') req.session.visits = (req.session.visits ?? 0) + 1
      response.end(String(req.session.visits ?? 0))
    })
  })
  servers.push(server)
  await new Promise<void>((resolve) => void server.listen(0, '127.0.0.1', resolve))
  const { port } = server.address() as AddressInfo
  return async (path, cookie) => {
    const response = await fetch(`http://127.0.0.1:${port}${path}`, {
      headers: cookie === undefined ? {} : { cookie },
    })
    const set = response.headers.get('set-cookie')?.split(';')[0]
    return { status: response.status, text: await response.text(), cookie: set ?? cookie }
  }
}

test('a session change on one server is visible to another server at the next request', async () => {
  const [one, other] = [await serve(), await serve()]
  const { cookie, text } = await one('/')
  expect(text).toBe('1')
  for (let visits = 2; visits < 12; visits += 1)
    expect((await (visits % 2 === 0 ? other : one)('/', cookie)).text).toBe(`${visits}`)
})

test('a session that one server destroys is gone on every server', async () => {
  const [one, other] = [await serve(), await serve()]
  const { cookie } = await one('/')
  expect((await other('/out', cookie)).text).toBe('out')
  expect((await one('/look', cookie)).text).toBe('0')
})

test('a session expires after its cookie’s maxAge, and every request extends it', async () => {
  const web = await serve(5_000)
  const { cookie } = await web('/')
  const id = /s%3A([^.]+)/.exec(cookie ?? '')?.[1] ?? ''
  const entry = async () => cluster.cache.keyspace('session:', { codec: 'json' }).getEntry(id)
  const first = (await entry())?.expiresAt ?? 0
  expect(first).toBeGreaterThan(0)
  await vi.waitFor(async () => {
    await web('/look', cookie)
    expect((await entry())?.expiresAt).toBeGreaterThan(first)
  }, soon)
  await vi.waitFor(async () => expect(await entry()).toBeUndefined(), soon)
  expect((await web('/look', cookie)).text).toBe('0')
})

test('a session that cannot be read or stored gives express an error with its code', async () => {
  const store = new QuorateSessionStore(cluster.cache)
  const failure = await new Promise((resolve) => store.get('i'.repeat(16_400), resolve))
  expect(failure).toMatchObject({ code: 'KEY_INVALID', outcome: 'not-done' })
  const data = { cookie: new session.Cookie(), visits: 1, much: 'x'.repeat(17_000_000) }
  expect(await new Promise((resolve) => store.set('big', data, resolve))).toMatchObject({
    code: 'VALUE_TOO_LARGE',
    outcome: 'not-done',
  })
  for (const ttl of [0, -1, Number.NaN, 1e300])
    expect(() => new QuorateSessionStore(cluster.cache, { ttl })).toThrow(
      expect.objectContaining({ code: 'ARGUMENT_INVALID' }),
    )
})

test.each([1_024, 16_384])('a session with a key of %i bytes ends with a short tombstone', async (bytes) => {
  const prefix = `of${bytes}:`
  const store = new QuorateSessionStore(cluster.cache, { prefix })
  const [id, data] = ['i'.repeat(bytes - prefix.length), { cookie: new session.Cookie(), visits: 1 }]
  const save = () => new Promise((resolve) => store.set(id, data, resolve))
  expect(await save()).toBeNull()
  expect(await new Promise((resolve) => store.destroy(id, resolve))).toBeNull()
  await save()
  expect(await cluster.cache.getEntry(prefix + id)).toBeUndefined()
  const lengths: number[] = []
  for await (const { key } of cluster.cache.scan(`ended/${prefix}`)) lengths.push(key.length)
  expect(lengths).toEqual([`ended/${prefix}`.length + 64])
})
