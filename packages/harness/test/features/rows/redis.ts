// What Redis clients write.
import type { Row } from '../row.ts'

function database(number: number): Row {
  const prefix = `redis-${number}:`
  const bytes = Buffer.from([255, 0, number])
  return {
    name: `Redis database ${number}`,
    prefix,
    write: async (writer) => {
      await writer.redis(number).set(`${prefix}bytes`, bytes, 'EX', 3_600)
      return async (app) => {
        const redis = app.redis(number)
        const keys = await redis.keys(`${prefix}*`)
        return [keys, await redis.getBuffer(`${prefix}bytes`), (await redis.ttl(`${prefix}bytes`)) > 0]
      }
    },
    outcomes: { kept: [[`${prefix}bytes`], bytes, true], lost: [[], null, false] },
  }
}

/** Redlock's locks and the marks of handled messages are both written like this. */
const mark: Row = {
  name: 'Redis SET NX EX',
  prefix: 'handled:',
  write: async (writer) => {
    const first = await writer.redis().set('handled:1', 'mine', 'EX', 3_600, 'NX')
    return async (app) => [first, await app.redis().set('handled:1', 'yours', 'EX', 3_600, 'NX')]
  },
  outcomes: { kept: ['OK', null], lost: ['OK', 'OK'] },
}

const LIMITER =
  "local count = redis.call('incr', KEYS[1]) if count == 1 then redis.call('expire', KEYS[1], 3600) end return count"

const script: Row = {
  name: 'Redis script',
  prefix: 'visits:',
  write: async (writer) => {
    await writer.redis().eval(LIMITER, 1, 'visits:1')
    return async (app) => {
      const connection = app.redis()
      return [await connection.eval(LIMITER, 1, 'visits:1'), (await connection.ttl('visits:1')) > 0]
    }
  },
  outcomes: { kept: [2, true], lost: [1, true] },
}

/** The value comes from Redis, where it counted `a`. A SET with NX would make a lock of any other short value. */
const hyperLogLog: Row = {
  name: 'Redis database 0, HyperLogLog',
  prefix: 'visitors:',
  write: async (writer) => {
    const value = Buffer.from('48594c4c01000000010000000000000071a6844e57', 'hex')
    await writer.redis().set('visitors:1', value, 'EX', 3_600, 'NX')
    return async (app) => {
      const connection = app.redis()
      return [
        await connection.pfadd('visitors:1', 'a'),
        await connection.pfadd('visitors:1', 'b'),
        await connection.pfcount('visitors:1'),
      ]
    }
  },
  outcomes: { kept: [0, 1, 2], lost: [1, 1, 2] },
}

/** The set fits into its head. The other four types have pages. */
function collections(number: number): Row {
  const prefix = `collections-${number}:`
  const members = Array.from({ length: 100 }, (_, at) => `${at}`.padStart(60, '.'))
  const [list, hash, zset, set, stream] = [
    `${prefix}list`,
    `${prefix}hash`,
    `${prefix}zset`,
    `${prefix}set`,
    `${prefix}stream`,
  ]
  return {
    name: `Redis database ${number}, collections`,
    prefix,
    write: async (writer) => {
      const connection = writer.redis(number)
      await Promise.all([
        connection.rpush(list, ...members),
        connection.expire(list, 3_600),
        connection.hset(hash, ...members.flatMap((member) => [member, member])),
        connection.zadd(zset, ...members.flatMap((member, at) => [at, member])),
        connection.sadd(set, 'one'),
        connection.xadd(stream, '1-1', ...members),
      ])
      return (app) => {
        const reader = app.redis(number)
        return Promise.all([
          reader.ttl(list).then((ttl) => ttl > 0),
          reader.lpop(list, members.length),
          reader.hdel(hash, ...members),
          reader.zrange(zset, '0', '-1'),
          reader.smembers(set),
          reader.xrange(stream, '-', '+'),
        ])
      }
    },
    outcomes: {
      kept: [true, members, members.length, members, ['one'], [['1-1', members]]],
      lost: [false, null, 0, [], [], []],
      'lost if expiring': [false, null, members.length, members, ['one'], [['1-1', members]]],
    },
  }
}

/** The pending entries of the larger stream need pages. */
function consumerGroup(number: number, length: number): Row {
  const prefix = `groups-${number}:`
  const key = `${prefix}stream`
  return {
    name: `Redis database ${number}, consumer group, collections`,
    prefix,
    write: async (writer) => {
      const connection = writer.redis(number)
      await Promise.all([
        ...Array.from({ length }, (_, at) => connection.xadd(key, `${at + 1}-0`, 'job', 'x')),
        connection.xgroup('CREATE', key, 'workers', '0'),
        connection.xreadgroup('GROUP', 'workers', 'me', 'STREAMS', key, '>'),
      ])
      return (app) => app.redis(number).xack(key, 'workers', '1-0', `${length}-0`)
    },
    outcomes: { kept: 2, lost: 0 },
  }
}

/** Every field expires, but the key has no deadline. The larger hash has pages. */
function expiringFields(number: number, length: number): Row {
  const prefix = `fields-${number}:`
  const key = `${prefix}hash`
  const names = Array.from({ length }, (_, at) => `field-${at}`)
  return {
    name: `Redis database ${number}, expiring fields, collections`,
    prefix,
    write: async (writer) => {
      const fields = names.flatMap((name) => [name, 'value'])
      await writer.redis(number).call('HSETEX', key, 'EX', 3_600, 'FIELDS', length, ...fields)
      return async (app) => {
        const reader = app.redis(number)
        const ttls = (await reader.call('HTTL', key, 'FIELDS', length, ...names)) as number[]
        return [await reader.ttl(key), ttls.filter((ttl) => ttl > 0 && ttl <= 3_601).length]
      }
    },
    outcomes: { kept: [-1, length], lost: [-2, 0] },
  }
}

export const redis: readonly Row[] = [
  mark,
  script,
  hyperLogLog,
  ...Array.from({ length: 16 }, (_, number) => database(number)),
  database(16),
  database(31),
  collections(0),
  collections(16),
  consumerGroup(0, 2),
  consumerGroup(16, 40),
  expiringFields(0, 2),
  expiringFields(16, 200),
]
