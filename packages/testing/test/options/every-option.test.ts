// Crosses every call with every option name of every call (docs/guide/client.md, "Wrong options"). A call refuses each name, unless this file
// says that it obeys the name, or why it cannot break it.
import type { Client, Transaction } from '@quorate/client'
import { expect, onTestFinished, test } from 'vitest'
import { CALL_OPTION_NAMES, type CallOption } from '../../../client/src/api/known-names.ts'
import { createTestCache } from '../../src/index.ts'

type View = ReturnType<Client['database']>
type Call = (view: View, options: never, client: Client) => unknown

const ignore = (): void => undefined

/** A valid value of each option, and none is its default. */
const values: Record<CallOption, unknown> = {
  ttl: 5_000,
  tags: ['t'],
  timeout: 4_000,
  signal: new AbortController().signal,
  observer: ignore,
  allowLarge: true,
  allowStale: true,
  attempts: 3,
  awayAfter: 1_000,
  basis: 'basis',
  bytes: 'buffer',
  classes: {},
  codec: 'json',
  consistency: 'lease',
  cost: 2,
  current: true,
  cursor: 'cursor',
  evict: false,
  force: true,
  frozen: true,
  holder: 'me',
  ifAbsent: true,
  ifPresent: true,
  ifVersion: 1,
  keepLoading: 1_000,
  key: 'k',
  lease: 1_000,
  limit: 1,
  lost: true,
  max: 9,
  maxAge: 1_000,
  near: false,
  onProgress: ignore,
  onUnreadable: ignore,
  op: 'set',
  prefix: 'p',
  renewals: true,
  retryInvalidations: false,
  since: 'moment',
  slots: [0, 1],
  stale: true,
  staleIfError: 1_000,
  staleWhileRevalidate: 1_000,
  tagScope: 'other:',
  value: 1,
  whenAway: 'fail',
  window: 1_000,
}

const OPERATION = 'timeout signal observer'
const CONDITIONS = 'ifVersion ifAbsent ifPresent'
const STORING = 'ttl evict tags since allowStale'
const READING = 'consistency maxAge'
/** A call without a loader has nothing to which these apply. */
const LOADING = 'allowLarge awayAfter keepLoading lease staleIfError staleWhileRevalidate whenAway'
/** The call has these as its arguments. */
const RECORD = 'key value op'
const OF_WRITES = `${STORING} ${CONDITIONS} ${LOADING}`
const OF_ENTRIES = `ttl evict allowStale ${LOADING} ${READING}`

const merged = (fields: object, options: never): never => ({ ...(options as object), ...fields }) as never
const change =
  (fields: object): Call =>
  (view, options) =>
    view.transact([merged({ key: 'k', ...fields }, options)])
const inTransaction =
  (call: (tx: Transaction, options: never) => unknown): Call =>
  (view, options) =>
    view.transaction((tx) => call(tx, options))
const once: Call = (view, options) => {
  const stop = new AbortController()
  return view.lead('job', () => stop.abort(), merged({ signal: stop.signal }, options))
}

/** Each call, the options that it obeys, and those that it fulfils without looking at them. A linearizable call fulfils `READING`. */
const calls: Record<string, [call: Call, obeys: string, fulfils: string]> = {
  get: [(view, o) => view.get('k', o), `${OPERATION} ${READING} tags`, `${OF_WRITES} ${RECORD}`],
  getEntry: [
    (view, o) => view.getEntry('k', o),
    `${OPERATION} ${READING} tags allowStale`,
    `${OF_WRITES} ${RECORD}`,
  ],
  has: [(view, o) => view.has('k', o), `${OPERATION} ${READING} tags`, `${OF_WRITES} ${RECORD}`],
  getMany: [
    (view, o) => view.getMany(['k'], o),
    `${OPERATION} ${READING} tags onUnreadable`,
    `${OF_WRITES} ${RECORD}`,
  ],
  scan: [
    (view, o) => view.scan('k', o).next(),
    `${OPERATION} limit slots onUnreadable`,
    `${OF_ENTRIES} ${CONDITIONS}`,
  ],
  watch: [
    (view, o) => view.watch({ key: 'k' }, o).return(),
    'signal current cursor renewals onUnreadable',
    `${OF_ENTRIES} ${CONDITIONS} observer`,
  ],
  'the target of watch': [(view, o) => view.watch(merged({ key: 'k' }, o)).return(), 'key prefix', ''],
  set: [
    (view, o) => view.set('k', 1, o),
    `${OPERATION} ${STORING} ${CONDITIONS}`,
    `consistency ${LOADING} ${RECORD}`,
  ],
  setMany: [
    (view, o) => view.setMany([['k', 1]], o),
    `${OPERATION} ${STORING} ${CONDITIONS}`,
    `consistency ${LOADING} ${RECORD}`,
  ],
  getOrSet: [
    (view, o) => view.getOrSet('k', () => 1, o),
    `${OPERATION} ${LOADING} ttl tags consistency`,
    `allowStale ${RECORD}`,
  ],
  update: [
    (view, o) => view.update('k', () => 1, o),
    `${OPERATION} ttl evict attempts`,
    `consistency allowStale ${LOADING} ${RECORD}`,
  ],
  incr: [
    (view, o) => view.incr('n', 1, o),
    `${OPERATION} ttl`,
    `consistency allowStale ${LOADING.replace('whenAway', '')} ${RECORD}`,
  ],
  limit: [
    (view, o) => view.limit('r', { max: 9, window: '1m', ...(o as object) }),
    `${OPERATION} max window cost whenAway`,
    `${READING} ${RECORD}`,
  ],
  touch: [
    (view, o) => view.touch('k', '1h', o),
    `${OPERATION} ${CONDITIONS}`,
    `${READING} allowStale ${LOADING} ${RECORD}`,
  ],
  persist: [
    (view, o) => view.persist('k', o),
    `${OPERATION} ${CONDITIONS}`,
    `${READING} allowStale ${LOADING} ${RECORD}`,
  ],
  del: [(view, o) => view.del('k', o), `${OPERATION} ${CONDITIONS}`, `${READING} ${OF_WRITES} ${RECORD}`],
  delMany: [(view, o) => view.delMany(['k'], o), OPERATION, `${READING} ${STORING} ${LOADING} ${RECORD}`],
  clear: [(view, o) => view.keyspace('p:').clear(o), 'timeout signal', `observer ${OF_ENTRIES}`],
  invalidate: [(view, o) => view.invalidate('t', o), `${OPERATION} stale`, OF_ENTRIES],
  invalidateAll: [(view, o) => view.invalidateAll(o), OPERATION, OF_ENTRIES],
  moment: [(view, o) => view.moment(o), 'timeout signal', `observer ${READING} ${OF_WRITES}`],
  lock: [(view, o) => view.lock('job', o, ignore), 'timeout signal ttl holder', 'observer consistency evict'],
  lead: [once, 'ttl holder', 'signal observer consistency evict'],
  transact: [(view, o) => view.transact([{ op: 'del', key: 'k' }], o), OPERATION, READING],
  'the change set': [change({ op: 'set', value: 1 }), `${CONDITIONS} ttl evict`, `${RECORD} consistency`],
  'the change replace': [change({ op: 'replace', value: 1 }), CONDITIONS, `${RECORD} ${READING}`],
  'the change touch': [change({ op: 'touch', ttl: 1_000 }), CONDITIONS, `${RECORD} ttl ${READING}`],
  'the change persist': [change({ op: 'persist' }), CONDITIONS, `${RECORD} ${READING}`],
  'the change del': [change({ op: 'del' }), CONDITIONS, `${RECORD} ${READING} ${STORING}`],
  'the change check': [change({ op: 'check' }), CONDITIONS, `${RECORD} ${READING} ${STORING}`],
  transaction: [(view, o) => view.transaction((tx) => tx.del('k'), o), OPERATION, READING],
  'tx.set': [inTransaction((tx, o) => tx.set('k', 1, o)), 'ttl evict', `${RECORD} consistency`],
  'tx.incr': [inTransaction((tx, o) => tx.incr('n', 1, o)), 'ttl', `${RECORD} consistency`],
  sortedSet: [(view, o) => view.sortedSet('z', o), 'ttl', 'consistency'],
  list: [(view, o) => view.list('l', o), 'ttl codec', 'consistency'],
  hash: [(view, o) => view.hash('h', o), 'ttl codec', 'consistency'],
  stringSet: [(view, o) => view.stringSet('s', o), 'ttl', 'consistency'],
  'list.push': [(view, o) => view.list('l').push(1, o), OPERATION, READING],
  'sortedSet.rank': [(view, o) => view.sortedSet('z').rank('a', o), OPERATION, READING],
  'sortedSet.rangeByScore': [
    (view, o) => view.sortedSet('z').rangeByScore(0, 1, o),
    `${OPERATION} limit`,
    READING,
  ],
  keyspace: [
    (view, o) => view.keyspace('p:', o),
    'ttl tags bytes classes codec consistency frozen near retryInvalidations tagScope',
    '',
  ],
  health: [(_, o, client) => client.health(o), 'timeout signal', `observer ${READING} ${OF_WRITES}`],
  status: [(_, o, client) => client.status(o), 'timeout signal', `observer ${READING} ${OF_WRITES}`],
  'admin.view': [(_, o, { admin }) => admin.view(o), 'timeout signal', 'observer'],
  'admin.plan': [(_, o, { admin }) => admin.plan({}, o), 'timeout signal', 'observer force basis'],
  'admin.apply': [
    (_, o, { admin }) => admin.apply({ paused: false }, o),
    'timeout signal basis',
    'observer force',
  ],
  'admin.removeNode': [(_, o, { admin }) => admin.removeNode('none', o), 'timeout signal lost', 'observer'],
  'admin.transferLeader': [
    (_, o, { admin }) => admin.transferLeader(99, undefined, o),
    'timeout signal',
    'observer',
  ],
  'admin.settled': [(_, o, { admin }) => admin.settled(o), 'timeout signal onProgress', 'observer'],
  connect: [
    async (_, o) => (await createTestCache(o)).close(),
    'timeout bytes classes codec consistency retryInvalidations tagScope',
    'observer',
  ],
  close: [
    async (_, o, client) =>
      (await (client as Awaited<ReturnType<typeof createTestCache>>).connect()).close(o),
    'timeout',
    'observer',
  ],
}

const VALIDATED = new Set([
  'timeout',
  'ttl',
  'evict',
  'tags',
  'attempts',
  'consistency',
  'ifVersion',
  'since',
])

const namesIn = (list: string): string[] => list.split(' ').filter((name) => name !== '')

async function open(): Promise<Client> {
  const client = await createTestCache()
  onTestFinished(() => client.close())
  return client
}

async function failureOf(call: () => unknown): Promise<{ code?: string; message?: string } | null> {
  try {
    await call()
    return null
  } catch (error) {
    return error as Error
  }
}

test('the table has every call of a database', async () => {
  const view = (await open()).database(0)
  const methods = new Set(Object.keys(view))
  for (let type = Object.getPrototypeOf(view); type !== Object.prototype; type = Object.getPrototypeOf(type))
    for (const name of Object.getOwnPropertyNames(type)) methods.add(name)
  const missing = [...methods].filter(
    (name) => typeof view[name as keyof View] === 'function' && !Object.hasOwn(calls, name),
  )
  expect(missing).toEqual(['constructor'])
})

test.each(Object.entries(calls))(
  '%s obeys, fulfils or refuses each option',
  async (method, [call, obeys, fulfils]) => {
    const client = await open()
    for (const view of [client.database(0), client as unknown as View]) {
      const run = (options: object) => failureOf(() => call(view, options as never, client))
      const accepted: string[] = []
      for (const name of CALL_OPTION_NAMES) {
        const error = await run({ [name]: values[name] })
        const isRefused = new RegExp(`(cannot obey the|has no) option "${name}"`).test(error?.message ?? '')
        if (!isRefused) accepted.push(name)
      }
      expect(new Set(accepted)).toEqual(new Set(namesIn(`${obeys} ${fulfils}`)))

      // A call that dropped one of these options would not notice its value.
      const obeyed = namesIn(obeys)
      for (const name of obeyed.filter((one) => VALIDATED.has(one)))
        expect(await run({ [name]: -1 }), name).toMatchObject({ code: 'ARGUMENT_INVALID' })
      let isObserved = false
      await run({ observer: () => (isObserved = true) })
      expect(isObserved || !obeyed.includes('observer')).toBe(true)
      // A watch ends without an error. The calls that ask every node report an abort for each node.
      const rejects = obeyed.includes('signal') && !['watch', 'health', 'status'].includes(method)
      const aborted = await run({ signal: AbortSignal.abort() })
      expect(aborted?.code === 'ABORTED').toBe(rejects)
    }
  },
)
