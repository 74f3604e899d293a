// Keys of 16 KiB in the files of an export and an import, and in tables.
import { expect, test } from 'vitest'
import { LINE_CHARACTERS_MAX } from '../../src/files/entry.ts'
import { jsonLines } from '../../src/files/json-lines.ts'
import { LastLineIndex } from '../../src/files/last-lines.ts'
import { formatTable } from '../../src/terminal/table.ts'
import { msgpack } from '../support/stored-cache.ts'

test('an import finds repeated long keys without keeping them in memory', () => {
  const keys = Array.from({ length: 20 }, (_, at) => Buffer.from(String(at).padStart(16_384, 'k')))
  const index = new LastLineIndex(1_000_000, 16_384)
  for (const [line, key] of [...keys, ...keys].entries()) index.add(key, line)
  for (const [at, key] of keys.entries())
    expect([index.isLast(key, at), index.isLast(key, at + keys.length)]).toEqual([false, true])
})

test('an exported line fits the limit of an import if JSON expands both its key and its value', () => {
  const stored = msgpack.encode('\u0001'.repeat(Math.floor((LINE_CHARACTERS_MAX - 70_000) / 6)))
  const line = jsonLines.lineOf({ key: Buffer.alloc(16_384, 1), stored, version: 1 })
  expect(line.length).toBeLessThan(LINE_CHARACTERS_MAX)
})

test('a table prints a long key whole, and does not pad the other rows to it', () => {
  const key = 'k'.repeat(16_384)
  expect(
    formatTable([
      ['KEY', 'VALUE'],
      [key, '1'],
      ['short', '2'],
    ]),
  ).toBe(`KEY    VALUE\n${key}  1\nshort  2\n`)
})
