// One entry that the codec cannot read among many that it can (docs/guide/client.md, "Entries that cannot be decoded").
import type { Key, QuorateError } from '@quorate/client'
import { beforeAll, expect, test } from 'vitest'
import { NearWorld, type Program } from '../support/near-world.ts'
import { expectLines, listen, Listener } from '../support/watch-world.ts'

let near: NearWorld
let program: Program

beforeAll(async () => {
  near = await NearWorld.start()
  program = await near.program()
})

const BINARY = Uint8Array.of(0xff)

/** Returns a keyspace with the entries `a` and `c`, a value of another codec at `b`, and a key that is not UTF-8. */
async function mixed(prefix: string) {
  const space = program.cache.keyspace(prefix)
  const spoil = (key: string) =>
    near.wait(program.cache.keyspace(prefix, { codec: 'json' }).set(key, { on: true }))
  for (const key of ['a', 'c', BINARY]) await near.wait(space.set(key, 1))
  await spoil('b')
  const skipped: [string, Key][] = []
  const onUnreadable = ({ code }: QuorateError, key: Key): void => void skipped.push([code, key])
  return { space, spoil, skipped, onUnreadable }
}

test('a watch skips an unreadable current entry with an error event, but fails at an unreadable change', async () => {
  const { space, spoil } = await mixed('{current}')
  const errors: unknown[] = []
  const stop = program.cache.on('error', ({ error }) => errors.push(error))
  const listener = await listen(near, space.watch({ prefix: '' }, { current: true }))
  const failure = listener.done.catch((error: unknown) => error)
  await expectLines(near, listener, ['a=1', 'c=1', 'current'])
  await spoil('a')
  await near.wait(space.set('c', 2))
  expect(await near.wait(failure)).toMatchObject({
    code: 'VALUE_INVALID',
    key: '{current}a',
  })
  const { cursor } = listener.watch
  await expectLines(near, new Listener(space.watch({ prefix: '' }, { current: true, cursor })), ['c=2'])
  stop()
  expect(errors).toMatchObject([{ code: 'VALUE_INVALID', key: '{current}b' }, { code: 'KEY_INVALID' }])
})

test('a watch of one key fails on an unreadable value instead of reporting the key as missing', async () => {
  const { space } = await mixed('{one}')
  await expect(near.wait(space.watch({ key: 'b' }, { current: true }).next())).rejects.toMatchObject({
    code: 'VALUE_INVALID',
  })
})

test('a watch calls onUnreadable instead of emitting an event, after the consumer has received the earlier events', async () => {
  const { space, spoil } = await mixed('{changes}')
  const calls: [code: string, eventsBefore: number][] = []
  const onUnreadable = ({ code }: QuorateError): void => void calls.push([code, listener.events.length])
  const listener = new Listener(space.watch({ prefix: '' }, { current: true, onUnreadable }))
  await expectLines(near, listener, ['a=1', 'c=1', 'current'])
  await spoil('a')
  await near.wait(space.del(BINARY))
  await near.wait(space.set('b', 2))
  await expectLines(near, listener, ['a=1', 'c=1', 'current', 'b=2'])
  expect(calls).toEqual([
    ['VALUE_INVALID', 1],
    ['KEY_INVALID', 2],
    ['VALUE_INVALID', 3],
    ['KEY_INVALID', 3],
  ])
})

test('onUnreadable is not called again after it has ended the watch', async () => {
  const { space, spoil } = await mixed('{ending}')
  await spoil('a')
  const keys: Key[] = []
  const ending = new AbortController()
  const onUnreadable = (_: QuorateError, key: Key): void => {
    keys.push(key)
    ending.abort()
  }
  const watch = space.watch({ prefix: '' }, { current: true, onUnreadable, signal: ending.signal })
  await near.wait(new Listener(watch).done)
  expect(keys).toEqual(['a'])
})

test('a scan with onUnreadable skips unreadable entries, and does not count them towards its limit', async () => {
  const { space, skipped, onUnreadable } = await mixed('{scan}')
  const keysOf = async (limit?: number): Promise<string[]> => {
    const keys: string[] = []
    for await (const { key } of space.scan('', { onUnreadable, limit })) keys.push(key)
    return keys
  }
  expect(await near.wait(keysOf())).toEqual(['a', 'c'])
  expect(skipped.map(([code, key]) => [code, typeof key === 'string' ? key : [...key]])).toEqual([
    ['VALUE_INVALID', 'b'],
    ['KEY_INVALID', [0xff]],
  ])
  expect(await near.wait(keysOf(2))).toEqual(['a', 'c'])
})

test('getMany fails with the name of an unreadable key, or with onUnreadable returns the other keys', async () => {
  const { space, skipped, onUnreadable } = await mixed('many:')
  await expect(near.wait(space.getMany(['a', 'b', 'c']))).rejects.toMatchObject({
    code: 'VALUE_INVALID',
    key: 'many:b',
    hint: expect.stringContaining('onUnreadable'),
  })
  expect([...(await near.wait(space.getMany(['a', 'b', 'c'], { onUnreadable }))).keys()]).toEqual(['a', 'c'])
  expect(skipped).toEqual([['VALUE_INVALID', 'b']])
})

test('a watch with current omits a key that is set and deleted between ready and the start of iteration', async () => {
  const space = program.cache.keyspace('{ready}')
  const watch = space.watch({ prefix: '' }, { current: true })
  await near.wait(watch.ready)
  for (const key of ['brief', 'lasting']) await near.wait(space.set(key, 1))
  await near.wait(space.del('brief'))
  await expectLines(near, new Listener(watch), ['lasting=1', 'current'])
})
