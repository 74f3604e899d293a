// What the recipes of docs/guide/recipes.md keep, in the order of that page. The rows run the page's own functions.
import { once } from 'node:events'
import type { App } from '../app.ts'
import { recipeFunction } from '../manual.ts'
import type { Row } from '../row.ts'
import { isFree, LOCK_TTL_MS } from './locks.ts'

/** Returns a function of the recipe, for an app and the recipe's other variables. */
type Use = (name: string, app: App, variables?: Record<string, unknown>) => ReturnType<typeof recipeFunction>

function recipe(title: string, define: (use: Use) => Omit<Row, 'name'>): Row {
  const use: Use = (name, { cache }, variables) => recipeFunction(title, name, { cache, ...variables })
  return { name: `recipe "${title}"`, ...define(use) }
}

/** Keeps an entry of a minute from expiring on a busy machine. */
const prolong = ({ cache }: App, key: string): Promise<boolean> => cache.touch(key, 3_600_000)

/** Resolves with the first value that a recipe's endless loop passes to its callback. */
const firstOf = (follow: ReturnType<Use>): Promise<unknown> =>
  new Promise((resolve, reject) => void follow(resolve).catch(reject))

const cacheAside = recipe('Cache-aside in Express', (use) => ({
  prefix: 'profile:',
  write: async (writer) => {
    const database = new Map([
      ['7', 'cached'],
      ['8', 'cached'],
    ])
    // On a busy machine the loader can lose its lease, and then its value is not stored.
    do for (const id of database.keys()) await use('readProfile', writer, { database })(id)
    while ((await writer.cache.get('profile:7')) === undefined)
    await prolong(writer, 'profile:7')
    await use('writeProfile', writer, { database })('8', 'written')
    // Only this change bypasses the cache, to show where a profile comes from.
    database.set('7', 'loaded')
    return (app) => Promise.all(['7', '8'].map((id) => use('readProfile', app, { database })(id)))
  },
  outcomes: { kept: ['cached', 'written'], lost: ['loaded', 'written'] },
}))

const rateLimit = recipe('Rate limit', (use) => ({
  prefix: 'rate:',
  write: async (writer) => {
    // These calls count for an hour, so that they outlast a busy machine.
    await writer.cache.limit('rate:ada', { max: 100, window: '1h', cost: 99 })
    const visit = (app: App): Promise<unknown> =>
      new Promise((resolve) => {
        const response = { writeHead: (status: number) => ({ end: () => resolve(status) }) }
        void use('rateLimit', app)({ ip: 'ada' }, response, (error: unknown) => resolve(error ?? 200))
      })
    return async (app) => [await visit(app), await visit(app)]
  },
  outcomes: { kept: [200, 429], lost: [200, 200] },
}))

// This recipe is one call, and declares no function.
const leader = recipe('One cron job in a cluster', () => ({
  prefix: 'cron',
  write: async (writer) => {
    const term = await new Promise<AbortSignal>((resolve, reject) => {
      const work = ({ signal }: { signal: AbortSignal }): Promise<unknown> => {
        resolve(signal)
        return once(signal, 'abort')
      }
      writer.cache.lead('cron', work, { ttl: LOCK_TTL_MS }).catch(reject)
    })
    return async ({ cache }) => {
      if (await isFree(cache, 'cron')) return 'another process leads'
      const hasLeader = cache.topology().clusterId === writer.cache.topology().clusterId && !term.aborted
      return hasLeader ? 'the same process leads' : 'nobody leads'
    }
  },
  outcomes: { kept: 'the same process leads', lost: 'another process leads', orphaned: 'nobody leads' },
}))

const runOnce = recipe('A cron job that runs once', (use) => ({
  prefix: 'invoices:',
  write: async (writer) => {
    const run = (app: App): Promise<unknown> => use('runOnce', app)('invoices:2027-01-31', () => {})
    const first = await run(writer)
    return async (app) => [first, await run(app)]
  },
  outcomes: { kept: [true, false], lost: [true, true] },
}))

// The token is in the user's database, so there is no entry to lose. The cluster must only go on with higher tokens.
const fenced = recipe('A job whose writes check its token', (use) => ({
  prefix: 'totals',
  write: async (writer) => {
    const row = { token: 0, total: 0 }
    const runJob = (app: App): Promise<unknown> =>
      app.cache.lock('totals', { ttl: LOCK_TTL_MS }, ({ token }) => use('save', app, { row })(token, 1))
    // A cluster in use has issued more versions than it has entries.
    await Promise.all(Array.from({ length: 1_000 }, () => writer.cache.incr('totals')))
    await writer.cache.del('totals')
    const first = await runJob(writer)
    return async (app) => [first, await runJob(app)]
  },
  outcomes: { kept: [true, true], lost: [true, true], refused: [true, false] },
}))

const idempotent = recipe('Idempotent requests', (use) => ({
  prefix: '{ada}',
  write: async (writer) => {
    await writer.cache.set('{ada}credits', 10, { evict: false })
    await use('spend', writer)('ada', 'request-1', 3)
    return async (app) => {
      const repeated = await use('spend', app)('ada', 'request-1', 3).catch(String)
      return [repeated, await app.cache.get('{ada}credits')]
    }
  },
  outcomes: { kept: [{ paid: true, left: 7 }, 7], lost: ['Error: no account ada', undefined] },
}))

const configuration = recipe('Configuration', (use) => ({
  prefix: 'settings',
  write: async (writer) => {
    await use('saveSettings', writer)({ banner: 'Sale' }, undefined)
    return async (app) => {
      const edited = await app.cache.getEntry('settings')
      const save = (): Promise<unknown> => use('saveSettings', app)({ banner: 'Late' }, edited)
      return [edited?.value, await save(), await save()]
    }
  },
  outcomes: { kept: [{ banner: 'Sale' }, true, false], lost: [undefined, true, false] },
}))

const reloading = recipe('Configuration that reloads', (use) => ({
  prefix: 'app:',
  write: async (writer) => {
    await writer.cache.set('app:settings', { poolSize: 8 }, { evict: false })
    const first = await firstOf(use('followSettings', writer))
    return async (app) => [first, await firstOf(use('followSettings', app))]
  },
  outcomes: { kept: [{ poolSize: 8 }, { poolSize: 8 }], lost: [{ poolSize: 8 }, {}] },
}))

const flags = recipe('Feature flags', (use) => ({
  prefix: 'flag:',
  write: async (writer) => {
    await writer.cache.set('flag:checkout', true, { evict: false })
    return (app) => firstOf(use('followFlags', app, { flags: new Map() }))
  },
  outcomes: { kept: new Map([['checkout', true]]), lost: new Map() },
}))

export const recipes: readonly Row[] = [
  cacheAside,
  rateLimit,
  leader,
  runOnce,
  fenced,
  idempotent,
  configuration,
  reloading,
  flags,
]
