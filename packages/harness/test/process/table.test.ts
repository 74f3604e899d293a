import { expect, test } from 'vitest'
import { formatTable } from '../../src/process/table.ts'

test('a column is as wide as its widest cell, with words to the left and figures to the right', () => {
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
