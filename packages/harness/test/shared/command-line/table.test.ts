import { expect, test } from 'vitest'
import { formatTable } from '../../../src/shared/command-line/table.ts'

test('a table column is as wide as its widest cell, with text aligned left and numbers aligned right', () => {
  const rows = [
    ['long', '1,024', 'ok'],
    ['x', '-', 'illegal'],
  ]
  expect(formatTable(['a', 'b', 'c'], rows).split('\n')).toEqual([
    'a         b  c',
    '----  -----  -------',
    'long  1,024  ok',
    'x         -  illegal',
  ])
})
