// Which key a companion key belongs to. Tokens rely on this, so a wrong answer gives a token the keys of another.
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { mainKeyOf, mainPrefixOf, quotedKey } from '../../src/index.ts'

const textOf = (bytes: Uint8Array | null): string | null => bytes && Buffer.from(bytes).toString()

test.each([
  ['\0db1\0user:1', null],
  ['\0db15\0user/generation/1', '\0db15\0user:1:'],
  ['\0db16\0{16}ended/session:1', '\0db16\0{16}session:1'],
  ['\0db16\0{16}keyv/apart/1/a/key', '\0db16\0{16}keyv:a:'],
  ['\0fill:\0db16\0{16}user:1', '\0db16\0{16}user:1'],
  ['\0db16\0{16}\0fill:user:1', null],
  ['\0fill:ended/user:1', 'ended/user:1'],
  ['\0fill:user:1', 'user:1'],
  ['ended/session:1', 'session:1'],
  ['keyv/generation/users', 'keyv:users:'],
  ['app:keyv/generation/', 'app:keyv:'],
  ['keyv/apart/3/ä/b/key', 'keyv:ä/b:'],
  ['keyv/apart/0//users:1', 'keyv:'],
  ['keyv/apart/9/short/', null],
  ['\0db0\0user:1', null],
  ['\0db16\0user:1', null],
  ['user:1', null],
])('mainKeyOf maps the key %j to %j', (key, main) => {
  expect(textOf(mainKeyOf(Buffer.from(key)))).toBe(main)
})

test("every key with a given prefix has a main key that starts with that prefix's main prefix", async () => {
  const word = fc.constantFrom(
    'a',
    ':',
    '/',
    '1',
    '/generation/',
    '/apart/1/a/',
    '/apart/',
    'ended/',
    '\0db1',
    '\0db1\0',
    '\0',
  )
  const text = fc.string({ unit: word, maxLength: 4 })
  await fc.assert(
    fc.property(text, text, (prefix, rest) => {
      const main = textOf(mainPrefixOf(Buffer.from(prefix)))
      fc.pre(main !== null)
      expect(textOf(mainKeyOf(Buffer.from(prefix + rest)))?.slice(0, main.length)).toBe(main)
    }),
    { numRuns: 1_000 },
  )
})

test('quotedKey shortens the longest key so that it fits into the message of a frame', () => {
  expect(quotedKey(Buffer.from('\0fill:a'))).toBe('"\\u0000fill:a"')
  expect(Buffer.byteLength(quotedKey(new Uint8Array(1_024)))).toBeLessThan(900)
})
