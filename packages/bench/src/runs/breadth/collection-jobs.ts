// The calls on collections. Each row makes a few calls in turn, which leave its collection as they found it.
import type { RedisDatabase } from '@quorate/client'
import { storeOf } from './client-jobs.ts'
import { BATCHES, UNSIZED } from './inputs.ts'
import { type Job, jobsOf, type Row } from './job.ts'

const methodsOf = (type: string, names: string): string[] => names.split(' ').map((name) => `${type}.${name}`)

const rows: readonly Omit<Row<RedisDatabase>, 'keys'>[] = [
  {
    name: 'sorted set, one member',
    covers: ['Collections.sortedSet', ...methodsOf('SortedSet', 'add incr score rank del')],
    yardstick: ['set', 'set', 'get', 'get', 'set'],
    inputs: UNSIZED,
    call: async (database, { key }, caller) => {
      const board = database.sortedSet('collections-board')
      const member = key + caller
      await board.add(member, caller)
      await board.incr(member)
      return (
        (await board.score(member)) === caller + 1 &&
        (await board.rank(member)) !== undefined &&
        board.del(member)
      )
    },
  },
  {
    name: 'sorted set, many members',
    covers: [
      ...methodsOf('SortedSet', 'addMany range rangeByScore'),
      ...methodsOf('CollectionOf', 'size clear'),
    ],
    yardstick: ['setMany', 'getMany', 'getMany', 'get', 'set'],
    inputs: BATCHES,
    call: async (database, { key, keys }) => {
      const board = database.sortedSet(key)
      const counts = [
        await board.addMany(keys.map((member, score) => [member, score])),
        (await board.range(0, -1)).length,
        (await board.rangeByScore(0, Infinity)).length,
        await board.size(),
        await board.clear(),
      ]
      return counts.every((count) => count === keys.length)
    },
  },
  {
    name: 'list, one value',
    covers: ['Collections.list', ...methodsOf('List', 'push unshift shift pop')],
    yardstick: ['set', 'set', 'set', 'set'],
    call: async (database, { key, value }) => {
      const line = database.list(key)
      await line.push(value)
      await line.unshift(value)
      return (await line.shift()) !== undefined && (await line.pop()) !== undefined
    },
  },
  {
    name: 'list, many values',
    covers: methodsOf('List', 'pushMany range trim del'),
    yardstick: ['setMany', 'getMany', 'set', 'set'],
    inputs: BATCHES,
    call: async (database, { key, keys, value }) => {
      const line = database.list(key)
      await line.pushMany(keys.map(() => value))
      const { length } = await line.range(0, -1)
      await line.trim(0, 0)
      return (await line.del(value)) === 1 && length === keys.length
    },
  },
  {
    name: 'hash, one field',
    covers: ['Collections.hash', ...methodsOf('Hash', 'set incr get has del')],
    yardstick: ['set', 'set', 'get', 'get', 'set'],
    call: async (database, { key, value }, caller) => {
      const [hash, field] = [database.hash(key), String(caller)]
      await hash.set(field, value)
      await hash.incr('visits')
      return (await hash.get(field)) !== undefined && (await hash.has(field)) && hash.del(field)
    },
  },
  {
    name: 'hash, many fields',
    covers: methodsOf('Hash', 'setMany getMany getAll'),
    yardstick: ['setMany', 'getMany', 'getMany'],
    inputs: BATCHES,
    call: async (database, { key, keys, value }) => {
      const hash = database.hash(key)
      await hash.setMany(keys.map((field) => [field, value]))
      return (await hash.getMany(keys)).size === keys.length && (await hash.getAll()).size === keys.length
    },
  },
  {
    name: 'string set',
    covers: ['Collections.stringSet', ...methodsOf('StringSet', 'addMany getAll add has del')],
    yardstick: ['setMany', 'getMany', 'set', 'get', 'set'],
    inputs: BATCHES,
    call: async (database, { key, keys }) => {
      const set = database.stringSet(key)
      await set.addMany(keys)
      return (
        (await set.getAll()).size === keys.length &&
        (await set.add('new')) &&
        (await set.has('new')) &&
        set.del('new')
      )
    },
  },
  {
    name: 'transaction, list',
    covers: ['Transaction.on'],
    yardstick: ['get', 'set'],
    call: (database, { key, value }) =>
      database.transaction(async (tx) => {
        const line = tx.on(database.list(key))
        const earlier = await line.range(0, -1)
        line.push(value)
        line.trim(-1, -1)
        tx.set(`${key}:latest`, earlier.length)
        return earlier.length <= 1
      }),
  },
]

export const collectionJobs: readonly Job[] = jobsOf(
  'collections',
  async (subject) => storeOf((await subject.client()).database(0)),
  rows.map((row) => ({ ...row, keys: 'own' })),
)
