// The calls of the client that count, lock and watch, and those that ask about the cluster.
import assert from 'node:assert/strict'
import { EventEmitter, once } from 'node:events'
import type { Client, Keyspace } from '@quorate/client'
import { HOUR_MS, openClient, storeOf } from './client-jobs.ts'
import { BATCHES_AND_COLD, ONE_CALLER, UNSIZED, VALUES } from './inputs.ts'
import { type Batch, type Job, jobsOf, type Row } from './job.ts'
import { CALL_TIMEOUT_MS, type Subject } from './subject.ts'

const WATCHERS = 100

type Watching = Pick<Keyspace<unknown>, 'watch' | 'set'>

/** These calls have no value, so their large input is a key of about 450 bytes. */
export const nameOf = ({ key, value }: Batch): string => key + '--'.repeat(value.length)

async function lockAndRelease(cache: Client, name: string): Promise<boolean> {
  const lock = await cache.lock(name, { timeout: CALL_TIMEOUT_MS })
  await lock.release()
  return lock.token > 0
}

const namedRows: readonly Omit<Row<Client>, 'keys' | 'isLight'>[] = [
  {
    name: 'incr',
    covers: ['Counting.incr'],
    yardstick: ['set'],
    call: async (cache, batch) => (await cache.incr(nameOf(batch))) > 0,
  },
  {
    name: 'limit',
    covers: ['Counting.limit'],
    yardstick: ['set'],
    call: async (cache, batch) => (await cache.limit(nameOf(batch), { max: 1e6, window: HOUR_MS })).allowed,
  },
  {
    name: 'lock and release',
    covers: ['Locking.lock', 'Lock.release'],
    yardstick: ['set', 'set'],
    call: (cache, batch) => lockAndRelease(cache, nameOf(batch)),
  },
  {
    name: 'lock and release, all callers on one lock',
    yardstick: ['set'],
    inputs: UNSIZED,
    call: (cache) => lockAndRelease(cache, 'contended'),
  },
  {
    name: 'lead',
    covers: ['Locking.lead'],
    yardstick: ['set', 'set'],
    call: async (cache, batch) => {
      const stop = new AbortController()
      await cache.lead(nameOf(batch), () => stop.abort(), { signal: stop.signal })
      return stop.signal.aborted
    },
  },
]

const clusterRows: readonly Omit<Row<Client>, 'keys' | 'inputs' | 'yardstick'>[] = [
  {
    name: 'health',
    covers: ['Cache.health'],
    call: async (cache) => (await cache.health()).shards.length > 0,
  },
  { name: 'status', covers: ['Cache.status'], call: async (cache) => (await cache.status()).length > 0 },
  {
    name: 'admin view',
    covers: ['Admin.view'],
    call: async ({ admin }) => (await admin.view()).nodes.length > 0,
  },
  {
    name: 'admin plan',
    covers: ['Admin.plan'],
    call: async ({ admin }) => (await admin.plan()).nodes.length > 0,
  },
]

const otherRows: readonly Row<Client>[] = [
  {
    name: 'set and settled',
    covers: ['Client.settled'],
    yardstick: ['set'],
    keys: 'created',
    call: async (cache, { key, value }) => {
      const [{ applied }] = await Promise.all([cache.set(key, value), cache.settled()])
      return applied
    },
  },
  {
    name: 'watch, current entries',
    covers: ['Watch.return'],
    yardstick: ['getMany'],
    inputs: BATCHES_AND_COLD,
    call: async (cache, { prefix, keys }) => {
      let entries = 0
      for await (const { type } of cache.watch({ prefix }, { current: true })) {
        if (type !== 'set') break
        entries += 1
      }
      return entries === keys.length
    },
  },
]

const connecting: Row<Subject> = {
  name: 'connect, get and close',
  covers: ['Cache.close'],
  // The client asks for the shard map, and then for the key. Like this job, `getMany` has one caller.
  yardstick: ['getMany', 'getMany'],
  inputs: ONE_CALLER,
  call: async (subject, { key }) => {
    const cache = await subject.connect()
    try {
      return (await cache.get(key)) !== undefined
    } finally {
      await cache.close()
    }
  },
}

/** A call writes a key, and ends when the watch has emitted the change. The watch ends with its turn, so that it slows no other job. */
const watching = (name: string, covered: string, viewOf: (cache: Client) => Watching): Job => ({
  name,
  covers: [covered],
  yardstick: ['set'],
  isLight: false,
  inputs: VALUES,
  start: async (subject, { value }) => {
    const view = viewOf(await subject.client())
    const changes = new EventEmitter().setMaxListeners(0)
    const watch = view.watch({ prefix: 'watched:' })
    await watch.ready
    const forward = async (): Promise<void> => {
      for await (const event of watch)
        changes.emit(event.type === 'set' ? event.key : assert.fail(event.type))
    }
    const forwarded = forward().catch((error: unknown) => changes.emit('error', error))
    return {
      callsMax: Infinity,
      call: async (caller) => {
        const key = `watched:${caller}`
        const [, { applied }] = await Promise.all([once(changes, key), view.set(key, value)])
        return applied
      },
      end: async () => {
        await watch.return()
        await forwarded
      },
    }
  },
})

/** A call writes a key, and ends when every watcher has the change. Each watcher is a client with connections of its own. */
const fanOut: Job = {
  name: `set and its event at ${WATCHERS} watchers`,
  covers: [],
  yardstick: ['set'],
  isLight: false,
  inputs: ONE_CALLER,
  start: async (subject, { value }) => {
    const writer = await subject.client()
    const watchers = await Promise.all(Array.from({ length: WATCHERS }, () => subject.connect()))
    const watches = watchers.map((watcher) => watcher.watch({ prefix: 'announced:' }))
    await Promise.all(watches.map(({ ready }) => ready))
    return {
      callsMax: Infinity,
      call: async () => {
        await writer.set('announced:news', value)
        const events = await Promise.all(watches.map((watch) => watch.next()))
        return events.every((event) => event.value?.type === 'set')
      },
      end: async () => void (await Promise.all(watchers.map((watcher) => watcher.close()))),
    }
  },
}

export const coordinationJobs: readonly Job[] = [
  ...jobsOf('cache', openClient, [
    ...namedRows.map((row): Row<Client> => ({ ...row, keys: 'own', isLight: true })),
    ...otherRows,
    ...clusterRows.map((row): Row<Client> => ({ ...row, keys: 'own', inputs: UNSIZED, yardstick: ['get'] })),
  ]),
  watching('set and its watch event', 'Cache.watch', (cache) => cache),
  watching('keyspace set and its watch event', 'Keyspace.watch', (cache) => cache.keyspace('keyspace:')),
  fanOut,
  ...jobsOf('connected', async (subject) => ({ ...storeOf(await subject.client()), api: subject }), [
    connecting,
  ]),
]
