// What a watch reports, with real nodes and clients in virtual time (docs/guide/watch.md).
import { beforeAll, describe, expect, test } from 'vitest'
import { NearWorld, type Program } from '../support/near-world.ts'
import { countUp, expectLines, listen, Listener } from '../support/watch-world.ts'

let near: NearWorld
let writer: Program
let program: Program

beforeAll(async () => {
  near = await NearWorld.start({ shards: 2 })
  writer = await near.program()
  program = await near.program()
})

const set = (key: string, value: unknown, ttl?: number): Promise<unknown> =>
  near.wait(writer.cache.set(key, value, { ttl }))

describe('watch events', () => {
  test('a watch of one key reports its changes with their versions, and ignores longer keys', async () => {
    const one = await listen(near, program.cache.watch({ key: 'k' }))
    const { version } = await near.wait(writer.cache.set('k', 1, { ttl: 60_000 }))
    await set('k2', 0)
    await near.wait(writer.cache.incr('k'))
    await near.wait(writer.cache.del('k'))
    await set('k', 'short', 50)
    await expectLines(near, one, ['k=1', 'k=2', 'k deleted', 'k=short', 'k expired'])
    expect(one.events[0]).toMatchObject({ version, ttl: expect.closeTo(60_000, -3) })
  })

  test('a watch reports a longer time to live only with the renewals option, and a shorter time to live always', async () => {
    const plain = await listen(near, program.cache.watch({ prefix: 'ttl:' }))
    const all = await listen(near, program.cache.watch({ prefix: 'ttl:' }, { renewals: true }))
    await set('ttl:a', 1, 50_000)
    await near.wait(writer.cache.touch('ttl:a', 60_000))
    await near.wait(writer.cache.persist('ttl:a'))
    await near.wait(writer.cache.touch('ttl:a', 40_000))
    await set('ttl:a', 2)
    await expectLines(near, all, ['ttl:a=1', 'ttl:a=1', 'ttl:a=1', 'ttl:a=1', 'ttl:a=2'])
    await expectLines(near, plain, ['ttl:a=1', 'ttl:a=1', 'ttl:a=2'])
  })

  test('a watch hides the fill lease of getOrSet, whether or not the loader finds a value', async () => {
    const listener = await listen(near, program.cache.watch({ key: 'filled' }))
    await near.wait(writer.cache.getOrSet('filled', () => undefined))
    await near.wait(writer.cache.getOrSet('filled', () => 'loaded'))
    await near.wait(writer.cache.del('filled'))
    await expectLines(near, listener, ['filled=loaded', 'filled deleted'])
  })

  test("a watch of a keyspace reports keys without the prefix, and decodes values with the keyspace's codec", async () => {
    const space = program.cache.keyspace('space:', { codec: 'json' })
    const listener = await listen(near, space.watch({ prefix: '' }))
    await near.wait(writer.cache.keyspace('spac', { codec: 'json' }).set('e:', 'outside'))
    await near.wait(space.set('a', 'text'))
    await expectLines(near, listener, ['a=text'])
  })

  test('a watch ends without an error on abort and on close, and leaves no stream open', async () => {
    const own = await near.program()
    const abort = new AbortController()
    const aborted = await listen(near, own.cache.watch({ prefix: 'end:' }, { signal: abort.signal }))
    const closed = await listen(near, own.cache.watch({ prefix: 'end:' }))
    const early = own.cache.watch({ key: 'end:' }, { signal: abort.signal })
    abort.abort()
    await near.wait(aborted.done)
    await expect(early.ready).rejects.toMatchObject({ code: 'ABORTED' })
    await near.wait(own.cache.close())
    await near.wait(closed.done)
    await expect(own.cache.watch({ prefix: '' }).next()).rejects.toMatchObject({ code: 'CLOSED' })
  })

  test.each([['user:'], [{}], [{ key: 'a', prefix: 'a' }], [{ key: 7 }], [null]])(
    'watch refuses the target %j',
    (target) => {
      expect(() => program.cache.watch(target as never)).toThrow('watch takes either { prefix } or { key }')
    },
  )
})

describe('cursors', () => {
  test('a cursor lets another client resume after any change, even within a transaction', async () => {
    const first = await listen(near, program.cache.watch({ prefix: 'c:' }))
    await near.wait(
      writer.cache.transact(['a', 'b', 'c'].map((name) => ({ op: 'set', key: `c:{t}${name}`, value: 1 }))),
    )
    await expectLines(near, first, ['c:{t}a=1', 'c:{t}b=1', 'c:{t}c=1'])
    await first.watch.return()
    await near.wait(writer.cache.del('c:{t}a'))
    const resumed = (cursor: string): Listener =>
      new Listener(writer.cache.watch({ prefix: 'c:' }, { cursor, current: true }))
    await expectLines(near, resumed(first.cursorAt(0)), ['c:{t}b=1', 'c:{t}c=1', 'c:{t}a deleted'])
    await expectLines(near, resumed(first.watch.cursor), ['c:{t}a deleted'])
  })

  test('a cursor is refused if it is damaged or belongs to another key or prefix', async () => {
    const { watch } = await listen(near, program.cache.watch({ prefix: 'd:' }))
    const { cursor } = watch
    expect(() => program.cache.watch({ prefix: 'd:' }, { cursor: cursor.replace('-', '-1') })).toThrow(
      'not a valid watch cursor',
    )
    expect(() => program.cache.watch({ key: 'd:' }, { cursor })).toThrow('another key or prefix')
  })

  test('a cursor advances even if only unwatched keys change', async () => {
    const { watch } = await listen(near, program.cache.watch({ prefix: 'quiet:' }))
    const before = watch.cursor
    await set('loud', 1)
    await near.until(() => watch.cursor !== before)
    expect(watch.cursor).not.toBe(before)
  })
})

describe('current entries', () => {
  test('a watch with current joins entries and changes without a gap or duplicate while the keys change', async () => {
    // More than a page in one slot, so that changes fall on both sides of a page's end.
    const still = Array.from({ length: 1_100 }, (_, at) => [`s:{t}${at}`, 0] as const)
    await near.wait(writer.cache.setMany(still))
    const keys = ['s:{t}-', 's:{t}z', 's:a', 's:b', 's:c']
    const stop = countUp(near, writer, keys)
    await near.pass(100)
    const watch = program.cache.watch({ prefix: 's:' }, { current: true })
    const slow = {
      next: () =>
        new Promise<void>((resolve) => near.world.time.timers.after(0.3, resolve)).then(() => watch.next()),
    }
    const listener = new Listener({ [Symbol.asyncIterator]: () => slow } as never)
    await near.until(() => listener.lines.includes('current'))
    const written = await stop()
    await near.until(() => keys.every((key) => listener.values[key]?.at(-1) === written[key]?.at(-1)))
    const { values } = listener
    for (const key of keys) expect(values[key]).toEqual(written[key]?.slice(-(values[key]?.length ?? 0)))
    expect(still.filter(([key]) => values[key]?.length !== 1)).toEqual([])
  })

  test('a watch of one key with current lists only that key, and a cursor from before `current` gives a gap', async () => {
    await set('{one}k', 1)
    await set('{one}k2', 2)
    await expectLines(near, new Listener(program.cache.watch({ key: '{one}' }, { current: true })), [
      'current',
    ])
    const listener = new Listener(program.cache.watch({ key: '{one}k' }, { current: true }))
    await expectLines(near, listener, ['{one}k=1', 'current'])
    const again = program.cache.watch({ key: '{one}k' }, { current: true, cursor: listener.cursorAt(0) })
    await expectLines(near, new Listener(again), ['gap', '{one}k=1', 'current'])
  })
})
