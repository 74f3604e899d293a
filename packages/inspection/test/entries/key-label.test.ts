import { DATABASE_PREFIXES, splitKey, storeOfKey } from '@quorate/protocol'
import { expect, test } from 'vitest'
import { labelOf, splitDatabase } from '../../src/entries/key-label.ts'

test.each([
  ['user:1', '', 'user:1'],
  ['\0db3\0cart', 'cluster db 3', 'cart'],
  ['\0db17\0{17}job', 'db 1', 'job'],
  ['0x0064623136007b31367dff', 'db 0', '0xff'],
  ['\0tags{0000}tag/user:1', 'tag', 'user:1'],
  ['\0tags{0000}tag/', 'tag', '*'],
  ['\0tags{0000}head', 'tag', '*'],
  ['\0tags{0000}hard#c2hh', 'tag, hard', '#c2hh'],
  ['shop:\0tags{12ab}family/user', 'tag family, scope shop:', 'user'],
  ['\0fill:page:1', 'fill lease', 'page:1'],
])('key %# has the name that its application uses', (key, kind, name) => {
  expect(labelOf(key)).toEqual({ kind, name })
})

test('the page splits a key into its database and its name as the protocol does', () => {
  const lookAlikes = ['\0db0\0', '\0db01\0', '\0db16\0', '\0db16\0{17}', '\0db32\0{32}', '\0db1', '']
  for (const prefix of [...DATABASE_PREFIXES, ...lookAlikes]) {
    const key = Buffer.concat([Buffer.from(prefix), Buffer.from('cart')])
    expect(splitDatabase(String(key))).toEqual({
      database: storeOfKey(key),
      name: String(splitKey(key).name),
    })
  }
})
