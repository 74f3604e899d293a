// Exports and imports: equal entries, JSON lines as people write them, and everything that can go wrong on the way.
import { appendFileSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { setImmediate as turn } from 'node:timers/promises'
import { resolveCodec } from '@quorate/client'
import { encodeLockValue, QuorateError } from '@quorate/protocol'
import * as fc from 'fast-check'
import { afterAll, expect, test } from 'vitest'
import { roundedNumbersIn } from '../../src/files/json-tokens.ts'
import { LastLineIndex } from '../../src/files/last-lines.ts'
import { answered, nodeStatus, shardStatus } from '../../../inspection/test/support/reports.ts'
import { CLOCK, imported, type Kept, msgpack, openStored } from '../support/stored-cache.ts'

const directory = mkdtempSync(path.join(tmpdir(), 'quorate-files-'))
afterAll(() => rmSync(directory, { recursive: true, force: true }))

const json = resolveCodec('json')
const linesOf = (...lines: unknown[]): string => lines.map((line) => `${JSON.stringify(line)}\n`).join('')
const many = (count: number): string =>
  linesOf(...Array.from({ length: count }, (_, at) => ({ key: `k${at}`, value: at })))
const exported = async (entries: Iterable<readonly [string, Kept]>, ...flags: string[]): Promise<Buffer> =>
  Buffer.from((await openStored(entries).type('export', '-', '--rate', '0', ...flags)).out, 'latin1')
const storedIn = (entries: Iterable<readonly [string, Kept]>) =>
  new Map(
    [...entries].map(([name, { stored }]) => [
      name,
      typeof stored === 'object' ? Buffer.from(stored).toString('hex') : stored,
    ]),
  )

const text = fc.oneof(
  fc.string({ unit: 'binary' }),
  fc.string({ unit: fc.constantFrom(...`'"=+-@019.,;eE \t\r\n\0\ufeff`.split('')), maxLength: 6 }),
  fc.constantFrom('key', 'value', 'true', '1.234', '1.5E+15', 'sep=;'),
)
const number = fc
  .oneof(
    fc.maxSafeInteger(),
    fc.double({ noNaN: true, noDefaultInfinity: true }),
    fc.integer({ min: -9_999, max: 9_999 }).map((thousandths) => thousandths / 1_000),
  )
  .map((one) => one + 0)
const { data } = fc.letrec((tie) => ({
  data: fc.oneof(
    { maxDepth: 3 },
    text,
    number,
    fc.constantFrom(null, true, Number.NaN, Infinity, 2n ** 63n, 5n, { base64: 'AA==' }, { base64: '?' }),
    fc.constantFrom({ type: 'Buffer', data: [1] }, { quorateLock: 'a', ttl: 1, holder: 'b' }),
    fc.uint8Array(),
    fc.array(tie('data'), { maxLength: 3 }),
    fc.dictionary(fc.constantFrom('a', '1', 'base64', 'toJSON'), tie('data')),
  ),
}))
const storedBy = (codec: typeof json) => (value: unknown) =>
  Number.isSafeInteger(value) ? (value as number) : codec.encode(value)
const textKey = text.filter((key) => key !== '').map((key) => Buffer.from(key).toString('latin1'))
const entriesOf = (key: fc.Arbitrary<string>, stored: fc.Arbitrary<Kept['stored']>) =>
  fc.uniqueArray(fc.tuple(key, fc.record({ stored })), {
    minLength: 1,
    maxLength: 150,
    size: 'max',
    selector: ([name]) => name,
  })

async function expectEqualAgain(
  entries: readonly (readonly [string, Kept])[],
  ...flags: string[]
): Promise<void> {
  const target = openStored()
  expect(await imported(target, await exported(entries, ...flags))).toMatchObject({ code: 0 })
  expect(storedIn(target.kept)).toEqual(storedIn(entries))
}

test('export and import through JSON lines preserve every key and stored value byte for byte', async () => {
  const key = fc.oneof(
    textKey,
    fc.uint8Array({ minLength: 1 }).map((bytes) => Buffer.from(bytes).toString('latin1')),
  )
  const ofJson = fc.oneof(text, fc.constant({ base64: 'AA==' }), fc.array(number)).map(storedBy(json))
  const stored = fc.oneof(data.map(storedBy(msgpack)), ofJson, fc.uint8Array({ maxLength: 5 }))
  await fc.assert(
    fc.property(entriesOf(key, stored), (entries) => expectEqualAgain(entries)),
    { numRuns: 6 },
  )
})

test('export and import through CSV preserve every string and number, with any delimiter and decimal mark', async () => {
  const value = fc.oneof(text, number)
  const entries = entriesOf(textKey, fc.oneof(value.map(storedBy(msgpack)), value.map(storedBy(json))))
  const style = fc.tuple(fc.constantFrom(',', ';', 'tab', '|'), fc.constantFrom('point', 'comma'))
  await fc.assert(
    fc.property(entries, style, (all, [delimiter, decimal]) =>
      expectEqualAgain(all, '--delimiter', delimiter, '--decimal', decimal),
    ),
    { numRuns: 6 },
  )
})

test('an export writes readable values if it can, skips locks, and lists no key twice', async () => {
  const lock = encodeLockValue({ id: 'a'.repeat(32), ttl: 5_000, holder: 'me' })
  const entries: [string, Kept][] = [
    ['a', { stored: msgpack.encode({ photo: Uint8Array.of(1) }), expiresAt: CLOCK }],
    ['ab', { stored: json.encode({ on: true }) }],
    ['ac', { stored: msgpack.encode(5n) }],
    ['ad', { stored: lock }],
    ['ae', { stored: 1 }],
    ['b', { stored: 1 }],
  ]
  expect(
    String(await exported(entries, '--prefix', 'ab', '--prefix', 'a', '--prefix', 'a', '--except', 'ae')),
  ).toBe(
    linesOf(
      { key: 'a', value: { photo: { base64: 'AQ==' } }, version: 1, expiresAt: CLOCK },
      { key: 'ab', value: { on: true }, version: 1, codec: 'json' },
      { key: 'ac', value: { base64: '0wAAAAAAAAAF' }, version: 1, codec: 'raw' },
    ),
  )
})

test('a CSV export escapes formulas, and reports the values that CSV cannot hold', async () => {
  const values = { '=k': '=1+1', a: '42', b: -42, c: '\t@x', d: "'tis", e: '007', f: [1] }
  const source = openStored(
    Object.entries(values).map(([key, value]) => [key, { stored: storedBy(msgpack)(value) }] as const),
  )
  source.kept.set('g', { stored: 1, expiresAt: CLOCK })
  const { code, out, err } = await source.type('export', '-', '--format', 'csv')
  expect(out.split('\r\n')).toEqual([
    '\xef\xbb\xbfkey,value,type,expiresAt,codec',
    `"'=k","'=1+1",text,,`,
    `"a","'42",text,,`,
    '"b",-42,number,,',
    `"c","'\t@x",text,,`,
    `"d","'tis",text,,`,
    `"e","'007",text,,`,
    '"g",1,number,2033-05-18T03:33:20.000Z,',
    '',
  ])
  expect(code).toBe(1)
  expect(err).toMatch(
    /^key f: CSV can hold only strings and numbers\n7 written to standard output: .*\n1 refused/,
  )
})

test.each(['jsonl', 'csv'])(
  'a failed export to %s leaves no file, and its partial output in a pipe cannot be imported',
  async (format) => {
    const stored = msgpack.encode('x'.repeat(30_000))
    const source = openStored(Array.from({ length: 9 }, (_, at) => [`k${at}`, { stored }] as const))
    source.cache.reports = [answered(nodeStatus('n1', [shardStatus(1, 'leader', { pinnedBytes: 0 })]))]
    source.before = (name) =>
      name === 'k8' ? Promise.reject(new QuorateError('NO_LEADER', 'not-done', 'nobody leads')) : null
    expect((await source.type('export', path.join(directory, `half.${format}`))).code).toBe(1)
    expect(readdirSync(directory).filter((name) => name.startsWith('half'))).toEqual([])
    const half = await source.type('export', '-', '--format', format)
    const target = openStored()
    expect(await imported(target, Buffer.from(half.out, 'latin1'))).toMatchObject({
      code: 1,
      err: expect.stringContaining('cut off'),
    })
    expect(await imported(target, '')).toMatchObject({ code: 2, err: expect.stringContaining('is empty') })
    expect(target.kept.size).toBe(0)
  },
)

test('import accepts the output of scan, and reports each invalid line with its number and reason', async () => {
  const target = openStored()
  const lines = [
    '\ufeff{"key":"user:1","value":{"name":"Ada"},"version":4}',
    '{"key":{"base64":"YQ=="},"value":null,"version":5,"note":1}',
    '',
    '{"key":"lock","value":{"quorateLock":"a","ttl":5000,"holder":"me"},"version":6}',
    '{"key":"b","value":1',
    '{"value":1}',
    '{"key":"c"}',
    '{"key":"d","value":{"id":12345678901234567890}}',
    '{"key":"e","value":1,"ttl":60}',
    '{"key":"f","value":1,"expiresAt":3600}',
    '{"key":"g","value":1,"expires":"soon"}',
    '{"key":"h\\u001b","value":{"base64":"no way"}}',
    '{"key":"","value":1}',
    '{"key":"i","value":{"__proto__":1}}',
    '{"key":"j","value":1,"expiresAt":"2040-02-30T00:00:00Z"}',
    `{"key":"k","value":"${'x'.repeat(17_000_000)}"}`,
    '{"Key":"last","VALUE":"12345678901234567890"}',
  ]
  const { code, out, err } = await imported(target, lines.join('\r\n'))
  expect(target.values()).toEqual({ 'user:1': { name: 'Ada' }, a: null, last: '12345678901234567890' })
  expect(code).toBe(1)
  expect(out).toMatch(/^ 3 written in .* per second\n 1 left out: a lock\n12 refused\n$/)
  expect(err.trimEnd().split('\n')).toEqual(
    [
      'warning: the field "note" is ignored',
      'line 5: expected one complete JSON object',
      'line 6: the line needs a "key"',
      'line 7, key c: the line has no "value"',
      'line 8, key d: the number "12345678901234567890" would lose digits',
      'line 9, key e: ttl "60" needs a unit',
      'line 10, key f: expiresAt "3600" is neither',
      'line 11, key g: "expires" is not a known field',
      'line 12, key h\\u001b: "no way" is not base64',
      'line 13',
      'line 14, key i: cannot store a property named __proto__',
      'line 15, key j: expiresAt',
      'line 16, key k: a value must be at most',
    ].map((start) => expect.stringContaining(start)),
  )
})

test.each([
  ['0.12345678901234567890123', 0.123_456_789_012_345_68],
  ['12345678901234.567891', 12_345_678_901_234.568],
  ['9007199254740993.0', 2 ** 53],
  ['1E-400', 0],
])('an import refuses to round the decimal %s to %d, and writes nothing', async (written, rounded) => {
  const target = openStored()
  const file = ['1', written].map((value, at) => `{"key":"k${at}","value":[${value}]}\n`).join('')
  expect(await imported(target, file)).toMatchObject({
    code: 1,
    err: expect.stringContaining(`line 2: the number "${written}" would be rounded to ${rounded}\n`),
  })
  expect(target.kept.size).toBe(0)
  expect((await imported(target, file, '--except', 'k1')).code).toBe(0)
})

test('a long number outside the value does not stop an import', async () => {
  const target = openStored()
  const file = '{"key":"a","value":1.5,"expiresAt":2000000600.123456789}\n'
  expect(await imported(target, file)).toMatchObject({ code: 0, err: '' })
  expect(target.values()).toEqual({ a: 1.5 })
})

test('an import never reports a double that JavaScript printed as rounded', async () => {
  await fc.assert(
    fc.property(fc.double({ noNaN: true, noDefaultInfinity: true }), (double) => {
      const forms = [JSON.stringify(double), double.toExponential(16), '19.900000000000000000', '"1e-400"']
      expect([...roundedNumbersIn(`[${forms.join()}]`)]).toEqual([])
    }),
  )
})

test("an import compares deadlines with the cluster's clock, and imports an expired entry only with --ttl", async () => {
  const file = linesOf(
    { key: 'alive', value: 1, expiresAt: CLOCK + 600_000, ttl: 5 },
    { key: 'dead', value: 1, expiresAt: CLOCK - 1 },
    { key: 'hour', value: 1, ttl: '1h' },
    { key: 'minute', value: 1, ttl_seconds: 60 },
    { key: 'ever', value: 1 },
  )
  const minutesLeft = async (...flags: string[]) => {
    const target = openStored()
    await imported(target, file, ...flags)
    return Object.fromEntries(
      [...target.kept].map(([key, { expiresAt = Infinity }]) => [
        key,
        Math.round((expiresAt - CLOCK) / 60_000),
      ]),
    )
  }
  expect(await minutesLeft()).toEqual({ alive: 10, hour: 60, minute: 1, ever: Infinity })
  expect(await minutesLeft('--ttl', '5m')).toEqual({ alive: 5, dead: 5, hour: 5, minute: 5, ever: 5 })
})

test('an import keeps an existing key unless --replace is given, and treats a fill lease as a missing key', async () => {
  const target = openStored([
    ['a', { stored: 1 }],
    ['loading', { stored: undefined }],
  ])
  const file = linesOf({ key: 'a', value: 2 }, { key: 'loading', value: 2 }, { key: 'other', value: 2 })
  const first = await imported(target, file, '--except', 'o', '-o', 'json')
  expect(JSON.parse(first.out)).toMatchObject({ lines: 3, written: 1, present: 1, leftOut: 1, notTried: 0 })
  expect(target.values()).toEqual({ a: 1, loading: 2 })
  await imported(target, file, '--replace', '--prefix', 'a', '--no-evict')
  expect(target.kept.get('a')).toEqual({ stored: 2, evict: false })
})

test('the last line for a key wins, even if it is refused or expired, and in any order of writes', async () => {
  const ends = [{}, {}, { ttl: 'never' }, { expiresAt: CLOCK - 1 }]
  const line = fc.record({ key: fc.constantFrom(...'abcdef'.split('')), end: fc.constantFrom(...ends) })
  await fc.assert(
    fc.property(
      fc.array(line, { minLength: 1, maxLength: 30, size: 'max' }),
      fc.boolean(),
      async (lines, replace) => {
        const target = openStored()
        let turns = 30
        // Later writes overtake earlier ones.
        target.before = async () => {
          turns -= 1
          for (let left = turns; left > 0; left -= 1) await turn()
        }
        await imported(
          target,
          linesOf(...lines.map(({ key, end }, value) => ({ key, value, ...end }))),
          ...(replace ? ['--replace'] : []),
        )
        const last = new Map(
          lines.map(({ key, end }, value) => [key, Object.keys(end).length === 0 ? value : undefined]),
        )
        expect(target.values()).toEqual(Object.fromEntries(last))
      },
    ),
    { numRuns: 15 },
  )
})

test('the index of last lines stores only repeated keys, and refuses too many of them', () => {
  const last = new LastLineIndex(20_000 * 20, 10_000)
  const add = (from: number): void => {
    for (let at = 0; at < 20_000; at += 1) last.add(Buffer.from(`user:${at}`), from + at)
  }
  add(1)
  expect(() => add(20_001)).toThrow('more than once')
})

test('an import lists an unknown outcome and exits 6, and stops after 100 failed writes', async () => {
  const target = openStored()
  target.before = (name) =>
    name === 'k1' ? Promise.reject(new QuorateError('TIMEOUT', 'unknown', 'late')) : null
  const one = await imported(target, many(3), '-o', 'json')
  const refusal = { line: 2, key: 'k1', reason: 'TIMEOUT (unknown): late', outcome: 'unknown' }
  expect([one.code, JSON.parse(one.out), JSON.parse(one.err)]).toMatchObject([
    6,
    { written: 2, unknown: 1, refusals: [refusal] },
    refusal,
  ])
  const full = openStored([], true)
  full.before = () => Promise.reject(new QuorateError('DISK_FULL', 'not-done', 'no space'))
  const all = await imported(full, many(3_000))
  expect(all).toMatchObject({ code: 1, out: expect.stringContaining('not tried') })
  expect(all.err.match(/^line \d+/gm)).toHaveLength(100)
  expect(all.err).toContain('stopped after 100 failed writes: no space')
})

test('an import keeps at most 1,024 writes in flight, and reports exact counts after Ctrl-C', async () => {
  const target = openStored()
  let [begun, most] = [0, 0]
  target.before = async () => {
    begun += 1
    most = Math.max(most, begun - target.kept.size)
    if (begun === 1_500) target.interruption.abort()
    await turn()
  }
  const { code, out, err } = await imported(target, many(3_000), '-o', 'json')
  expect(JSON.parse(err)).toMatchObject({ code: 'ABORTED', outcome: 'unknown' })
  expect({ code, most }).toEqual({ code: 130, most: 1_024 })
  expect(JSON.parse(out)).toMatchObject({ written: 1_500, notTried: 1_500 })
  expect(target.kept.size).toBe(1_500)
})

test('import --rate slows the import down, and import --check does not connect', async () => {
  const target = openStored()
  expect(await imported(target, many(20), '--check')).toEqual({
    code: 0,
    out: '20 to write; nothing was changed\n',
    err: '',
  })
  expect(target.connections).toEqual([])
  const { out } = await imported(target, many(20), '--rate', '200', '-o', 'json')
  expect((JSON.parse(out) as { seconds: number }).seconds).toBeGreaterThan(0.08)
})

test('an import refuses an empty file, which a failed export with a redirection leaves behind', async () => {
  const file = path.join(directory, 'empty.jsonl')
  writeFileSync(file, '')
  expect(await openStored().type('import', file)).toMatchObject({
    code: 2,
    err: expect.stringContaining('empty.jsonl is empty'),
  })
})

test('an import stops if its file changes', async () => {
  const file = path.join(directory, 'growing.jsonl')
  writeFileSync(file, many(3_000))
  const target = openStored()
  target.before = (name) => name === 'k0' && appendFileSync(file, '\n')
  expect(await target.type('import', file, '--rate', '0')).toMatchObject({
    code: 1,
    err: expect.stringContaining('the file changed'),
  })
})

test('an import warns of evictions', async () => {
  const target = openStored()
  const report = (evictions: number): void => {
    const shards = [shardStatus(1, 'leader', { evictions })]
    target.cache.reports = [answered(nodeStatus('n1', shards))]
  }
  report(5)
  target.before = () => report(12)
  expect((await imported(target, many(1))).err).toContain('evicted 7 entries')
})

const pinnedKeys = ({ kept }: { kept: Map<string, Kept> }): string[] =>
  [...kept].filter(([, { evict }]) => evict === false).map(([name]) => name)

test.each(['jsonl', 'csv'])(
  'export and import through %s preserve evict: false on exactly the entries that had it',
  async (format) => {
    const entries: [string, Kept][] = [
      ['plain', { stored: 1 }],
      ['pinned', { stored: 2, evict: false }],
      ['receipt', { stored: msgpack.encode('paid'), expiresAt: CLOCK + 60_000, evict: false }],
    ]
    const target = openStored()
    expect(await imported(target, await exported(entries, '--format', format))).toMatchObject({
      code: 0,
      err: '',
    })
    expect([target.kept.size, pinnedKeys(target)]).toEqual([3, ['pinned', 'receipt']])
  },
)

test('a CSV export has no evict column if only locks and excluded entries have evict: false', async () => {
  const lock = encodeLockValue({ id: 'a'.repeat(32), ttl: 5_000, holder: 'me' })
  const entries: [string, Kept][] = [
    ['a', { stored: 1 }],
    ['lock', { stored: lock, evict: false }],
    ['other', { stored: 1, evict: false }],
  ]
  expect(String(await exported(entries, '--format', 'csv', '--except', 'other'))).toBe(
    '\ufeffkey,value,type,expiresAt,codec\r\n"a",1,number,,\r\n',
  )
})

test('a CSV export without an evict column refuses an entry that gets evict: false during the export', async () => {
  const source = openStored([['a', { stored: 1 }]])
  source.cache.reports = [answered(nodeStatus('n1', [shardStatus(1, 'leader', { pinnedBytes: 0 })]))]
  source.before = (name) => name === 'a' && source.kept.set('b', { stored: 2, evict: false })
  const { code, out, err } = await source.type('export', '-', '--format', 'csv')
  expect([code, out.includes('"b"')]).toEqual([1, false])
  expect(err).toContain('key b: the entry has evict: false')
})

test('an import reads the evict column in the boolean spellings of spreadsheets and databases', async () => {
  const target = openStored()
  const rows = ['FALSE', 'f', '0', 'TRUE', 't', '1', '', 'never'].map((cell, at) => `k${at},1,${cell}\n`)
  const { err } = await imported(target, `key,value,evict\n${rows.join('')}`)
  expect([target.kept.size, pinnedKeys(target)]).toEqual([8, ['k0', 'k1', 'k2']])
  expect(err).toContain('evict values other than true or false are ignored')
})

test.each([
  ['e.jsonl.gz', /will not be compressed.*quorate export - --format jsonl \| gzip > /],
  ['e.csv.ZST', /will not be compressed.*--format csv \| zstd > /],
  ['e.gz.jsonl', /^$/],
])('an export to %s warns if the name promises compression', async (name, warning) => {
  const { code, err } = await openStored().type('export', path.join(directory, name))
  expect([code, err]).toEqual([0, expect.stringMatching(warning)])
})
