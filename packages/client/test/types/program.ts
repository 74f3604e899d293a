// What a user's compiler infers from the client's types. types.system.test.ts compiles this program, and nothing runs it.
import { expectTypeOf } from 'vitest'
import type {
  Cache,
  Duration,
  Entry,
  Keyspace,
  Scanned,
  SetOptions,
  Transaction,
  Updated,
  WatchEvent,
  Written,
} from '../../../../dist/index.js'

interface User {
  readonly name: string
}

declare const cache: Cache
declare const users: Keyspace<User>

// A listener is typed by its event.
expectTypeOf(
  cache.on('leader', (event) =>
    expectTypeOf(event).toEqualTypeOf<{ readonly shard: number; readonly address: string }>(),
  ),
).toEqualTypeOf<() => void>()

// The results of `getOrSet` and `update` have the types that their functions return.
expectTypeOf(cache.getOrSet('key', async () => ({ name: 'Ada' }))).toEqualTypeOf<Promise<{ name: string }>>()
expectTypeOf(cache.update('n', (n: number = 0) => n + 1)).toEqualTypeOf<Promise<Updated<number>>>()

// The types of a keyspace follow its values.
expectTypeOf<Keyspace<User>['get']>().returns.toEqualTypeOf<Promise<User | undefined>>()
expectTypeOf<Keyspace<User>['getEntry']>().returns.toEqualTypeOf<Promise<Entry<User> | undefined>>()
expectTypeOf<Keyspace<User>['set']>().parameter(1).toEqualTypeOf<User>()
expectTypeOf(users.set('1', { name: 'Ada' })).toEqualTypeOf<Promise<Written>>()
expectTypeOf((keys: string[]) => users.getMany(keys)).returns.toEqualTypeOf<Promise<Map<string, User>>>()
// @ts-expect-error -- a number is not a user
void users.set('1', 5)

// In a transaction, a keyspace alone decides the type of its values.
declare const tx: Transaction
declare const wallets: Keyspace<number>
declare const states: Keyspace<'free' | 'sold'>
expectTypeOf(tx.get(users, '1')).toEqualTypeOf<Promise<User | undefined>>()
expectTypeOf(tx.getEntry(users, '1')).toEqualTypeOf<Promise<Entry<User> | undefined>>()
expectTypeOf(tx.get('key')).toEqualTypeOf<Promise<unknown>>()
expectTypeOf(tx.get<User>('key')).toEqualTypeOf<Promise<User | undefined>>()
tx.set(users, '1', { name: 'Ada' }, { ttl: '10m', evict: false })
tx.set(states, '1', 'sold')
tx.set('key', 5, { ttl: 1_000 })
tx.touch(users, '1', '10m')
tx.del(users, '1')
void (<Value>(keyspace: Keyspace<Value>, value: Value) => tx.set(keyspace, '1', value))
// @ts-expect-error -- a number is not a user
tx.set(users, '1', 5)
// @ts-expect-error -- a user needs a name, so the value must not widen the keyspace's type
tx.set(users, '1', {})
// @ts-expect-error -- a user has no such field
tx.set(users, '1', { name: 'Ada', nmae: 'Ada' })
// @ts-expect-error -- any other string is not a state
tx.set(states, '1', 'taken')
// @ts-expect-error -- the wallet may be missing
tx.set(wallets, '1', await tx.get(wallets, '2'))
// @ts-expect-error -- the value is missing, and a keyspace is not a key
tx.set(users, '1')
// @ts-expect-error -- the reads are the conditions
tx.set(users, '1', { name: 'Ada' }, { ifAbsent: true })
// @ts-expect-error -- a user is not a number
void tx.get<number>(users, '1')

// A transaction has the result of its function, synchronous or not.
const answer = cache.database(0).transaction(async (purchase) => {
  const [balance = 0, user] = await Promise.all([purchase.get(wallets, '1'), purchase.get(users, '1')])
  expectTypeOf(balance).toEqualTypeOf<number>()
  return user === undefined ? 'refused' : 'sold'
})
expectTypeOf(answer).toEqualTypeOf<Promise<'refused' | 'sold'>>()
expectTypeOf(cache.transaction((removal) => removal.del('key'), { timeout: '2s' })).toEqualTypeOf<
  Promise<void>
>()

// A scan returns keys as bytes if its prefix is bytes, and the values of its keyspace.
for await (const found of cache.scan(Uint8Array.of(0x62)))
  expectTypeOf(found).toEqualTypeOf<Scanned<unknown, Uint8Array>>()
for await (const found of users.scan()) expectTypeOf(found).toEqualTypeOf<Scanned<User>>()

// With `exactOptionalPropertyTypes`, the compiler refuses a condition that is undefined.
expectTypeOf<{ ifVersion: undefined }>().not.toExtend<SetOptions>()

// Released programs switch over the types of a watch's events and over `why`, so a further value would break them.
expectTypeOf<WatchEvent['type']>().toEqualTypeOf<'set' | 'gone' | 'current' | 'gap'>()
expectTypeOf<Extract<WatchEvent, { type: 'gone' }>['why']>().toEqualTypeOf<
  'deleted' | 'expired' | 'evicted'
>()

// Methods take durations, but a program can still compute with the fields of an option type.
expectTypeOf<SetOptions['ttl']>().toEqualTypeOf<number | undefined>()
expectTypeOf<SetOptions<Duration>['ttl']>().toEqualTypeOf<Duration | undefined>()
expectTypeOf(cache.set('key', 1, { ttl: '10m', timeout: 500 })).toEqualTypeOf<Promise<Written>>()
expectTypeOf(cache.limit('key', { max: 1, window: '1m', timeout: '2s' })).resolves.toHaveProperty('allowed')
expectTypeOf<'10 minutes'>().not.toExtend<Duration>()

// A collection takes and returns values of its type, which is by default that of its keyspace. In a transaction, changes return nothing.
const line = users.list('line')
expectTypeOf(line.shift()).toEqualTypeOf<Promise<User | undefined>>()
expectTypeOf(cache.hash<number>('counts').getAll()).toEqualTypeOf<Promise<Map<string, number>>>()
for await (const found of cache.database(0).sortedSet('board'))
  expectTypeOf(found.score).toEqualTypeOf<number>()
// @ts-expect-error The value has another type.
void line.push({ name: 5 })
// @ts-expect-error A member is a string.
void cache.stringSet('seen').add(5)
await cache.transaction(async (lobby) => {
  expectTypeOf(await lobby.on(line).range(0, 1)).toEqualTypeOf<User[]>()
  expectTypeOf(lobby.on(cache.sortedSet('board')).incr('ada')).toEqualTypeOf<void>()
  // @ts-expect-error The value has another type.
  lobby.on(line).push('ada')
  // @ts-expect-error The value has another type.
  lobby.on(users.hash('friends')).set('ada', 5)
  expectTypeOf(lobby.on(line)).not.toHaveProperty('shift')
})
