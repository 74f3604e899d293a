// One entry that the codec cannot read among many that it can (docs/guide/client.md, "Entries that cannot be decoded").
import type { Key, QuorateError } from '@quorate/client'
import { beforeAll, expect, test } from 'vitest'
import { NearWorld, type Program } from './near-world.ts'
import { expectLines, listen, Listener } from './watch-world.ts'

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

test('a watch with current reports the key, drops its former value, and goes on', async () => {
  const { space, spoil } = await mixed('{current}')
  const errors: unknown[] = []
  const stop = program.cache.on('error', ({ error }) => errors.push(error))
  const listener = await listen(near, space.watch({ prefix: '' }, { current: true }))
  const first = ['a=1', 'b unreadable', 'c=1', 'current']
  await expectLines(near, listener, first)
  await spoil('a')
  await near.wait(space.del(BINARY))
  await near.wait(space.set('b', 2))
  await expectLines(near, listener, [...first, 'a unreadable', 'b=2'])
  stop()
  expect(errors).toMatchObject([
    { code: 'VALUE_INVALID', message: expect.stringContaining('{current}b: ') },
    { code: 'KEY_INVALID' },
    { code: 'VALUE_INVALID', message: expect.stringContaining('{current}a: ') },
    { code: 'KEY_INVALID' },
  ])
})

test('a watch without current ends there, unless it has onUnreadable; its cursor skips the change', async () => {
  const { space, spoil, skipped, onUnreadable } = await mixed('{changes}')
  const strict = await listen(near, space.watch({ prefix: '' }))
  const failure = strict.done.catch((error: unknown) => error)
  const lenient = await listen(near, space.watch({ prefix: '' }, { onUnreadable }))
  await spoil('a')
  await near.wait(space.set('c', 2))
  await expectLines(near, lenient, ['a unreadable', 'c=2'])
  expect(skipped).toEqual([['VALUE_INVALID', 'a']])
  expect(await near.wait(failure)).toMatchObject({ code: 'VALUE_INVALID' })
  await expectLines(near, new Listener(space.watch({ prefix: '' }, { cursor: strict.watch.cursor })), ['c=2'])
})

test('a scan with onUnreadable leaves such entries out, and its limit does not count them', async () => {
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

test('getMany names the key, or with onUnreadable returns the others', async () => {
  const { space, skipped, onUnreadable } = await mixed('many:')
  await expect(near.wait(space.getMany(['a', 'b', 'c']))).rejects.toMatchObject({
    code: 'VALUE_INVALID',
    message: expect.stringContaining('many:b: '),
    hint: expect.stringContaining('onUnreadable'),
  })
  expect([...(await near.wait(space.getMany(['a', 'b', 'c'], { onUnreadable }))).keys()]).toEqual(['a', 'c'])
  expect(skipped).toEqual([['VALUE_INVALID', 'b']])
})

test('with current, a key that is set and deleted between ready and the loop shows only in its result', async () => {
  const space = program.cache.keyspace('{ready}')
  const watch = space.watch({ prefix: '' }, { current: true })
  await near.wait(watch.ready)
  for (const key of ['brief', 'lasting']) await near.wait(space.set(key, 1))
  await near.wait(space.del('brief'))
  await expectLines(near, new Listener(watch), ['lasting=1', 'current'])
})
