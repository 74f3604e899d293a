// CSV as people and spreadsheets save it gives the same entries, or a message that names the cause.
import { expect, test } from 'vitest'
import { formatNumberCell, parseValueCell } from '../../src/files/csv-cells.ts'
import { CLOCK, imported, openStored } from '../support/stored-cache.ts'

const sheet = 'key,value\nuser:1,Zoë €\nuser:2,1.5\nuser:3,007\n'
const entries = { 'user:1': 'Zoë €', 'user:2': 1.5, 'user:3': '007' }
const german = sheet.replaceAll(',', ';').replace('1.5', '1,5')
const utf16 = (text: string): Buffer => Buffer.from(text, 'utf16le')
const windows = Buffer.from(sheet.replace('€', '\x80'), 'latin1')
const withBytes = (hex: string): Buffer =>
  Buffer.concat([Buffer.from('key,value\na,x\nb,'), Buffer.from(hex, 'hex'), Buffer.from('\n')])
const body = sheet.slice(sheet.indexOf('\n') + 1)

test.each<[string, string | Uint8Array, ...string[]]>([
  ['a byte-order mark and CRLF', `\ufeff${sheet.replaceAll('\n', '\r\n')}`],
  ['CR line endings and no final line ending', sheet.trimEnd().replaceAll('\n', '\r')],
  ['UTF-16 with tabs', utf16(`\ufeff${sheet.replaceAll(',', '\t')}`)],
  ['UTF-16 without a byte-order mark', utf16(sheet), '--encoding', 'utf-16le'],
  ['big-endian UTF-16 without a byte-order mark', utf16(sheet).swap16(), '--encoding', 'utf-16be'],
  ['a code page', windows, '--encoding', 'cp1252'],
  ['semicolons and decimal commas', german],
  ['a sep= line', `sep=;\n${german}`],
  ['empty lines and rows', `\n${sheet.replaceAll('\n', '\n\n,\n')}`],
  ['a title above the header', `Users; all of them,\n\n${sheet}`],
  ['other letter case and blanks', sheet.replace('key,value', 'KEY,Value ').replaceAll(',', ', ')],
  ['quotes around every cell', sheet.replaceAll(/[^,\n]+/g, '"$&"')],
  ['a delimiter at the end of each row', sheet.replaceAll('\n', ',\n')],
  ['more columns, in another order', sheet.replaceAll(/^(.+),(.+)$/gm, '$2,note,$1')],
  ['no header', body],
  ['blanks and no header', body.replaceAll(',', ', ')],
  ['blanks, quotes and no header', body.replaceAll(/,(.+)/g, ', "$1"')],
  [
    'blanks before its keys, and other names',
    sheet.replaceAll(/^(.+),(.+)$/gm, '0, $1, $2').replace('key', 'name'),
    '--columns=-,key,value',
    '--skip-lines=1',
  ],
  ['other names', `name,price\n${body}`, '--columns', 'key,value', '--skip-lines', '1'],
])('a CSV file with %s imports the same entries', async (_, file, ...flags) => {
  const target = openStored()
  expect((await imported(target, file, ...flags)).code).toBe(0)
  expect(target.values()).toEqual(entries)
})

test.each<[string, string | Uint8Array, ...string[]]>([
  ['line 2 is not valid utf-8', windows],
  [
    'line 9002 is not valid utf-8',
    Buffer.from(`key,value\n${'a,bcdefgh\n'.repeat(9_000)}z,\xe9\n`, 'latin1'),
  ],
  ['the file is UTF-8, not windows-1252', sheet, '--encoding', 'windows-1252'],
  [
    'the file is UTF-8, not windows-1251',
    `key,value\n${'a,bcdefgh\n'.repeat(9_000)}z,Так\n`,
    '--encoding',
    'windows-1251',
  ],
  ['UTF-16 without a byte-order mark', utf16(sheet)],
  ['UTF-16 without a byte-order mark', utf16(sheet).swap16()],
  ['line 3 is not valid euc-kr', withBytes('b0ff'), '--encoding', 'euc-kr'],
  ['no header with key and value columns found: line 1 is "name,price"', `name,price\n${body}`],
  ['cannot detect a delimiter', 'a;1,5\nb;2,5\n', '--columns', 'key,value'],
  ['the column "Expiry" looks like an expiry but is not recognized', 'key,value,Expiry\na,1,5\n'],
  ['two columns are called value', 'key,value,Value\na,1,5\n'],
  ['the row in line 5 has a quote in the middle', `${sheet}a,5" disk\n`],
  ['the row in line 7 has a quote in the middle', `${sheet}\n\r\na,5" disk\n`],
  ['the row in line 5 is unterminated', `${sheet}a,"5\nb,6\n`],
  ['cut off in line 3', 'key,value,type,expiresAt\r\n"a",1,number,\r\n"b",12'],
  ['the file contains NUL bytes', 'key,value\na,\0b\nc,d\n'],
  ['the file contains NUL bytes', 'key,value\na,bc\0\nd,ef\n'],
  ['line 5 is a second header, and its columns differ', `${sheet}value,key\n5,a\n`],
  ['line 3 has no space after ","', 'a:1, x\n\na:2,y\n'],
  ['line 9001 has no space after ","', `${'a:1, bcdefgh\n'.repeat(9_000)}a:2,y\n`],
  ['the header in line 1 has no space after ";"', 'key;value\na; x\nb; y\n'],
  ['"1.10" in line 3 would become the number 1.1, but may be a version', 'key,value\na,1.9\nb,1.10\n'],
  ['because line 9003 has "2.7"', `key,value\na,3.10\n${'b,cdefghi\n'.repeat(9_000)}c,2.7\n`],
  ['because line 2 has "1.2.3"', 'key,value\na,1.2.3\nb,1.20\n'],
  ['the header in line 1 has no space after ","', 'key,value\na, x\nb, y\nc,z\n'],
  ['line 3: "1,234" is ambiguous', 'key;value\na;5\nb;1,234\n'],
  ['line 3: expiresAt "2030-01-31" has no time zone', 'key,value,expiresAt\na,1,\nb,2,2030-01-31\n'],
  ['is a workbook', 'PK\x03\x04'],
  ['a JSON array', '[{"key":"a","value":1}]\n'],
])('a CSV import fails with "%s", and changes nothing', async (message, file, ...flags) => {
  const target = openStored()
  const { code, err } = await imported(target, file, ...flags)
  expect(err).toContain(message)
  expect([code > 0, target.kept.size]).toEqual([true, 0])
})

test('an import refuses a row with an unquoted extra delimiter, even if the last column is empty', async () => {
  const target = openStored()
  const { code, err } = await imported(target, 'key,value,note\na,Smith, John,\nb,2,\n')
  expect(err).toContain('line 2, key a: the row has 4 cells for 3 columns')
  expect([code, target.values()]).toEqual([1, { b: 2 }])
})

test.each([
  ['windows-1252', 'Gr\xf6\xdfe', 'Viel Spa\xdf\x85', 'Viel Spaß…'],
  ['windows-1252', 'caf\xe9', 'NESCAF\xc9\xae Gold', 'NESCAFÉ® Gold'],
  ['windows-1251', '\xd2\xe0\xea', '\xcd\xb3', 'Ні'],
])('a line of %s that is valid UTF-8 by chance is imported', async (encoding, first, second, text) => {
  const target = openStored()
  const file = Buffer.from(`key,value\na,${first}\nb,${second}\n`, 'latin1')
  const { code } = await imported(target, file, '--encoding', encoding)
  expect([code, target.values()]).toMatchObject([0, { b: text }])
})

test.each([
  ['euc-kr', 'b0a1', '가'],
  ['cp949', 'b0a1', '가'],
  ['gbk', 'a2e3', '€'],
  ['gbk', '8139ee39', '㐀'],
  ['big5', 'a440', '一'],
  ['cp932', '8740', '①'],
  ['euc-kr', '8c63', '똠'],
  ['euc-kr', '818e', '걥'],
  ['big5', '8740', '䏰'],
])('an import decodes the %s bytes %s as %s', async (encoding, hex, text) => {
  const target = openStored()
  await imported(target, withBytes(hex), '--encoding', encoding)
  expect(target.values()).toEqual({ a: 'x', b: text })
})

test('an import warns if a file that it reads as GBK is also valid UTF-8', async () => {
  const { err } = await imported(openStored(), 'key,value\na,中文\n', '--encoding', 'gbk')
  expect(err).toContain('is also valid UTF-8')
})

test('an import warns once about numbers that lose their formatting, and about a column that mixes numbers and text', async () => {
  const file = 'key,value\napi,1.10\napp,2.00\nzip:a,10115\nzip:b,01067\nzip:c,01069\n'
  expect((await imported(openStored(), file)).err.split('\n')).toEqual([
    expect.stringContaining('line 2: "1.10" is read as the number 1.1; add --type text'),
    expect.stringContaining('in line 2 is read as a number, but "01067" in line 5 as text; add --type text'),
    '',
  ])
  const target = openStored()
  expect((await imported(target, file, '--type', 'text')).err).toBe('')
  expect(target.values()).toMatchObject({ api: '1.10', 'zip:a': '10115' })
})

test.each<[string, ...string[]]>([
  ['key,value\na,1.5\nb,-2\nc,Ada\n'],
  ['key;value\na;1,5\nb;1.234,5\n', '--decimal', 'comma'],
  ['key,value\na,19.90\n', '--type', 'number'],
  ['key,value,type\na,19.90,number\nb,01067,text\n'],
])('an import does not warn about the numbers in %j', async (file, ...flags) => {
  expect(await imported(openStored(), file, ...flags)).toMatchObject({ code: 0, err: '' })
})

test.each<[string, unknown[], ...string[]]>([
  ['1.10 4.25 3 -0.5 15.11.2030', [1.1, 4.25, 3, -0.5, '15.11.2030']],
  ['2.0 1.25 1.5 3.00', [2, 1.25, 1.5, 3]],
  ['19.90 0.125', [19.9, 0.125]],
  ['1.9 1.10', ['1.9', '1.10'], '--type', 'text'],
  ['1.9 1.10', [1.9, 1.1], '--type', 'number'],
  ['1.9 1.10 free', [1.9, 1.1, 'free'], '--decimal', 'point'],
])('the column %s is imported as %j', async (column, values, ...flags) => {
  const target = openStored()
  const rows = column.split(' ').map((cell, at) => `k${at},${cell}\n`)
  expect((await imported(target, `key,value\n${rows.join('')}`, ...flags)).code).toBe(0)
  expect(Object.values(target.values())).toEqual(values)
})

test.each([
  ['in a few rows', 'k1,x\nk2, y\nk3,z\n'],
  ['in a few rows under a header', 'key,value\nk1,x\nk2, y\n'],
  ['after a tab', 'k1\t x\nk2\t y\n'],
  ['between quotes', 'k1, " x"\nk2, " y"\n'],
])('a space at the start of a value is kept %s', async (_, file) => {
  const target = openStored()
  expect((await imported(target, file)).code).toBe(0)
  expect(target.values()).toMatchObject({ k2: ' y' })
})

test('warnings about many ignored columns do not hide other warnings', async () => {
  const names = Array.from({ length: 30 }, (_, at) => `c${at}`)
  const { err } = await imported(openStored(), `key,value,${names.join()}\na,1.10\n`)
  expect(err.match(/is ignored/g)).toHaveLength(10)
  expect(err).toContain('--type text')
})

test('an import warns if the last row has no trailing newline and may be truncated', async () => {
  const warning = 'warning: the row in line 3 has no trailing newline'
  expect((await imported(openStored(), 'key,value\na,1\nb,12')).err).toContain(warning)
  for (const whole of ['key,value\na,1\nb,12\n', 'key,value\na,1\n,', 'key,value'])
    expect((await imported(openStored(), whole)).err).not.toContain('no trailing newline')
})

test('a ttlSeconds cell may have its own unit, and an ambiguous decimal mark in it is refused', async () => {
  const file = 'key;value;ttlSeconds\na;1;5m\nb;1;86.400\n'
  const target = openStored()
  expect((await imported(target, file)).err).toContain('line 3: "86.400" is ambiguous')
  await imported(target, file, '--decimal', 'comma')
  expect([...target.kept.values()].map(({ expiresAt = 0 }) => expiresAt - CLOCK)).toEqual([
    300_000, 86_400_000,
  ])
})

test('a delimiter inside a quoted column name does not make the import trim spaces from values', async () => {
  const target = openStored()
  await imported(target, 'key,value,"name, first"\na, b ,c\n')
  expect(target.values()).toEqual({ a: ' b ' })
})

test('a refused row is reported with its line number, even after cells that contain line breaks', async () => {
  const target = openStored()
  const rows = [
    'Title',
    'key,value',
    'a,"one\r\ntwo"',
    '',
    'b,1,5',
    'c',
    'key,value',
    '4.1E+15,1',
    '{tag}d ,',
  ]
  const { err } = await imported(target, rows.join('\r\n'))
  expect(target.values()).toEqual({ a: 'one\r\ntwo', '{tag}d ': '' })
  expect(err).toContain('warning: some keys begin or end with whitespace')
  expect(err.match(/^line.*/gm)).toEqual(
    [
      'line 6, key b: "5" is outside the named columns',
      'line 7, key c: the row ends before',
      'line 8: the row repeats the header',
      'line 9: "4.1E+15" may be a long ID',
    ].map((start) => expect.stringContaining(start)),
  )
})

test.each([
  ['42', ',', 42],
  ['-1.50', ',', -1.5],
  ['1.234', ',', 1.234],
  ['1,234.5', ',', 1234.5],
  ['1.234,5', ';', 1234.5],
  ['0,125', ';', 0.125],
  ['1.999E+01', ',', 19.99],
  ['\u22127', ';', -7],
  ['1E-05', ',', 0.000_01],
  ['0.30000000000000004', ',', 0.1 + 0.2],
  ["'42", ',', '42'],
  ["''=A1", ',', "'=A1"],
] as const)('the cell %s in a file with the delimiter %s is parsed as %j', (cell, delimiter, value) => {
  expect(parseValueCell(cell, undefined, { delimiter })).toBe(value)
})

test.each([
  '007',
  '+4930123',
  '4111111111111111',
  '0.12345678901234567890',
  '192.168.100.200',
  '12e34',
  '=A1',
  "'tis",
  '1.2.3',
])('the cell %s is imported as text', (cell) => {
  for (const decimal of [undefined, 'point', 'comma'] as const)
    expect(parseValueCell(cell, undefined, { delimiter: ';', decimal })).toBe(cell)
})

test.each([
  ['1.234', ';', 1.234, 1234],
  ['1,234', ',', 1234, 1.234],
  ['1,5', ',', '1,5', 1.5],
  ['10.100.200', ';', '10.100.200', 10_100_200],
])(
  'the cell %s in a file with the delimiter %s is ambiguous without --decimal',
  (cell, delimiter, ...values) => {
    expect(() => parseValueCell(cell, undefined, { delimiter })).toThrow('is ambiguous')
    expect(
      (['point', 'comma'] as const).map((decimal) => parseValueCell(cell, undefined, { delimiter, decimal })),
    ).toEqual(values)
  },
)

test.each([
  ['1.89346E+12', 'number'],
  ['4.11111E+15', 'text'],
  ['-1.00123E+12', undefined],
  ['4,11111E+15', undefined],
] as const)('the cell %s of the type %s is refused because a spreadsheet has rounded it', (cell, type) => {
  expect(() => parseValueCell(cell, type, { delimiter: ';', decimal: 'point' })).toThrow('has rounded')
})

test.each(['point', 'comma'] as const)(
  'a tiny number that was exported with a decimal %s is parsed back without --decimal',
  (decimal) => {
    expect(parseValueCell(formatNumberCell(1.234e-7, decimal), 'number', { delimiter: ';' })).toBe(1.234e-7)
  },
)

test.each([
  ['pandas', ',key,value\n0,a,x\n1,b,2\n'],
  ['pandas with two index levels', ',,key,value\nu,0,a,x\nu,1,b,2\n'],
  ['R', '"","key","value"\n"1","a","x"\n"2","b",2\n'],
])('the row labels of %s are ignored with one warning', async (_, file) => {
  const target = openStored()
  const { code, err } = await imported(target, file)
  expect([code, target.values()]).toEqual([0, { a: 'x', b: 2 }])
  expect(err).toBe('warning: an unnamed column at the start of the rows is ignored\n')
})

test('an empty first column causes no warning, and missing quotes are noticed beside row labels', async () => {
  expect(await imported(openStored(), ',key,value\n,a,x,\n')).toMatchObject({ code: 0, err: '' })
  const { code, err } = await imported(openStored(), ',key,value,\n0,a,1,5\n')
  expect([code, err]).toEqual([1, expect.stringContaining('"5" is outside the named columns')])
})
