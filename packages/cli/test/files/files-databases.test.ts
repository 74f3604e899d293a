// Files as PostgreSQL 15, MariaDB 10.11, SQLite 3.40 and Redis write them give the right entries, or a message that names the flag.
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { readCsv } from '../../src/files/csv-reader.ts'
import type { Line } from '../../src/files/entry.ts'
import { parseExpiry } from '../../src/files/expiry.ts'
import { timeZoneNamed } from '../../src/files/time-zone.ts'
import { CLOCK, imported, msgpack, openStored } from '../support/stored-cache.ts'

const table = { 'u:1': '{"n":"a\\nb"}', 'u:2': 'a\tb,c\r\nd\\e', 'u:3': '5" disk', 'u:4': '', 'u:5': '"q"' }
const columns = ['--columns', 'key,value,expiresAt']

test.each<[string, string, ...string[]]>([
  [
    "PostgreSQL's COPY",
    'key\tvalue\texpires_at\nu:1\t{"n":"a\\\\nb"}\t\\N\nu:2\ta\\tb,c\\r\\nd\\\\e\tinfinity\nu:3\t5" disk\t\\N\nu:4\t\t\\N\nu:5\t"q"\t\\N\n',
    '--backslash-escapes',
  ],
  [
    'mysql --batch',
    'key\tvalue\texpires_at\nu:1\t{"n":"a\\\\nb"}\tNULL\nu:2\ta\\tb,c\r\\nd\\\\e\tNULL\nu:3\t5" disk\tNULL\nu:4\t\tNULL\nu:5\t"q"\tNULL\n',
    '--backslash-escapes',
  ],
  [
    'INTO OUTFILE',
    'u:1\t{"n":"a\\\\nb"}\t\\N\nu:2\ta\\\tb,c\r\\\nd\\\\e\t\\N\nu:3\t5" disk\t\\N\nu:4\t\t\\N\nu:5\t"q"\t\\N\n',
    '--backslash-escapes',
    ...columns,
  ],
  [
    'INTO OUTFILE with commas',
    'u:1,{"n":"a\\\\nb"},\\N\nu:2,a\tb\\,c\r\\\nd\\\\e,\\N\nu:3,5" disk,\\N\nu:4,,\\N\nu:5,"q",\\N\n',
    '--backslash-escapes',
    '--no-quotes',
    ...columns,
  ],
  [
    'INTO OUTFILE with quotes and CRLF',
    '"u:1","{\\"n\\":\\"a\\\\nb\\"}",\\N\r\n"u:2","a\tb,c\\\r\nd\\\\e",\\N\r\n"u:3","5\\" disk",\\N\r\n"u:4","",\\N\r\n"u:5","\\"q\\"",\\N\r\n',
    '--backslash-escapes',
    ...columns,
  ],
])('a file written by %s imports the values of the original table', async (_, file, ...flags) => {
  const target = openStored()
  expect(await imported(target, file, ...flags)).toMatchObject({ code: 0, err: '' })
  expect(target.values()).toEqual(table)
})

test("an import decodes MySQL's escapes and reports the right line numbers for any chunk size", async () => {
  const text = fc.string({ unit: fc.constantFrom(...'\\\t\n\r",xN0a'.split('')), maxLength: 8 })
  await fc.assert(
    fc.property(fc.array(text), fc.integer({ min: 1, max: 5 }), async (values, size) => {
      const rows = values.map((value) => `k\t${value.replaceAll(/[\\\t\n]/g, '\\$&')}\ttext\n`)
      async function* pieces(): AsyncGenerator<string> {
        yield 'key\tvalue\ttype\n'
        for (let at = 0; at < rows.join('').length; at += size) yield rows.join('').slice(at, at + size)
      }
      const reading = {
        codec: 'msgpack',
        quotes: false,
        backslashEscapes: true,
        note: () => undefined,
      } as const
      const lines: Line[] = []
      for await (const some of readCsv(pieces(), reading)) lines.push(...some)
      expect(
        lines.map((one) => one.type === 'entry' && [one.line, msgpack.decode(one.stored as Uint8Array)]),
      ).toEqual(values.map((value, at) => [rows.slice(0, at).join('').split('\n').length + 1, value]))
    }),
  )
})

test.each([
  ['tabs', 'key\tvalue\nu:1\t{"name":"Ada"}\nu:2\t5" disk\n'],
  ['tabs and no header', 'u:1\t{"name":"Ada"}\nu:2\t5" disk\n'],
  ['the bars and the footer of psql -A', 'key|value\nu:1|{"name":"Ada"}\nu:2|5" disk\n(2 rows)\n'],
  ['the tabs and quotes of a spreadsheet', 'key\tvalue\nu:1\t"{""name"":""Ada""}"\nu:2\t"5"" disk"\n'],
])('a file with %s keeps the quotes of its values, without a flag', async (_, file) => {
  const target = openStored()
  expect(await imported(target, file)).toMatchObject({ code: 0, err: '' })
  expect(target.values()).toEqual({ 'u:1': '{"name":"Ada"}', 'u:2': '5" disk' })
})

test('a file with a stray quote and a quoted cell is refused unless --no-quotes is given', async () => {
  // The quote of the last cell is the first character of the second piece that the import reads.
  const file = `${'key\tvalue\na\t5" disk\nb\t'.padEnd(65_533, 'x')}\nc\t"q"\n`
  const target = openStored()
  expect(await imported(target, file)).toMatchObject({ code: 1, err: expect.stringContaining('--no-quotes') })
  expect(target.kept.size).toBe(0)
  await imported(target, file, '--no-quotes')
  expect(target.values()).toMatchObject({ a: '5" disk', c: '"q"' })
})

test.each<[string, string, ...string[]]>([
  ["line 3 has \\n, which is read literally; if PostgreSQL's COPY", 'key\tvalue\na\tb\nc\td\\ne\n'],
  ['line 2: NULL is read as text', 'key\tvalue\na\tNULL\n'],
  ['add --quotes', 'key\tvalue\n"a"\t"b"\n', '--backslash-escapes'],
  ['line 2, key a: the value is NULL', 'key\tvalue\na\t\\N\n', '--backslash-escapes'],
  ['--backslash-escapes applies only to CSV', '{"key":"a","value":1}\n', '--backslash-escapes'],
  ['Expected a time zone such as UTC', 'key,value\n', '--time-zone', 'Mars'],
])('an import of a database dump reports "%s"', async (message, file, ...flags) => {
  expect((await imported(openStored(), file, ...flags)).err).toContain(message)
})

test.each(['key,value\na,x\nb,\\N\n', 'key\tvalue\tttl\na\tx\t\\N\nb\tx\\ny\t\\N\n'])(
  'the dump %j needs --backslash-escapes, and changes nothing without it',
  async (file) => {
    const target = openStored()
    const { code, err } = await imported(target, file)
    expect(err).toMatch(/line 3: the row has \\N.*\n.*add --backslash-escapes/)
    expect([code, target.kept.size]).toEqual([1, 0])
  },
)

const NOON = Date.UTC(2030, 0, 31, 12)

test.each([
  [{ expiresAt: '2030-01-31 12:00:00+00' }, { expiresAt: NOON }],
  [{ expiresAt: '2030-01-31 13:00:00.123456+01' }, { expiresAt: NOON + 123 }],
  [{ expiresAt: '2030-01-31T06:30:00-05:30' }, { expiresAt: NOON }],
  [{ expiresAt: '2030-01-31 17:30 +0530' }, { expiresAt: NOON }],
  [{ expiresAt: '2030-01-31 12:00:00 UTC' }, { expiresAt: NOON }],
  [{ expiresAt: NOON / 1_000 }, { expiresAt: NOON }],
  [{ expiresAt: `${NOON / 1_000}.250000` }, { expiresAt: NOON + 250 }],
  [{ expiresAt: `${NOON}.000000` }, { expiresAt: NOON }],
  [{ ttl: '1 day 02:00:00' }, { ttl: 93_600_000 }],
  [{ ttl: '26:00:00' }, { ttl: 93_600_000 }],
  [{ ttl: '3 days' }, { ttl: 259_200_000 }],
  [{ ttlSeconds: '59.999871' }, { ttl: 60_000 }],
  [{ expiresAt: '\\N', ttlMs: 'NULL', ttlSeconds: 60 }, { ttl: 60_000 }],
  [{ ttlSeconds: '86 400' }, { ttl: 86_400_000 }],
  [{ expiresAt: 'infinity' }, {}],
  [{ expiresAt: -1, ttlMs: -1, ttlSeconds: '-1', ttl: -1 }, {}],
  [{ ttlSeconds: -2 }, { expiresAt: 0 }],
])('the expiry %j is parsed as %j', (given, expiry) => {
  expect(parseExpiry(given, undefined)).toEqual(expiry)
})

test.each([
  [{ expiresAt: '2030-01-31 12:00:00' }, 'has no time zone'],
  [{ expiresAt: '0000-00-00 00:00:00' }, 'is neither'],
  [{ expiresAt: '2030-01-31 12:00:00+25' }, 'is neither'],
  [{ expiresAt: 3_600 }, 'is neither'],
  [{ ttl: '1 mon' }, 'needs a unit'],
  [{ ttl: ' ' }, 'needs a unit'],
  // Memcached means "never" by 0, and Redis "in less than a second".
  [{ ttlSeconds: 0 }, 'or -1 for no expiry'],
])('the expiry %j is refused', (given, message) => {
  expect(() => parseExpiry(given, undefined)).toThrow(message)
})

test('a time without an offset follows the daylight saving of --time-zone, and is refused if skipped or ambiguous', () => {
  const inBerlin = (expiresAt: string) => parseExpiry({ expiresAt }, timeZoneNamed('Europe/Berlin')).expiresAt
  expect(inBerlin('2030-01-31 13:00:00')).toBe(NOON)
  expect(inBerlin('2030-07-31 14:00:00')).toBe(Date.UTC(2030, 6, 31, 12))
  expect(inBerlin('2030-03-31 03:00:00')).toBe(Date.UTC(2030, 2, 31, 1))
  expect(inBerlin('2030-01-31 12:00:00Z')).toBe(NOON)
  expect(() => inBerlin('2030-03-31 02:30:00')).toThrow('does not exist')
  expect(() => inBerlin('2030-10-27 02:30:00')).toThrow('occurs twice')
})

test.each([
  'key,value,expires_at,ttl_seconds\n7,x,"2033-05-18 03:34:20",\n8,x,,-1\n9,x,,-2\n',
  '{"key":7,"value":"x","expires_at":"2033-05-18 03:34:20"}\n{"key":8,"value":"x","ttl":-1}\n{"key":9,"value":"x","ttl":-2}\n',
])(
  "CSV and JSON lines both accept numeric keys, --time-zone, and Redis's TTL values -1 and -2",
  async (file) => {
    const target = openStored()
    const { code, out } = await imported(target, file, '--time-zone', 'UTC', '-o', 'json')
    expect([code, JSON.parse(out)]).toMatchObject([0, { written: 2, expired: 1 }])
    expect(target.kept.get('7')?.expiresAt).toBeCloseTo(CLOCK + 60_000, -4)
    expect(target.kept.get('8')).toMatchObject({ expiresAt: undefined })
  },
)

test('an import accepts base64 that contains line breaks', async () => {
  const target = openStored()
  await imported(target, `{"key":"a","value":{"base64":"${'A'.repeat(76)}\\nAA=="}}\n`)
  expect(target.values()).toEqual({ a: new Uint8Array(58) })
})
