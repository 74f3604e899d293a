import { expect, test } from 'vitest'
import { labelOf } from '../../src/entries/key-label.ts'

test.each([
  ['user:1', false, '', 'user:1'],
  ['user:1', true, '', 'user:1'],
  ['\0db3\0cart', false, 'db 3', 'cart'],
  ['\0db3\0cart', true, 'hidden db 3', 'cart'],
  ['\0db17\0{17}job', false, 'db 17', 'job'],
  ['\0db17\0{17}job', true, 'db 1', 'job'],
  ['0x0064623136007b31367dff', true, 'db 0', '0xff'],
  ['\0tags{0000}tag/user:1', false, 'tag', 'user:1'],
  ['\0tags{0000}tag/', false, 'tag', '*'],
  ['\0tags{0000}head', false, 'tag', '*'],
  ['\0tags{0000}hard#c2hh', false, 'tag, hard', '#c2hh'],
  ['shop:\0tags{12ab}family/user', false, 'tag family, scope shop:', 'user'],
  ['\0fill:page:1', false, 'fill lease', 'page:1'],
])('key %# has the name that its application uses', (key, isStandalone, kind, name) => {
  expect(labelOf(key, isStandalone)).toEqual({ kind, name })
})
