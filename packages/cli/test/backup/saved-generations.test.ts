// Which entries of a file are Keyv's. A program's own entry that is taken for one would be changed or lost.
import { compressed, resolveCodec } from '@quorate/client'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { parseKeyvValue, withGeneration } from '../../src/backup/keyv-entry.ts'
import { SavedGenerations } from '../../src/backup/saved-generations.ts'

const msgpack = resolveCodec('msgpack')
const serialized = '{"value":"Ada"}'

const saved = new SavedGenerations()
for (const [key, version] of Object.entries({ 'app/generation/users': 5, 'app/generation/posts': 4 }))
  saved.add({ key: Buffer.from(key), stored: 1, version })

test.each([
  ['app:users:1', [5, serialized, 5], 'current'],
  ['app:users:1', [5, 'of another serializer', 5], 'current'],
  ['app:users:1', [4, serialized, 5], 'cleared'],
  ['app/apart/5/users/1', [4, serialized], 'cleared'],
  ['app:carts:1', [5, serialized, 5], 'orphan'],
  ['other:carts:1', [5, serialized, 5], 'orphan'],
  // Version 0.1.0 wrote no length. The generation of posts must not revive a cleared entry of users.
  ['app:users:1', [5, serialized], 'current'],
  ['app:users:1', [4, serialized], 'cleared'],
  ['app:bare', [4, serialized], 'current'],
  ['app:bare', [3, serialized], 'orphan'],
  // These are the program's own.
  ['app:point', [5, 4], undefined],
  ['app:color:1', [5, 4, 5], undefined],
  ['app:users:1', [5, serialized, 4], undefined],
  ['other:1', [5, serialized], undefined],
  ['app/generation/users', [5, serialized, 5], undefined],
])('the saved key %s with the value %j has the Keyv role %s', (key, value, type) => {
  expect(saved.roleOf({ key: Buffer.from(key), stored: msgpack.encode(value) })?.type).toBe(type)
})

test('a file is refused if the names of its Keyv generations exceed 32 MiB', () => {
  const [many, key] = [new SavedGenerations(), Buffer.from('keyv/generation/'.padEnd(1_024, 'n'))]
  expect(() => {
    for (let version = 1; version < 40_000; version += 1) many.add({ key, stored: 1, version })
  }).toThrow('their names exceed 32 MiB')
})

test('rewriting the generation of an entry gives the bytes that the Keyv adapter would write', async () => {
  const version = fc.oneof(fc.nat(300), fc.maxSafeNat())
  const codec = fc.constantFrom(msgpack, resolveCodec('json'), compressed(), compressed('json'))
  await fc.assert(
    fc.property(
      codec,
      version,
      version,
      fc.oneof(fc.string(), fc.constant('long'.repeat(300))),
      fc.array(fc.nat(9), { maxLength: 1 }),
      (one, old, next, text, more) => {
        const encode = (generation: number) => Buffer.from(one.encode([generation, text, ...more]))
        const value = parseKeyvValue(encode(old))
        expect(value && withGeneration(encode(old), value, next)).toEqual(encode(next))
      },
    ),
  )
})
