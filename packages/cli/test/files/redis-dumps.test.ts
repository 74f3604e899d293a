// Imports of the JSON lines that RIOT and redis-dump write, and of ordinary lines that resemble them.
import { expect, test } from 'vitest'
import { imported, openStored } from '../support/stored-cache.ts'

async function importLines(lines: object[], ...flags: string[]) {
  const target = openStored()
  const file = lines.map((line) => `${JSON.stringify({ key: 'k', ...line })}\n`).join('')
  return { ...(await imported(target, file, ...flags)), kept: target.kept }
}

test.each([
  { type: 'HASH', ttl: -1, value: { name: 'Ada' } },
  { type: 'list', ttl: 1_893_456_000_000, value: ['a'] },
  { type: 'hash', value: { name: 'Ada' } },
  { type: 'list', ttl: '2030-01-01T00:00:00Z', memoryUsage: 72, value: ['a'] },
  { type: 'hash', ttl: '-1', value: { name: 'Ada' } },
  { type: 'hash', ttl: null, value: { name: 'Ada' } },
  { type: 'set', db: 0, value: ['a'] },
  { type: 'zset', ttl: -1, value: [{ value: 'a', score: 1 }] },
  { type: 'stream', event: 'scan', timestamp: 1, value: [{ id: '1-0', body: { a: 'b' } }] },
])('an import refuses a dumped $type and names quorate copy', async (line) => {
  const { code, err, kept } = await importLines([line, { key: 'text', type: 'string', ttl: -1, value: 'a' }])
  expect([code, [...kept.keys()]]).toEqual([1, ['text']])
  expect(err).toContain(`a Redis ${line.type.toLowerCase()}`)
  expect(err).toMatch(/quorate copy.*or add --ignore-type/)
})

test.each([
  { type: 'ReJSON-RL', value: '{"a":1}' },
  { type: 'JSON', ttl: -1, value: '{"a":1}' },
  { type: 'TSDB-TYPE', ttl: -1, value: [{ timestamp: 1, value: 2 }] },
])('an import refuses the module type $type', async (line) => {
  const { code, err, kept } = await importLines([line])
  expect([code, kept.size]).toEqual([1, 0])
  expect(err).toContain('of a Redis module')
})

test.each([1_893_456_000_000, '2030-01-01T00:00:00Z'])(
  'the refusal of the ttl %s names expiresAt',
  async (ttl) => {
    const { code, err, kept } = await importLines([{ type: 'string', ttl, value: 'a' }])
    expect([code, kept.size]).toEqual([1, 0])
    expect(err).toContain('rename the field to expiresAt')
  },
)

test('--except leaves out a dumped collection without a refusal', async () => {
  const { code, kept } = await importLines([{ type: 'set', ttl: -1, value: ['a'] }], '--except', 'k')
  expect([code, kept.size]).toEqual([0, 0])
})

test.each([
  { db: 2, type: 'string', ttl: -1, value: 2 },
  { db: '2', type: 'string', value: 2 },
  { db: 2, type: 'list', ttl: -1, value: ['a'] },
])('a $type of database 2 is refused, and does not supersede the key of database 0', async (line) => {
  const { code, err, kept } = await importLines([{ db: 0, type: 'string', ttl: -1, value: 7 }, line])
  expect([code, kept.get('k')?.stored]).toEqual([1, 7])
  expect(err).toMatch(/"k" belongs to Redis database 2.*quorate copy/)
})

test.each([
  { type: 'list', owner: 'Ada', value: ['milk'] },
  { type: 'json', value: {} },
  { type: 'set', ttl: '1h', value: { pieces: 3 } },
  { type: 'hash', ttl: -1, value: '9f86d081' },
  { type: 'product', ttl: -1, value: {} },
  { type: 'noise', db: 70, value: 1 },
  { type: 'string', db: 'orders', value: 'a' },
])('the ordinary line %j is imported with a warning', async (line) => {
  const { code, err, kept } = await importLines([line])
  expect([code, kept.size]).toEqual([0, 1])
  expect(err).toContain('the field "type" is ignored')
})

test.each([
  { type: 'JSON', value: { name: 'Ada' } },
  { type: 'list', value: ['milk'] },
  { type: 'string', db: 2, value: 'a' },
])("an application's line %j is imported with the flag that its refusal names", async (line) => {
  const [flag = ''] = /--[a-z-]+/.exec((await importLines([line])).err) ?? []
  const target = openStored()
  const { code } = await imported(target, JSON.stringify({ key: 'k', ...line }), flag)
  expect([code, target.values()]).toEqual([0, { k: line.value }])
})

test('--ignore-type is refused for CSV, whose type column it would not ignore', async () => {
  const { code, err } = await imported(openStored(), 'key,type,value\nk,text,1\n', '--ignore-type')
  expect([code, err]).toEqual([2, expect.stringContaining('only to JSON lines')])
})
