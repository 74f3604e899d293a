// The adapters, called as their frameworks call them. They come from each build's bundle, so this file declares the members that it uses.
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import path from 'node:path'
import type { Client } from '@quorate/client'
import { HOUR_MS } from './client-jobs.ts'
import { BATCHES, type Products, VALUES_AND_COLD, WHOLE_STORE } from './inputs.ts'
import { countOf, isLike, type Job, jobsOf, type OpenStore, type Row } from './job.ts'
import { CALL_TIMEOUT_MS } from './subject.ts'

/** For calls without an answer, whose effect the end of the turn checks. */
const checkedLater = (): boolean => true
const plainName = (prefix: string): string => prefix.replaceAll(/\W/g, '_')

/** The frameworks serialize a value before they call the adapter, so that time does not count. */
const texts = new Map<Products, string>()
function textOf(value: Products): string {
  if (!texts.has(value)) texts.set(value, JSON.stringify({ value }))
  return texts.get(value) ?? ''
}

/** Names each row after its adapter and method. */
const named = <Api>(adapter: string, rows: readonly Row<Api>[]): Row<Api>[] =>
  rows.map((row) => ({ ...row, name: `${adapter} ${row.name}`, covers: [`quorate/${adapter}`] }))

const reads = { yardstick: ['get'], inputs: VALUES_AND_COLD } as const
const creates = { yardstick: ['set'], keys: 'created' } as const
const removes = { yardstick: ['set'], keys: 'removed', isLight: true } as const
const readsMany = { yardstick: ['getMany'], inputs: BATCHES } as const
const createsMany = { yardstick: ['setMany'], inputs: BATCHES, keys: 'created' } as const
const readsAll = { yardstick: ['getMany'], inputs: WHOLE_STORE } as const
const removesAll = { yardstick: ['getMany', 'setMany'], inputs: WHOLE_STORE, keys: 'removed' } as const

interface Keyv {
  get(key: string): Promise<unknown>
  has(key: string): Promise<boolean>
  getMany(keys: readonly string[]): Promise<unknown[]>
  set(key: string, value: string): Promise<void>
  setMany(entries: readonly { key: string; value: string }[]): Promise<unknown>
  delete(key: string): Promise<boolean>
  deleteMany(keys: readonly string[]): Promise<boolean>
  iterator(): AsyncIterable<unknown>
  clear(): Promise<void>
}

const openKeyv: OpenStore<Keyv> = async (subject, prefix) => {
  const { QuorateKeyv } = await subject.load<{ QuorateKeyv: new (cache: Client, options: object) => Keyv }>(
    'keyv',
  )
  const api = new QuorateKeyv(await subject.client(), { prefix: plainName(prefix) })
  return {
    api,
    has: (key) => api.has(key),
    put: (key, value) => api.set(key, textOf(value)),
    remove: (key) => api.delete(key),
  }
}

const keyvRows = named<Keyv>('keyv', [
  { name: 'get', ...reads, call: async (keyv, { key, value }) => isLike(await keyv.get(key), textOf(value)) },
  { name: 'has', ...reads, isLight: true, call: (keyv, { key }) => keyv.has(key) },
  {
    name: 'set',
    ...creates,
    call: (keyv, { key, value }) => keyv.set(key, textOf(value)).then(checkedLater),
  },
  { name: 'delete', ...removes, call: (keyv, { key }) => keyv.delete(key) },
  {
    name: 'getMany',
    ...readsMany,
    call: async (keyv, { keys }) => (await keyv.getMany(keys)).filter(Boolean).length === keys.length,
  },
  {
    name: 'setMany',
    ...createsMany,
    call: (keyv, { keys, value }) =>
      keyv.setMany(keys.map((key) => ({ key, value: textOf(value) }))).then(checkedLater),
  },
  { name: 'deleteMany', ...createsMany, keys: 'removed', call: (keyv, { keys }) => keyv.deleteMany(keys) },
  {
    name: 'iterator',
    ...readsAll,
    call: async (keyv, { keys }) => (await countOf(keyv.iterator())) === keys.length,
  },
  {
    name: 'clear',
    ...removesAll,
    // The adapter deletes only the key of the namespace's generation.
    yardstick: ['setMany'],
    isLight: true,
    call: (keyv) => keyv.clear().then(checkedLater),
  },
])

type SessionMethod = 'get' | 'set' | 'touch' | 'destroy' | 'all' | 'length' | 'clear'
type SessionStore = Record<SessionMethod, (...args: unknown[]) => void>
/** Calls a method of the store, which takes a callback. */
type Sessions = (method: SessionMethod, ...args: unknown[]) => Promise<unknown>

const sessionOf = (cart: Products): object => ({
  cookie: { originalMaxAge: HOUR_MS, maxAge: HOUR_MS, expires: new Date(Date.now() + HOUR_MS) },
  cart,
})

const openSessions: OpenStore<Sessions> = async (subject, prefix) => {
  const { QuorateSessionStore } = await subject.load<{
    QuorateSessionStore: new (cache: Client, options: object) => SessionStore
  }>('express-session')
  const store = new QuorateSessionStore(await subject.client(), { prefix })
  const api: Sessions = (method, ...args) =>
    new Promise((resolve, reject) => {
      store[method](...args, (error: Error | null, result: unknown) =>
        error ? reject(error) : resolve(result),
      )
    })
  // An ended session cannot be saved again, so each removal gives its key a new session ID.
  const removals = new Map<string, number>()
  const idOf = (key: unknown): string => `${String(key)}-${removals.get(String(key)) ?? 0}`
  const byKey: Sessions = (method, ...args) =>
    api(method, ...args.map((argument, at) => (at === 0 ? idOf(argument) : argument)))
  const renew = (key: string): unknown => removals.set(key, (removals.get(key) ?? 0) + 1)
  return {
    api: byKey,
    has: async (key) => Boolean(await byKey('get', key)),
    put: (key, value) => {
      renew(key)
      return byKey('set', key, sessionOf(value))
    },
    remove: async (key) => renew(key),
  }
}

const sessionRows = named<Sessions>('express-session', [
  {
    name: 'get',
    ...reads,
    call: async (send, { key, value }) => isLike(((await send('get', key)) as { cart: unknown }).cart, value),
  },
  {
    name: 'set',
    ...creates,
    // The store has not read this session. It tries to replace it, and looks for a tombstone before and after it creates it.
    yardstick: ['set', 'get', 'set', 'get'],
    call: (send, { key, value }) => send('set', key, sessionOf(value)).then(checkedLater),
  },
  {
    name: 'get and save',
    yardstick: ['get', 'set'],
    call: async (send, { key }) => {
      const session = (await send('get', key)) as object
      await send('set', key, Object.assign(session, { seenAt: performance.now() }))
      return 'cart' in session
    },
  },
  {
    name: 'get and touch',
    yardstick: ['get', 'set'],
    call: async (send, { key }) => {
      const session = await send('get', key)
      await send('touch', key, session)
      return Boolean(session)
    },
  },
  {
    name: 'destroy',
    ...removes,
    // The store reads the session, writes its tombstone, and deletes it.
    yardstick: ['get', 'set', 'set'],
    call: (send, { key }) => send('destroy', key).then(checkedLater),
  },
  {
    name: 'all',
    ...readsAll,
    call: async (send, { keys }) => Object.keys((await send('all')) as object).length === keys.length,
  },
  { name: 'length', ...readsAll, call: async (send, { keys }) => (await send('length')) === keys.length },
  {
    name: 'clear',
    ...removesAll,
    yardstick: ['getMany', 'setMany', 'setMany'],
    call: (send) => send('clear').then(checkedLater),
  },
])

interface Driver {
  hasItem(key: string): Promise<boolean>
  getItem(key: string): Promise<unknown>
  getItems(items: readonly { key: string }[]): Promise<{ value: unknown }[]>
  getMeta(key: string): Promise<object | null>
  getKeys(base: string): Promise<string[]>
  setItem(key: string, value: string): Promise<void>
  setItems(items: readonly { key: string; value: string }[]): Promise<void>
  removeItem(key: string): Promise<void>
  clear(base: string): Promise<void>
}

const openDriver: OpenStore<Driver> = async (subject) => {
  const { quorateDriver } = await subject.load<{ quorateDriver: (cache: Client) => Driver }>('unstorage')
  const api = quorateDriver(await subject.client())
  return {
    api,
    has: (key) => api.hasItem(key),
    put: (key, value) => api.setItem(key, textOf(value)),
    remove: (key) => api.removeItem(key),
  }
}

const driverRows = named<Driver>('unstorage', [
  {
    name: 'getItem',
    ...reads,
    call: async (driver, { key, value }) => isLike(await driver.getItem(key), textOf(value)),
  },
  {
    name: 'getMeta',
    ...reads,
    isLight: true,
    call: async (driver, { key }) => (await driver.getMeta(key)) !== null,
  },
  {
    name: 'setItem',
    ...creates,
    call: (driver, { key, value }) => driver.setItem(key, textOf(value)).then(checkedLater),
  },
  { name: 'removeItem', ...removes, call: (driver, { key }) => driver.removeItem(key).then(checkedLater) },
  {
    name: 'getItems',
    ...readsMany,
    call: async (driver, { keys }) =>
      (await driver.getItems(keys.map((key) => ({ key })))).every(({ value }) => value !== null),
  },
  {
    name: 'setItems',
    ...createsMany,
    call: (driver, { keys, value }) =>
      driver.setItems(keys.map((key) => ({ key, value: textOf(value) }))).then(checkedLater),
  },
  {
    name: 'getKeys',
    ...readsMany,
    call: async (driver, { prefix, keys }) => isLike(await driver.getKeys(prefix), keys),
  },
  { name: 'clear', ...removesAll, call: (driver, { prefix }) => driver.clear(prefix).then(checkedLater) },
])

/** The handler of `'use cache'`. */
interface NextHandler {
  get(key: string, softTags: readonly string[]): Promise<{ value: ReadableStream<Uint8Array> } | undefined>
  set(key: string, entry: Promise<object>): Promise<void>
  updateTags(tags: readonly string[]): Promise<void>
}

/** Next.js asks for an entry before it computes one. Each entry has its key as a tag. */
async function computeEntry(handler: NextHandler, key: string, value: Products): Promise<boolean> {
  const isMiss = (await handler.get(key, [])) === undefined
  const timestamp = performance.timeOrigin + performance.now()
  const stream = new ReadableStream({
    start: (controller) => {
      controller.enqueue(Buffer.from(textOf(value)))
      controller.close()
    },
  })
  const lifetime = { stale: HOUR_MS / 1_000, revalidate: HOUR_MS / 1_000, expire: HOUR_MS / 1_000 }
  await handler.set(key, Promise.resolve({ value: stream, tags: [key], timestamp, ...lifetime }))
  return isMiss
}

const openNext: OpenStore<NextHandler> = async (subject, prefix) => {
  const { createCacheHandler } = await subject.load<{
    createCacheHandler: (cache: Client, options: object) => NextHandler
  }>('next')
  const api = createCacheHandler(await subject.client(), { prefix, timeout: CALL_TIMEOUT_MS })
  return {
    api,
    has: async (key) => (await api.get(key, [])) !== undefined,
    put: (key, value) => computeEntry(api, key, value),
    remove: (key) => api.updateTags([key]),
  }
}

const nextRows = named<NextHandler>('next', [
  {
    name: 'get',
    ...reads,
    call: async (handler, { key, value }) => {
      const entry = (await handler.get(key, [])) ?? assert.fail('the entry is missing')
      // The handler gives one chunk. Node's `buffer()` would copy it through a Blob, which takes longer than the call.
      const { value: chunk } = await entry.value.getReader().read()
      return isLike(chunk, textOf(value))
    },
  },
  {
    name: 'miss and set',
    yardstick: ['get', 'set'],
    keys: 'created',
    call: (handler, { key, value }) => computeEntry(handler, key, value),
  },
  {
    name: 'updateTags',
    ...removes,
    call: (handler, { key }) => handler.updateTags([key]).then(checkedLater),
  },
])

/** The handler of pages, which Next.js constructs for each request. */
interface PageHandler {
  get(key: string, context: object): Promise<{ value: { html: string } } | null>
  set(key: string, value: object, context: object): Promise<void>
}

const PAGE = { kind: 'PAGES' }

/** Next.js asks for a page before it renders one. */
async function renderPage(handler: PageHandler, key: string, value: Products): Promise<void> {
  await handler.get(`/${key}`, PAGE)
  const cacheControl = { revalidate: HOUR_MS / 1_000 }
  await handler.set(`/${key}`, { ...PAGE, html: textOf(value), pageData: {} }, { cacheControl })
}

const openPages: OpenStore<() => PageHandler> = async (subject, prefix) => {
  const { createCacheHandler } = await subject.load<{
    createCacheHandler: (cache: Client, options: object) => new (context: object) => PageHandler
  }>('next')
  // The handler caches pages only for a finished build, which it knows by this file. It warns that the build has no Next.js beside it.
  writeFileSync(path.join(subject.directory, 'BUILD_ID'), 'breadth')
  const options = { prefix, timeout: CALL_TIMEOUT_MS, onError: () => undefined }
  const Handler = createCacheHandler(await subject.client(), options)
  const context = { serverDistDir: path.join(subject.directory, 'server') }
  const api = (): PageHandler => new Handler(context)
  return {
    api,
    has: async (key) => (await api().get(`/${key}`, PAGE)) !== null,
    put: (key, value) => renderPage(api(), key, value),
    remove: () => assert.fail('no row removes pages'),
  }
}

const pageRows = named<() => PageHandler>('next', [
  {
    name: 'get of a page',
    ...reads,
    call: async (handler, { key, value }) =>
      isLike((await handler().get(`/${key}`, PAGE))?.value.html, textOf(value)),
  },
])

export const adapterJobs: readonly Job[] = [
  ...jobsOf('keyv', openKeyv, keyvRows),
  ...jobsOf('session', openSessions, sessionRows),
  ...jobsOf('unstorage', openDriver, driverRows),
  ...jobsOf('next', openNext, nextRows),
  ...jobsOf('page', openPages, pageRows),
]
