// How an application does the client's most common jobs with Redis: through ioredis, with values as JSON.
import type { Redis } from 'ioredis'
import { HOUR_MS } from './client-jobs.ts'
import { nameOf } from './coordination-jobs.ts'
import { isLike, type Job, jobsOf, type Row, type Store } from './job.ts'

const COUNT = `local count = redis.call('INCR', KEYS[1])
  if count == 1 then redis.call('PEXPIRE', KEYS[1], ARGV[1]) end
  return count`
const RELEASE = `if redis.call('GET', KEYS[1]) == ARGV[1] then return redis.call('DEL', KEYS[1]) end`

const parse = (text: string | null): unknown => JSON.parse(text ?? 'null')

export const jsonStoreOf = (redis: Redis): Store<Redis> => ({
  api: redis,
  has: async (key) => (await redis.exists(key)) === 1,
  put: (key, value) => redis.set(key, JSON.stringify(value)),
  remove: (key) => redis.del(key),
})

/** The rows by the name of the client's job, whose inputs they get. */
const counterparts: Readonly<Record<string, Pick<Row<Redis>, 'keys' | 'call'>>> = {
  get: { call: async (redis, { key, value }) => isLike(parse(await redis.get(key)), value) },
  set: { call: async (redis, { key, value }) => (await redis.set(key, JSON.stringify(value))) === 'OK' },
  getMany: {
    call: async (redis, { keys, value }) =>
      (await redis.mget(...keys)).every((text) => isLike(parse(text), value)),
  },
  setMany: {
    call: async (redis, { keys, value }) =>
      (await redis.mset(keys.flatMap((key) => [key, JSON.stringify(value)]))) === 'OK',
  },
  has: { call: async (redis, { key }) => (await redis.exists(key)) === 1 },
  touch: { call: async (redis, { key }) => (await redis.pexpire(key, HOUR_MS)) === 1 },
  del: { keys: 'removed', call: async (redis, { key }) => (await redis.del(key)) === 1 },
  update: {
    call: async (redis, { key }) =>
      (await redis.set(key, JSON.stringify(parse(await redis.get(key))))) === 'OK',
  },
  'getOrSet, miss': {
    keys: 'created',
    call: async (redis, { key, value }) =>
      (await redis.get(key)) === null &&
      (await redis.set(key, JSON.stringify(value), 'PX', HOUR_MS)) === 'OK',
  },
  incr: { keys: 'own', call: async (redis, batch) => (await redis.incr(nameOf(batch))) > 0 },
  limit: {
    keys: 'own',
    call: async (redis, batch) => Number(await redis.eval(COUNT, 1, nameOf(batch), HOUR_MS)) > 0,
  },
  'lock and release': {
    keys: 'own',
    call: async (redis, batch, caller) =>
      (await redis.set(nameOf(batch), caller, 'PX', HOUR_MS, 'NX')) === 'OK' &&
      (await redis.eval(RELEASE, 1, nameOf(batch), caller)) === 1,
  },
}

export function withRedisCounterpart(job: Job): Job {
  const counterpart = counterparts[job.name]
  if (counterpart === undefined) return job
  const row = { name: job.name, yardstick: job.yardstick, ...counterpart }
  const [onRedis] = jobsOf('json', async (subject) => jsonStoreOf(await subject.redis()), [row])
  return { ...job, onRedis: onRedis?.start }
}
