// Runs each recipe of docs/guide/frameworks.md as printed, in two processes, with the framework's current release from the registry.
import { EventEmitter, once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { createServer, type IncomingMessage, get as httpGet } from 'node:http'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { text } from 'node:stream/consumers'
import { afterAll, beforeAll, beforeEach, expect, test, vi } from 'vitest'
import { type DevCluster, startDevCluster } from '../../../keyv/test/support/dev-cluster.ts'
import { blocksOf } from '../support/doc-blocks.ts'
import { readRecipes, RecipeFolder } from '../support/framework-recipes.ts'
import { freePort } from '../support/shell.ts'

// The registry may take its time.
vi.setConfig({ testTimeout: 600_000, hookTimeout: 600_000 })

/** The reader's `./app.js`, for the recipes with products. Its database is in this test. */
const SHOP = `const url = String(process.env.DATABASE_URL)
export const findOffers = () => fetch(url).then((response) => response.json() as Promise<object>)
export const findProduct = async (id: string) => (Number(id) === 1 ? findOffers() : undefined)
export const saveProduct = (_id: string, row: object) => fetch(url, { method: 'PUT', body: JSON.stringify(row) })`

/** The same for Better Auth. Its mail goes to the test's database. */
const USERS = `import { DatabaseSync } from 'node:sqlite'
import { getMigrations } from 'better-auth/db/migration'
export const database = new DatabaseSync('users.sqlite', { timeout: 30_000 })
await (await getMigrations({ database })).runMigrations()
export async function sendResetPassword({ token }: { token: string }) {
  await fetch(String(process.env.DATABASE_URL), { method: 'PUT', body: JSON.stringify({ token }) })
}`

const frameworks = { fastify: '', nestjs: SHOP, hono: SHOP, 'better-auth': USERS }
const recipes = readRecipes()

/** A database with one row. While `reads` has a listener, a read waits until that listener lets it answer with the row that it has found. */
const database = { row: '{}', url: '', reads: new EventEmitter() }
const databaseServer = createServer((request, response) => {
  const { row, reads } = database
  const answer = (): void => void response.end(row)
  if (request.method === 'PUT')
    void text(request)
      .then((body) => (database.row = body))
      .then(answer)
  else if (!reads.emit('read', answer)) answer()
})

const directory = mkdtempSync(path.join(tmpdir(), 'quorate-frameworks-'))
let folder: RecipeFolder
let cluster: DevCluster
beforeAll(async () => {
  const port = await freePort()
  database.url = `http://127.0.0.1:${port}`
  await once(databaseServer.listen(port, '127.0.0.1'), 'listening')
  folder = new RecipeFolder(directory)
  console.log(await folder.prepare())
  cluster = await startDevCluster(undefined, undefined, 1, 1)
})
beforeEach(() => Promise.all(['requests:', 'product:', 'keyv:', 'auth:'].map((prefix) => forget(prefix))))
afterAll(async () => {
  databaseServer.close()
  await cluster.stop()
  rmSync(directory, { recursive: true, force: true })
})

type Framework = keyof typeof frameworks
const builds = new Map<Framework, Promise<void>>()

async function build(name: Framework): Promise<void> {
  const recipe = recipes[Object.keys(frameworks).indexOf(name)]
  if (recipe === undefined) throw new Error(`the page has no recipe for ${name}`)
  console.log(await folder.install(name, recipe.packages))
  const files = { 'server.ts': recipe.program, 'app.ts': frameworks[name] }
  await folder.compile(name, files, { types: ['node'], ...recipe.compilerOptions })
}

/** Resolves with the URL of a new process that runs the framework's recipe. */
async function start(name: Framework): Promise<string> {
  if (!builds.has(name)) builds.set(name, build(name))
  await builds.get(name)
  const secret = 'a secret of this test, with enough characters: 7fQ2xLp9'
  return folder.serve(name, {
    QUORATE_ENDPOINTS: cluster.endpoints.join(','),
    DATABASE_URL: database.url,
    SESSION_SECRET: secret,
    BETTER_AUTH_SECRET: secret,
    BETTER_AUTH_URL: 'http://localhost',
    BETTER_AUTH_TELEMETRY: '0',
  })
}

const startTwice = async (name: Framework): Promise<readonly [string, string]> => [
  await start(name),
  await start(name),
]

const forget = (prefix: string): Promise<number> => cluster.cache.keyspace(prefix).clear()

/** Better Auth wants to know the page's origin. */
const HEADERS = { origin: 'http://localhost' }

const get = (url: string, cookie = ''): Promise<Response> => fetch(url, { headers: { ...HEADERS, cookie } })
const read = async (url: string, cookie = ''): Promise<unknown> => (await get(url, cookie)).json()
const send = (method: string, url: string, body: object, cookie = ''): Promise<Response> =>
  fetch(url, {
    method,
    headers: { ...HEADERS, cookie, 'content-type': 'application/json' },
    body: JSON.stringify(body),
  })
const cookieOf = (response: Response): string => response.headers.getSetCookie()[0]?.split(';')[0] ?? ''

/** Sends 15 requests to each process at once, and counts their statuses. */
async function flood(urls: readonly string[], route: string): Promise<Record<number, number>> {
  const requests = urls.flatMap((url) => Array.from({ length: 15 }, () => get(`${url}${route}`)))
  const counts: Record<number, number> = {}
  for (const { status } of await Promise.all(requests)) counts[status] = (counts[status] ?? 0) + 1
  return counts
}

/** Resolves with the status of a request that comes from this loopback address. */
async function statusFrom(localAddress: string, url: string, headers = {}): Promise<number | undefined> {
  const [response] = (await once(httpGet(url, { localAddress, headers }), 'response')) as [IncomingMessage]
  return response.resume().statusCode
}

/** A client needs a moment to notice that the cluster is back. */
const eventually = (check: () => Promise<void>): Promise<void> =>
  vi.waitFor(check, { timeout: 30_000, interval: 100 })

const answerOf = async (response: Response): Promise<[number, string]> => [
  response.status,
  await response.text(),
]

/** Changes the price from 1 to 2 at one process, while the other loads the route. Resolves with the route's answer afterwards. */
async function readAfterRace([one, other]: readonly [string, string], route: string): Promise<unknown> {
  const setPrice = async (price: number): Promise<void> =>
    expect((await send('PUT', `${other}/products/1`, { price })).ok).toBe(true)
  await setPrice(1)
  const loading = once(database.reads, 'read')
  const slow = read(`${one}${route}`)
  const [answer] = (await loading) as [() => void]
  await setPrice(2)
  answer()
  await slow
  const found = await read(`${other}${route}`)
  // Both processes now serve that answer from the cache.
  database.row = '{ "price": 3 }'
  expect(await read(`${one}${route}`)).toEqual(found)
  return found
}

test('the page has a recipe for each of these frameworks, and no other', () => {
  expect(recipes.map(({ packages }) => packages[0])).toEqual([
    'fastify',
    '@nestjs/core',
    'hono',
    'better-auth',
  ])
})

test('two processes of Fastify share a session, its end and a rate limit', async () => {
  const [one, other] = await startTwice('fastify')
  const guest = cookieOf(await get(one))
  expect([await read(other, guest), await read(one, guest)]).toEqual([{ visits: 2 }, { visits: 3 }])

  const user = cookieOf(await send('POST', `${one}/login`, {}, guest))
  expect([await read(other, user), await read(one, user)]).toEqual([{ visits: 1 }, { visits: 2 }])
  expect(await read(other, guest)).toEqual({ visits: 1 })

  // These requests change the session during the logout. None may fail, or bring the session back.
  const during = [get(one, user), send('POST', `${other}/logout`, {}, user), get(one, user), get(other, user)]
  expect((await Promise.all(during)).map(({ status }) => status)).toEqual([200, 200, 200, 200])
  expect(await read(one, user)).toEqual({ visits: 1 })

  await forget('requests:')
  expect(await flood([one, other], '/')).toEqual({ 200: 20, 429: 10 })
})

test('Fastify starts in an outage, answers 503 without an address of a node, and has its sessions afterwards', async () => {
  const old = await start('fastify')
  const guest = cookieOf(await get(old))
  const started = await cluster.whileStopped(async () => {
    const url = await start('fastify')
    // With a cookie, reading the session fails. Without one, saving it fails, which Fastify does after the route.
    const requests = [old, url].flatMap((one) => [
      get(one, guest),
      get(one),
      send('POST', `${one}/logout`, {}, guest),
    ])
    for (const response of await Promise.all(requests)) expect(await answerOf(response)).toEqual([503, ''])
    return url
  })
  await eventually(async () => expect(await read(started, guest)).toEqual({ visits: 2 }))
  await eventually(async () => expect(await read(old, guest)).toEqual({ visits: 3 }))
})

test('in NestJS, a change during a load leaves the old row with wrap, but not with getOrSet', async () => {
  const urls = await startTwice('nestjs')
  expect(await readAfterRace(urls, '/offers')).toEqual({ price: 1 })
  expect(await readAfterRace(urls, '/products/1')).toEqual({ price: 2 })
  // The last change has also deleted the entry of the cache module, for both processes.
  expect(await read(`${urls[0]}/offers`)).toEqual({ price: 3 })
})

test('two processes of Hono share a rate limit, and a change during a load leaves no old row', async () => {
  const urls = await startTwice('hono')
  expect(await readAfterRace(urls, '/products/1')).toEqual({ price: 2 })
  await forget('requests:')
  expect(await flood(urls, '/products/1')).toEqual({ 200: 20, 429: 10 })
})

test.each(['nestjs', 'hono'] as const)(
  'the recipe for %s answers 404 for a product that does not exist',
  async (name) => {
    expect((await get(`${await start(name)}/products/2`)).status).toBe(404)
  },
)

test.each(['nestjs', 'hono'] as const)(
  'the recipe for %s refuses another spelling of an id, which would miss the invalidations',
  async (name) => {
    const url = await start(name)
    for (const id of ['01', '1.0', '%201']) {
      expect((await get(`${url}/products/${id}`)).status).toBe(404)
      expect((await send('PUT', `${url}/products/${id}`, { price: 1 })).status).toBe(404)
    }
  },
)

test.each(['nestjs', 'hono'] as const)(
  'the recipe for %s starts and answers in an outage, and serves no old product after it',
  async (name) => {
    const old = `${await start(name)}/products/1`
    expect((await send('PUT', old, { price: 1 })).status).toBe(204)
    expect(await read(old)).toEqual({ price: 1 })
    expect(await cluster.cache.get('product:1')).toEqual({ price: 1 })

    const writer = await cluster.whileStopped(async () => {
      const started = `${await start(name)}/products/1`
      expect((await send('PUT', started, { price: 2 })).status).toBe(202)
      expect(await Promise.all([read(old), read(started)])).toEqual([{ price: 2 }, { price: 2 }])
      return started
    })

    expect(await read(writer)).toEqual({ price: 2 })
    // The loader also gives the new price, so only the cache's own entry shows that the invalidation has arrived.
    await eventually(async () => expect(await cluster.cache.get('product:1')).not.toEqual({ price: 1 }))
    expect(await Promise.all([read(old), read(writer)])).toEqual([{ price: 2 }, { price: 2 }])
  },
)

test('in NestJS, wrap loads in an outage, and the del of a change during it arrives afterwards', async () => {
  const url = await start('nestjs')
  database.row = '{ "price": 1 }'
  await read(`${url}/offers`)
  // The entry must outlast the outage on a slow machine too.
  for await (const { key } of cluster.cache.scan('keyv:')) await cluster.cache.touch(key, '1h')
  await cluster.whileStopped(async () => {
    await send('PUT', `${url}/products/1`, { price: 2 })
    expect(await read(`${url}/offers`)).toEqual({ price: 2 })
  })
  // Another process has no failed removal to obey, so only the repeat can end its old row.
  const other = await start('nestjs')
  await eventually(async () => expect(await read(`${other}/offers`)).toEqual({ price: 2 }))
})

test('two processes of Better Auth share a session, its end, a one-time token and a rate limit', async () => {
  const [one = '', other = ''] = (await startTwice('better-auth')).map((url) => `${url}/api/auth`)
  const email = 'ada@example.com'
  const ada = cookieOf(
    await send('POST', `${one}/sign-up/email`, { name: 'Ada', email, password: 'first password' }),
  )
  expect(await read(`${other}/get-session`, ada)).toMatchObject({ user: { email } })
  await send('POST', `${other}/sign-out`, {}, ada)
  expect(await read(`${one}/get-session`, ada)).toBeNull()

  await send('POST', `${one}/request-password-reset`, { email })
  const reset = { ...(JSON.parse(database.row) as object), newPassword: 'second password' }
  const resets = await Promise.all(
    [one, other, one, other].map((url) => send('POST', `${url}/reset-password`, reset)),
  )
  expect(resets.map(({ status }) => status).toSorted((a, b) => a - b)).toEqual([200, 400, 400, 400])

  expect(await flood([one, other], '/ok')).toEqual({ 200: 20, 429: 10 })
})

test('Better Auth limits each address of a socket, whatever a header claims', async () => {
  const url = `${await start('better-auth')}/api/auth/ok`
  expect(await flood([url, url], '')).toEqual({ 200: 20, 429: 10 })
  expect(await statusFrom('127.0.0.2', url)).toBe(200)
  expect(await statusFrom('127.0.0.1', url, { 'x-forwarded-for': '192.0.2.1' })).toBe(429)
})

test('Better Auth starts in an outage, answers 500, and has its sessions afterwards', async () => {
  const old = `${await start('better-auth')}/api/auth`
  const email = 'grace@example.com'
  const grace = cookieOf(
    await send('POST', `${old}/sign-up/email`, { name: 'Grace', email, password: 'a password' }),
  )
  const started = await cluster.whileStopped(async () => {
    const url = `${await start('better-auth')}/api/auth`
    const requests = [old, url].flatMap((one) => [
      get(`${one}/get-session`, grace),
      send('POST', `${one}/sign-out`, {}, grace),
    ])
    for (const response of await Promise.all(requests)) expect(await answerOf(response)).toEqual([500, ''])
    return url
  })
  for (const url of [old, started])
    await eventually(async () =>
      expect(await read(`${url}/get-session`, grace)).toMatchObject({ user: { email } }),
    )
})

test('the current TypeScript compiles the Keyv recipe without @types/node or skipLibCheck', async () => {
  const recipe = blocksOf('docs/guide/adapters.md').find((block) => block.text.includes('new QuorateKeyv('))
  expect(recipe).toBeDefined()
  await folder.install('keyv', ['keyv@5'])
  await folder.compile('keyv', { 'program.ts': recipe?.text ?? '' }, { skipLibCheck: false })
})
