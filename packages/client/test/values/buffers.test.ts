// Bytes come back in the type that a program asks for, whichever type was written.
import { expect, test } from 'vitest'
import { type BytesAs, connect } from '../../src/index.ts'
import { createScripted, ending } from '../support/scripted.ts'

const picture = Buffer.from('GIF')
const value = { picture, parts: [picture, { deep: picture }], name: 'dot', none: null }

test('the bytes option of connect and keyspace chooses Buffer or Uint8Array, at any depth of a value', async () => {
  const { cluster, cache } = await createScripted()
  const { time } = cluster
  const run = <T>(promise: Promise<T>) => time.until(promise)
  const buffers = await run(connect(cluster.addresses, { runtime: cluster.runtime, bytes: 'buffer' }))
  await run(cache.set('key', value))
  const plain = Uint8Array.from(picture)
  expect(await run(cache.keyspace('k', { bytes: 'uint8array' }).get('ey'))).toStrictEqual({
    ...value,
    picture: plain,
    parts: [plain, { deep: plain }],
  })
  expect(await run(buffers.get('key'))).toStrictEqual(value)
  expect((await run(buffers.getEntry('key')))?.value).toStrictEqual(value)
  expect((await run(buffers.getMany(['key']))).get('key')).toStrictEqual(value)
  expect((await run(buffers.scan('key').next())).value?.value).toStrictEqual(value)
  expect(await run(buffers.set('key', 1, { ifAbsent: true }))).toMatchObject({ value })
  for (const codec of ['msgpack', 'raw'] as const) {
    const space = cache.keyspace<Uint8Array>('space:', { codec, bytes: 'buffer' })
    await run(space.set('dot', picture))
    expect(await run(space.get('dot'))).toStrictEqual(picture)
    const back = buffers.keyspace<Uint8Array>('space:', { codec, bytes: 'uint8array' })
    expect(await run(back.get('dot'))).toStrictEqual(plain)
    expect(await run(buffers.keyspace('space:', { codec }).get('dot'))).toStrictEqual(picture)
  }
})

test('the bytes option refuses any value other than "uint8array" and "buffer"', async () => {
  const { cluster, cache } = await createScripted()
  const bytes = 'text' as BytesAs
  expect(
    await cluster.time.until(ending(connect(cluster.addresses, { runtime: cluster.runtime, bytes }))),
  ).toEqual({
    code: 'ARGUMENT_INVALID',
    outcome: 'not-done',
  })
  expect(() => cache.keyspace('space:', { bytes })).toThrow('bytes must be "uint8array" or "buffer"')
})
