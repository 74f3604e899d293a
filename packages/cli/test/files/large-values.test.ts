// Values above 1 MiB in an export and an import, and in the dashboard.
import { encodeLargeValueHead } from '@quorate/protocol'
import { expect, test } from 'vitest'
import { jsonLines, readJsonLines } from '../../src/files/json-lines.ts'
import { entryRow, shownValue } from '../../../server/src/dashboard/describe-entry.ts'
import { imported, msgpack, openStored } from '../support/stored-cache.ts'

const MIB = 2 ** 20
const key = Buffer.from('key')

test.each([
  ['16 MiB of bytes', () => new Uint8Array(16 * MIB).fill(200)],
  ['text that JSON makes longer than a line', () => '\u0001'.repeat(6 * MIB)],
  ['more elements than a line may have', () => Array.from({ length: MIB + 2_000 }, () => 0)],
])('an import restores the stored bytes of an exported value with %s', async (_, make) => {
  const stored = Buffer.from(msgpack.encode(make()))
  const line = jsonLines.lineOf({ key, stored, version: 1 })
  async function* chunks(): AsyncGenerator<string> {
    yield* [line.slice(0, -1), '\n']
  }
  const found: unknown[] = []
  for await (const lines of readJsonLines(chunks(), { codec: 'msgpack', note: () => undefined }))
    for (const read of lines)
      found.push(read.type === 'entry' ? stored.equals(read.stored as Uint8Array) : read)
  expect(found).toEqual([true])
})

test('an import takes a CSV cell above 1 MiB', async () => {
  const target = openStored()
  const text = 'x'.repeat(MIB + 100)
  const { code } = await imported(target, `key,value\na,${text}\n`)
  expect([code, target.values().a === text]).toEqual([0, true])
})

test('the dashboard shows the size of a large value, and neither its head nor a list', () => {
  const head = { id: new Uint8Array(8), length: 2 * MIB, pageBytes: 3 * MIB, pageLength: MIB - 1, textAt: 0 }
  const value = { type: 'bytes', bytes: encodeLargeValueHead(head) } as const
  expect(entryRow({ key, value, version: 1, expiresAt: 0 }, 0)).toMatchObject({
    type: 'large value',
    bytes: 2 * MIB,
  })
  expect(shownValue(value)).toBeNull()
})
