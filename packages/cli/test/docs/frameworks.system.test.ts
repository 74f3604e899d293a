// Runs each recipe of docs/guide/frameworks.md as printed, in two processes, with the framework's current release from the registry.
import { EventEmitter, once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { createServer } from 'node:http'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { text } from 'node:stream/consumers'
import { afterAll, beforeAll, expect, test, vi } from 'vitest'
import { type DevCluster, startDevCluster } from '../../../keyv/test/support/dev-cluster.ts'
import { blocksOf } from '../support/doc-blocks.ts'
import { readRecipes, RecipeFolder } from '../support/framework-recipes.ts'
import { freePort } from '../support/shell.ts'

// The registry may take its time.
vi.setConfig({ testTimeout: 600_000, hookTimeout: 600_000 })

/** The reader's `./app.js`, for the recipes with products. Its database is in this test. */
const SHOP = `const url = String(process.env.DATABASE_URL)
export const findOffers = () => fetch(url).then((response) => response.json() as Promise<object>)
export const findProduct = (_id: string) => findOffers()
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
afterAll(async () => {
  databaseServer.close()
  await cluster.stop()
  rmSync(directory, { recursive: true, force: true })
})

/** Installs and compiles the framework's recipe, and resolves with the URLs of two processes that run it on an empty cache. */
async function startTwice(name: keyof typeof frameworks): Promise<readonly [string, string]> {
  const recipe = recipes[Object.keys(frameworks).indexOf(name)]
  if (recipe === undefined) throw new Error(`the page has no recipe for ${name}`)
  console.log(await folder.install(name, recipe.packages))
  const decorators = { experimentalDecorators: true, emitDecoratorMetadata: true }
  const files = { 'server.ts': recipe.program, 'app.ts': frameworks[name] }
  await folder.compile(name, files, { types: ['node'], skipLibCheck: true, ...decorators })
  const secret = 'a secret of this test, with enough characters: 7fQ2xLp9'
  const variables = {
    QUORATE_ENDPOINTS: cluster.endpoints.join(','),
    DATABASE_URL: database.url,
    SESSION_SECRET: secret,
    BETTER_AUTH_SECRET: secret,
    BETTER_AUTH_URL: 'http://localhost',
    BETTER_AUTH_TELEMETRY: '0',
  }
  const urls = [await folder.serve(name, variables), await folder.serve(name, variables)] as const
  await forget('requests:')
  await forget('product:')
  return urls
}

const forget = (prefix: string): Promise<number> => cluster.cache.keyspace(prefix).clear()

/** Better Auth wants to know the page's origin and the visitor's address. */
const HEADERS = { origin: 'http://localhost', 'x-forwarded-for': '192.0.2.1' }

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

test('the current TypeScript compiles the Keyv recipe without @types/node or skipLibCheck', async () => {
  const recipe = blocksOf('docs/guide/adapters.md').find((block) => block.text.includes('new QuorateKeyv('))
  expect(recipe).toBeDefined()
  await folder.install('keyv', ['keyv@5'])
  await folder.compile('keyv', { 'program.ts': recipe?.text ?? '' }, { types: [] })
})
