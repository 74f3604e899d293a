// Commands of each family at the `--redis` port. Redis gets the same commands.
import assert from 'node:assert/strict'
import type { Redis } from 'ioredis'
import { HOUR_MS } from './client-jobs.ts'
import { BATCHES, BATCHES_AND_COLD, type Products, UNSIZED, VALUES_AND_COLD, WHOLE_STORE } from './inputs.ts'
import { type Job, jobsOf, type OpenStore, type Row } from './job.ts'
import { jsonStoreOf } from './redis-counterparts.ts'

type Words = readonly (string | number)[]

/** A string has the bytes of the input's value, and so have the elements of a collection together: 5, 1,000 or 40 of them. */
interface Content {
  readonly elements: readonly string[]
  readonly text: string
  /** One of the elements. */
  readonly element: string
}

interface CommandRow extends Pick<Row<unknown>, 'yardstick' | 'isLight' | 'inputs' | 'keys'> {
  /** The command, which is also the name of the job. */
  readonly name: string
  readonly words: (key: string, content: Content) => Words
  readonly isDone: (reply: unknown, content: Content) => boolean
}

const ELEMENTS_PER_PRODUCT = 5
const ELEMENT_BYTES = 26
/** The client's jobs use the databases below this one. */
const FIRST_FREE_DATABASE = 3
const contents = new Map<Products, Content>()

function contentOf(value: Products): Content {
  const known = contents.get(value)
  if (known !== undefined) return known
  const length = value.length * ELEMENTS_PER_PRODUCT
  const elements = Array.from({ length }, (_, at) => `${at}`.padStart(ELEMENT_BYTES, 'e'))
  const content = { elements, text: elements.join(''), element: elements[length >> 1] ?? '' }
  contents.set(value, content)
  return content
}

const lengthOf = (reply: unknown): number | undefined => (reply as unknown[] | null)?.length
const isOk = (reply: unknown): boolean => reply === 'OK'
const isOne = (reply: unknown): boolean => reply === 1
const isCount = (reply: unknown): boolean => typeof reply === 'number'
const isPositive = (reply: unknown): boolean => typeof reply === 'number' && reply > 0
const isFound = (reply: unknown): boolean => reply !== null
const isText = (reply: unknown, { text }: Content): boolean => lengthOf(reply) === text.length
const hasAll = (reply: unknown, { elements }: Content): boolean => lengthOf(reply) === elements.length

/** Reads that return the whole content, and writes that send it. */
const wholeRead = { yardstick: ['GET'], inputs: VALUES_AND_COLD } as const
const wholeWrite = { yardstick: ['SET'] } as const
/** Commands on one element. */
const read = { yardstick: ['GET'], isLight: true } as const
const write = { yardstick: ['SET'], isLight: true } as const

/** Counts the writes, so that each of them changes its key. A write without a change would need no commit. */
let writes = 0
const changed = (): number => (writes += 1)

const SCRIPT = `redis.call('SET', KEYS[1], ARGV[1]) return redis.call('STRLEN', KEYS[1])`

const stringRows: readonly CommandRow[] = [
  { name: 'GET', ...wholeRead, words: (key) => [key], isDone: isText },
  { name: 'SET', ...wholeWrite, words: (key, { text }) => [key, text], isDone: isOk },
  { name: 'GETRANGE', ...read, words: (key) => [key, 10, 19], isDone: (reply) => lengthOf(reply) === 10 },
  { name: 'INCR', ...write, inputs: UNSIZED, keys: 'own', words: (key) => [key], isDone: isPositive },
  { name: 'EXISTS', ...read, words: (key) => [key], isDone: isOne },
  { name: 'PEXPIRE', ...write, words: (key) => [key, HOUR_MS], isDone: isOne },
  { name: 'DEL', ...write, keys: 'removed', words: (key) => [key], isDone: isOne },
  { name: 'COPY', ...wholeWrite, words: (key) => [key, `copy:${key}`, 'REPLACE'], isDone: isOne },
  { name: 'BITCOUNT', ...read, words: (key) => [key], isDone: isPositive },
  { name: 'BITFIELD', ...write, words: (key) => [key, 'SET', 'u6', 2, changed() % 61], isDone: isFound },
  { name: 'EVAL', ...wholeWrite, words: (key, { text }) => [SCRIPT, 1, key, text], isDone: isPositive },
  {
    name: 'PING',
    ...read,
    inputs: UNSIZED,
    keys: 'own',
    words: () => [],
    isDone: (reply) => reply === 'PONG',
  },
]

const hashRows: readonly CommandRow[] = [
  { name: 'HGET', ...read, words: (key, { element }) => [key, element], isDone: isFound },
  {
    name: 'HGETALL',
    ...wholeRead,
    words: (key) => [key],
    isDone: (reply, { elements }) => lengthOf(reply) === 2 * elements.length,
  },
  { name: 'HSET', ...write, words: (key, { element }) => [key, element, changed()], isDone: isCount },
]

const setRows: readonly CommandRow[] = [
  { name: 'SISMEMBER', ...read, words: (key, { element }) => [key, element], isDone: isOne },
  { name: 'SMEMBERS', ...wholeRead, words: (key) => [key], isDone: hasAll },
  { name: 'SINTER', ...wholeRead, words: (key) => [key, key], isDone: hasAll },
]

const sortedSetRows: readonly CommandRow[] = [
  { name: 'ZRANK', ...read, words: (key, { element }) => [key, element], isDone: isCount },
  { name: 'ZRANGE', ...wholeRead, words: (key) => [key, 0, -1], isDone: hasAll },
  { name: 'ZADD', ...write, words: (key, { element }) => [key, 'CH', -changed(), element], isDone: isOne },
]

const listRows: readonly CommandRow[] = [
  { name: 'LRANGE', ...wholeRead, words: (key) => [key, 0, -1], isDone: hasAll },
  { name: 'SORT', ...wholeRead, words: (key) => [key, 'ALPHA'], isDone: hasAll },
  { name: 'LMOVE', ...write, words: (key) => [key, key, 'LEFT', 'RIGHT'], isDone: isFound },
  { name: 'BLMOVE', ...write, words: (key) => [key, key, 'LEFT', 'RIGHT', 1], isDone: isFound },
]

const streamRows: readonly CommandRow[] = [
  { name: 'XRANGE', ...wholeRead, words: (key) => [key, '-', '+'], isDone: hasAll },
  {
    name: 'XADD',
    ...write,
    words: (key, { elements, element }) => [key, 'MAXLEN', elements.length, '*', 'f', element],
    isDone: isFound,
  },
]

const hyperLogLogRows: readonly CommandRow[] = [
  { name: 'PFADD', ...write, words: (key) => [key, changed()], isDone: isCount },
  { name: 'PFCOUNT', ...read, words: (key) => [key], isDone: isPositive },
]

const connectionOf = (all: readonly Redis[], caller: number): Redis =>
  all[caller] ?? assert.fail(`caller ${caller} has no connection`)

const rowOf = ({ words, isDone, ...row }: CommandRow): Row<Redis[]> => ({
  ...row,
  covers: [row.name.toLowerCase()],
  call: async (all, { key, value }, caller) => {
    const content = contentOf(value)
    return isDone(await connectionOf(all, caller).call(row.name, [...words(key, content)]), content)
  },
})

const FILL_STREAM = `for at = 1, #ARGV do redis.call('XADD', KEYS[1], '*', 'f', ARGV[at]) end`

/** `fill` returns the command that creates a key. */
function jobsOfType(
  type: string,
  fill: (key: string, content: Content) => [command: string, ...Words],
  rows: readonly Row<Redis[]>[],
): Job[] {
  const open: OpenStore<Redis[]> = async (subject) => {
    const redis = await subject.redis()
    return {
      api: await subject.connections(),
      has: async (key) => (await redis.exists(key)) === 1,
      put: (key, value) => {
        const [command, ...words] = fill(key, contentOf(value))
        return redis.call(command, words)
      },
      remove: (key) => redis.del(key),
    }
  }
  return jobsOf(type, open, rows).map((job) => ({ ...job, onRedis: job.start }))
}

const multi: Row<Redis[]> = {
  name: 'MULTI with SET and STRLEN',
  covers: ['multi', 'exec'],
  yardstick: ['SET'],
  call: async (all, { key, value }, caller) => {
    const { text } = contentOf(value)
    const replies = await connectionOf(all, caller).multi().set(key, text).strlen(key).exec()
    return replies?.[1]?.[1] === text.length
  },
}

const publish: Row<Redis[]> = {
  ...rowOf({
    name: 'PUBLISH',
    yardstick: ['GET'],
    keys: 'own',
    words: (_, { text }) => ['channel', text],
    isDone: isOne,
  }),
  prepare: async (_store, _batches, subject) => (await subject.redis('subscriber')).subscribe('channel'),
}

/** Their cost is in the number of keys, so they get the keys and the single caller of `getMany` and `setMany`. */
const manyStrings: readonly Row<Redis[]>[] = [
  {
    name: 'MGET',
    covers: ['mget'],
    yardstick: ['getMany'],
    inputs: BATCHES_AND_COLD,
    call: async (all, { keys }, caller) =>
      (await connectionOf(all, caller).mget([...keys])).filter(isFound).length === keys.length,
  },
  {
    name: 'MSET',
    covers: ['mset'],
    yardstick: ['setMany'],
    inputs: BATCHES,
    call: async (all, { keys, value }, caller) =>
      isOk(await connectionOf(all, caller).mset(keys.flatMap((key) => [key, contentOf(value).text]))),
  },
]

const addAndRemove: Row<Redis[]> = {
  name: 'SADD and SREM',
  covers: ['sadd', 'srem'],
  yardstick: ['SET', 'SET'],
  isLight: true,
  call: async (all, { key }, caller) => {
    const redis = connectionOf(all, caller)
    return (await redis.sadd(key, caller)) === 1 && (await redis.srem(key, caller)) === 1
  },
}

/** A scan lists a whole database, so each input gets a database of its own. */
function scanJobs(): Job[] {
  const databases = new Map<string, number>()
  const open: OpenStore<Redis> = async (subject, prefix) => {
    const redis = await subject.redis(prefix)
    if (!databases.has(prefix)) databases.set(prefix, FIRST_FREE_DATABASE + databases.size)
    await redis.select(databases.get(prefix) ?? 0)
    return jsonStoreOf(redis)
  }
  const scan: Row<Redis> = {
    name: 'SCAN',
    covers: ['scan'],
    yardstick: ['getMany'],
    inputs: WHOLE_STORE,
    call: async (redis, { keys }) =>
      new Set((await redis.scanStream({ count: keys.length }).toArray()).flat()).size === keys.length,
  }
  return jobsOf('scanned', open, [scan]).map((job) => ({ ...job, onRedis: job.start }))
}

export const redisJobs: readonly Job[] = [
  ...jobsOfType('string', (key, { text }) => ['SET', key, text], [
    ...stringRows.map(rowOf),
    ...manyStrings,
    multi,
    publish,
  ]),
  ...jobsOfType(
    'hash',
    (key, { elements }) => ['HSET', key, ...elements.flatMap((element) => [element, 1])],
    hashRows.map(rowOf),
  ),
  ...jobsOfType('set', (key, { elements }) => ['SADD', key, ...elements], [
    ...setRows.map(rowOf),
    addAndRemove,
  ]),
  ...jobsOfType(
    'zset',
    (key, { elements }) => ['ZADD', key, ...elements.flatMap((element, at) => [at, element])],
    sortedSetRows.map(rowOf),
  ),
  ...jobsOfType('list', (key, { elements }) => ['RPUSH', key, ...elements], listRows.map(rowOf)),
  ...jobsOfType(
    'stream',
    (key, { elements }) => ['EVAL', FILL_STREAM, 1, key, ...elements],
    streamRows.map(rowOf),
  ),
  ...jobsOfType('hll', (key, { elements }) => ['PFADD', key, ...elements], hyperLogLogRows.map(rowOf)),
  ...scanJobs(),
]
