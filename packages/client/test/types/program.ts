// What a user's compiler infers from the client's types. types.system.test.ts compiles this program, and nothing runs it.
import { expectTypeOf } from 'vitest'
import type {
  Cache,
  Duration,
  Entry,
  Keyspace,
  Scanned,
  SetOptions,
  Updated,
  WatchEvent,
  Written,
} from '../../dist/index.js'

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

// Programs that were written before durations derive these types, and compute with them.
expectTypeOf<Parameters<Cache['touch']>[1]>().toEqualTypeOf<number>()
expectTypeOf<Parameters<Keyspace<string>['touch']>[1]>().toEqualTypeOf<number>()
expectTypeOf<Parameters<Cache['set']>[2]>().toEqualTypeOf<SetOptions>()
expectTypeOf<Parameters<Keyspace<string>['set']>[2]>().toEqualTypeOf<SetOptions>()
