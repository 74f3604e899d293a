// The calls of the client on keys, through a cache, a keyspace and a database.
import assert from 'node:assert/strict'
import type { Client, GetOrSetOptions, Keyspace, RedisDatabase } from '@quorate/client'
import {
  BATCHES,
  BATCHES_AND_COLD,
  type Products,
  SHORT_BATCHES,
  UNSIZED,
  VALUES_AND_COLD,
  WHOLE_STORE,
} from './inputs.ts'
import { countOf, isLike, type Job, jobsOf, type OpenStore, type Row, type Store } from './job.ts'
import { CALL_TIMEOUT_MS, type Subject } from './subject.ts'

/** The calls that a cache, a keyspace and a database share. */
type View = Omit<Keyspace<Products>, 'prefix' | 'clear'>

export const HOUR_MS = 3_600_000
const NEAR_CACHE_BYTES = 2 ** 26
/**
 * On a busy machine, the default lease would expire while hundreds of entries are filled at once. A call that waits long for the cluster
 * would also load without storing.
 */
const MUST_STORE = { lease: CALL_TIMEOUT_MS, whenAway: 'fail' } as const

export const storeOf = <Api extends Pick<View, 'has' | 'set' | 'del'>>(api: Api): Store<Api> => ({
  api,
  has: (key) => api.has(key),
  put: (key, value) => api.set(key, value),
  remove: (key) => api.del(key),
})

export const openClient: OpenStore<Client> = async (subject) => storeOf(await subject.client())

const mustNotLoad = (): never => assert.fail('the entry is missing')

const get: Row<View> = {
  name: 'get',
  yardstick: ['get'],
  inputs: VALUES_AND_COLD,
  call: async (view, { key, value }) => isLike(await view.get(key), value),
}
const set: Row<View> = {
  name: 'set',
  yardstick: ['set'],
  call: async (view, { key, value }) => (await view.set(key, value)).applied,
}
const getMany: Row<View> = {
  name: 'getMany',
  yardstick: ['getMany'],
  inputs: BATCHES_AND_COLD,
  call: async (view, { keys }) => (await view.getMany(keys)).size === keys.length,
}
const setMany: Row<View> = {
  name: 'setMany',
  yardstick: ['setMany'],
  inputs: BATCHES,
  call: async (view, { keys, value }) =>
    (await view.setMany(keys.map((key) => [key, value]))).size === keys.length,
}
const update: Row<View> = {
  name: 'update',
  yardstick: ['get', 'set'],
  inputs: VALUES_AND_COLD,
  call: async (view, { key }) => (await view.update(key, (found) => found)).applied,
}
const scan: Row<View> = {
  name: 'scan',
  yardstick: ['getMany'],
  inputs: BATCHES_AND_COLD,
  call: async (view, { prefix, keys }) => (await countOf(view.scan(prefix))) === keys.length,
}
const getOrSet: Row<View> = {
  name: 'getOrSet',
  yardstick: ['get'],
  call: async (view, { key, value }) => isLike(await view.getOrSet(key, mustNotLoad), value),
}

/** Each row is named after its method. */
const methodRows: readonly Row<View>[] = [
  get,
  set,
  getMany,
  setMany,
  {
    name: 'getEntry',
    yardstick: ['get'],
    call: async (view, { key, value }) => isLike((await view.getEntry(key))?.value, value),
  },
  {
    name: 'has',
    yardstick: ['get'],
    isLight: true,
    inputs: VALUES_AND_COLD,
    call: (view, { key }) => view.has(key),
  },
  {
    name: 'touch',
    yardstick: ['set'],
    isLight: true,
    inputs: VALUES_AND_COLD,
    call: (view, { key }) => view.touch(key, HOUR_MS),
  },
  {
    name: 'persist',
    // Each call first gives the key a deadline to remove.
    yardstick: ['set', 'set'],
    isLight: true,
    call: async (view, { key }) => (await view.touch(key, HOUR_MS)) && view.persist(key),
  },
  { name: 'del', yardstick: ['set'], isLight: true, keys: 'removed', call: (view, { key }) => view.del(key) },
  {
    name: 'delMany',
    yardstick: ['setMany'],
    inputs: BATCHES,
    keys: 'removed',
    call: async (view, { keys }) => (await view.delMany(keys)).size === keys.length,
  },
  update,
  {
    name: 'transact',
    yardstick: ['setMany, up to 100'],
    inputs: SHORT_BATCHES,
    keys: 'own',
    call: async (view, { prefix, keys, value }) =>
      (await view.transact(keys.map((_, at) => ({ op: 'set', key: `{${prefix}}${at}`, value })))).applied,
  },
  scan,
  getOrSet,
]

const loading = (name: string, options: (key: string) => GetOrSetOptions): Row<View> => ({
  name,
  // A miss reads the key, takes its lease, and stores the value.
  yardstick: ['get', 'set', 'set'],
  keys: 'created',
  call: async (view, { key, value }) => isLike(await view.getOrSet(key, () => value, options(key)), value),
})

const cacheRows: readonly Row<Client>[] = [
  ...methodRows.map((row) => ({ ...row, covers: [`Cache.${row.name}`] })),
  { ...getMany, name: 'getMany, up to 100', yardstick: ['getMany, up to 100'], inputs: SHORT_BATCHES },
  { ...setMany, name: 'setMany, up to 100', yardstick: ['setMany, up to 100'], inputs: SHORT_BATCHES },
  loading('getOrSet, miss', () => ({ ttl: HOUR_MS })),
  {
    name: 'get, miss',
    yardstick: ['get'],
    inputs: UNSIZED,
    keys: 'own',
    call: async (cache, { key }) => (await cache.get(key)) === undefined,
  },
  {
    name: 'set, ifPresent',
    yardstick: ['set'],
    call: async (cache, { key, value }) => (await cache.set(key, value, { ifPresent: true })).applied,
  },
  {
    name: 'set, 10 in order on one key',
    yardstick: ['setMany'],
    inputs: { small: BATCHES.small ?? assert.fail() },
    call: async (cache, { key, keys, value }) => {
      const written = await Promise.all(keys.map(() => cache.set(key, value)))
      return written.every(({ version }, at) => version > (written[at - 1]?.version ?? 0))
    },
  },
  {
    name: 'transaction, get and set',
    covers: ['Cache.transaction', 'Transaction.get', 'Transaction.set'],
    yardstick: ['get', 'set'],
    inputs: VALUES_AND_COLD,
    call: (cache, { key, value }) =>
      cache.transaction(async (tx) => {
        const found = await tx.get(key)
        tx.set(key, value)
        return isLike(found, value)
      }),
  },
  {
    name: 'transaction, getEntry and touch',
    covers: ['Transaction.getEntry', 'Transaction.touch'],
    yardstick: ['get', 'set'],
    call: (cache, { key, value }) =>
      cache.transaction(async (tx) => {
        const found = await tx.getEntry(key)
        tx.touch(key, HOUR_MS)
        return isLike(found?.value, value)
      }),
  },
  {
    name: 'transaction, incr',
    covers: ['Transaction.incr'],
    yardstick: ['get', 'set'],
    isLight: true,
    call: (cache, { key }) => cache.transaction((tx) => tx.incr(`${key}:count`)).then((sum) => sum > 0),
  },
  {
    name: 'transaction, del',
    covers: ['Transaction.del'],
    yardstick: ['set'],
    isLight: true,
    keys: 'removed',
    call: (cache, { key }) => cache.transaction((tx) => tx.del(key)).then(() => true),
  },
  {
    name: 'keyspace clear',
    covers: ['Cache.keyspace', 'Keyspace.clear'],
    yardstick: ['getMany', 'setMany'],
    inputs: BATCHES,
    keys: 'removed',
    call: async (cache, { prefix, keys }) => (await cache.keyspace(prefix).clear()) === keys.length,
  },
]

/** A view adds no work on the disk, so only the cache gets the cold input. */
function through(viewName: string, row: Row<View>): Row<View> {
  const { cold: _, ...inputs } = row.inputs ?? VALUES_AND_COLD
  return { ...row, name: `${viewName} ${row.name}`, inputs }
}

const keyspaceRows = methodRows.map((row) => ({
  ...through('keyspace', row),
  covers: [`Keyspace.${row.name}`],
}))

const databaseRows: readonly Row<RedisDatabase>[] = [
  ...[get, set, update, scan].map((row) => ({ ...through('database', row), covers: ['Cache.database'] })),
  {
    name: 'database transaction of many keys',
    yardstick: ['getMany, up to 100', 'setMany, up to 100'],
    inputs: SHORT_BATCHES,
    call: (database, { keys, value }) =>
      database.transaction(async (tx) => {
        const found = await Promise.all(keys.map((key) => tx.get(key)))
        for (const key of keys) tx.set(key, value)
        return found.every((one) => isLike(one, value))
      }),
  },
]

const clearDatabase: Row<RedisDatabase> = {
  name: 'database clear',
  covers: ['RedisDatabase.clear'],
  yardstick: ['setMany'],
  isLight: true,
  inputs: WHOLE_STORE,
  keys: 'removed',
  call: async (database, { keys }) => (await database.clear()) === keys.length,
}

const tagsOf = (key: string): GetOrSetOptions => ({ ttl: HOUR_MS, tags: [key, 'all'] })
const STALE_WINDOW: GetOrSetOptions = { ttl: HOUR_MS, staleWhileRevalidate: HOUR_MS }

/** The entries of this store are loaded by `getOrSet`. */
const openLoaded =
  (options: (key: string) => GetOrSetOptions): OpenStore<Client> =>
  async (subject) => {
    const cache = await subject.client()
    return {
      ...storeOf(cache),
      put: (key, value) => cache.getOrSet(key, () => value, { ...options(key), ...MUST_STORE }),
    }
  }

const hit = (name: string, options: (key: string) => GetOrSetOptions): Row<Client> => ({
  name,
  yardstick: ['get'],
  call: async (cache, { key, value }) => isLike(await cache.getOrSet(key, mustNotLoad, options(key)), value),
})

const taggedRows: readonly Row<Client>[] = [
  { ...hit('getOrSet, hit with tags', tagsOf), inputs: VALUES_AND_COLD },
  loading('getOrSet, miss with tags', tagsOf),
  {
    name: 'getOrSet, miss that inherits tags',
    yardstick: ['get', 'get', 'set', 'set'],
    keys: 'created',
    call: async (cache, { key, value }) => {
      const inner = (): Promise<Products> =>
        cache.getOrSet(`inner-${value.length}`, () => value, tagsOf('inner'))
      return isLike(await cache.getOrSet(key, inner, { ttl: HOUR_MS }), value)
    },
  },
  {
    name: 'moment, and set with tags',
    covers: ['Tagging.moment'],
    yardstick: ['get', 'set'],
    keys: 'created',
    call: async (cache, { key, value }) =>
      (await cache.set(key, value, { tags: [key, 'all'], since: await cache.moment() })).applied,
  },
]

/** Each key has one tag, which is the key itself. An own scope keeps `invalidateAll` away from the entries of other rows. */
const openInvalidated: OpenStore<View> = async (subject, prefix) => {
  const view = (await subject.client()).keyspace<Products>('tagged:', { tagScope: `scope-${prefix}` })
  return {
    ...storeOf(view),
    put: (key, value) => view.getOrSet(key, () => value, { tags: [key], ...MUST_STORE }),
  }
}

const invalidationRows: readonly Row<View>[] = [
  {
    name: 'invalidate',
    covers: ['Tagging.invalidate'],
    yardstick: ['setMany'],
    inputs: BATCHES,
    keys: 'removed',
    call: (view, { keys }) => view.invalidate(keys).then(() => true),
  },
  {
    name: 'invalidateAll',
    covers: ['Tagging.invalidateAll'],
    yardstick: ['getMany', 'setMany'],
    inputs: WHOLE_STORE,
    keys: 'removed',
    call: (view) => view.invalidateAll().then(() => true),
  },
]

/** A first read puts each entry into the near cache. */
const nearRow = (name: string): Row<View> => ({
  ...through(name, get),
  prepare: ({ api }, batches) => Promise.all(batches.map(({ key }) => api.get(key))),
})

const openNear =
  (frozen: boolean): OpenStore<View> =>
  async (subject) => {
    const cache = await subject.client({ nearCacheBytes: NEAR_CACHE_BYTES })
    return storeOf(cache.keyspace<Products>('near:', { consistency: 'lease', frozen }))
  }

const openKeyspace: OpenStore<View> = async (subject) =>
  storeOf((await subject.client()).keyspace<Products>('keyspace:'))

const openDatabase = (number: number) => async (subject: Subject) =>
  storeOf((await subject.client()).database(number))

export const clientJobs: readonly Job[] = [
  ...jobsOf('cache', openClient, cacheRows),
  ...jobsOf(
    'stale',
    openLoaded(() => STALE_WINDOW),
    [hit('getOrSet, hit with a stale time', () => STALE_WINDOW)],
  ),
  ...jobsOf('tagged', openLoaded(tagsOf), taggedRows),
  ...jobsOf('invalidated', openInvalidated, invalidationRows),
  ...jobsOf('copied', openNear(false), [nearRow('near cache')]),
  ...jobsOf('frozen', openNear(true), [nearRow('frozen near cache')]),
  ...jobsOf('keyspace', openKeyspace, keyspaceRows),
  ...jobsOf('database', openDatabase(1), databaseRows),
  ...jobsOf('cleared', openDatabase(2), [clearDatabase]),
]
