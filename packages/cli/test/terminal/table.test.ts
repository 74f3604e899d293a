import { expect, test, vi } from 'vitest'
import { displayWidth, truncateToWidth } from '../../src/terminal/display-width.ts'
import { formatTable } from '../../src/terminal/table.ts'

test.each([
  ['abc', 3],
  ['用户:1', 6],
  ['한글', 4],
  ['e\u0301', 1],
  ['a\u200Bb', 2],
  ['👩‍👩‍👧', 2],
  ['🇯🇵', 2],
  ['❤️', 2],
])('%s takes %i columns', (text, width) => {
  expect(displayWidth(text)).toBe(width)
})

test('a table aligns wide and combining characters', () => {
  const rows = ['KEY', '用户:1', 'e\u0301', '🙂'].map((key) => [key, 'x'])
  expect(formatTable(rows)).toBe('KEY     x\n用户:1  x\ne\u0301       x\n🙂      x\n')
})

test('truncated text fits its columns, and ends between two characters', () => {
  expect([6, 5, 4].map((width) => truncateToWidth('日本語', width))).toEqual(['日本語', '日本…', '日…'])
  expect(truncateToWidth('👩‍👩‍👧👩‍👩‍👧', 3)).toBe('👩‍👩‍👧…')
})

test.each([
  ['wide', '漢', '漢漢漢漢…'],
  ['invisible', '\u200B', expect.stringMatching(/^\u200B{1,200}…$/)],
])('only the start of a long value of %s characters is measured', (_, character, shown) => {
  const segment = vi.spyOn(Intl.Segmenter.prototype, 'segment')
  expect(truncateToWidth(character.repeat(10_000), 10)).toEqual(shown)
  expect(segment.mock.lastCall?.[0].length).toBeLessThan(200)
  segment.mockRestore()
})
