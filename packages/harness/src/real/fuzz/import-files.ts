// Generates input files for `quorate import`: JSON lines and CSV (docs/operations/files.md).
import { MIB } from './caps.ts'
import { bytesOf, type FuzzRandom } from './fuzz-random.ts'
import { fileTarget, type GeneratedFile } from './file-target.ts'
import { jsonOf } from './json-strings.ts'
import { mutate } from './mutate.ts'
import type { FuzzTarget } from './target.ts'

/** Slightly above the maximum line length that an import accepts. */
const LINE_BYTES_MAX = 16 * MIB + 64
const LINES_MAX = 20_000

/** The optional fields of an entry, each with sample values for an import. */
const FIELDS: Readonly<Record<string, readonly string[]>> = {
  type: ['text', 'number', 'json', 'base64'],
  codec: ['msgpack', 'json', 'raw'],
  expiresAt: ['2030-01-31T12:00:00Z', '2030-02-30 12:00:00.5+01', '0000-00-00 00:00Z', '1900000000000'],
  ttl: ['60s', '1.5 h'],
  ttlMs: ['1000', '-1'],
  ttlSeconds: ['60'],
  version: ['7'],
  evict: ['false'],
  other: [''],
}

const fieldsOf = (random: FuzzRandom): string[] =>
  random.shuffle(Object.keys(FIELDS)).slice(0, random.below(3))

const sizeOf = (random: FuzzRandom): number =>
  random.pick([MIB / 16, MIB, LINE_BYTES_MAX - 200, LINE_BYTES_MAX])

export const jsonLinesTarget: FuzzTarget = fileTarget('jsonl', 'import', (random) => {
  const any = (): string => jsonOf(random, sizeOf(random))
  const member = (name: string): string =>
    `,"${name}":${random.chance(0.6) ? JSON.stringify(random.pick(FIELDS[name] ?? [])) : any()}`
  const line = (index: number): string =>
    `{"key":${random.chance(0.9) ? `"k${index}"` : any()},"value":${any()}${fieldsOf(random).map(member).join('')}}`
  const flags = random.pick([[], [], ['--format', 'jsonl'], ['--codec', 'json'], ['--codec', 'raw']])
  return fileOf(random, [line(0), ...random.many(LINES_MAX, 60, line)], flags)
})

export const csvTarget: FuzzTarget = fileTarget('csv', 'import', (random) => {
  const delimiter = random.pick([',', ',', ';', '\t', '|', ', '])
  const fields = fieldsOf(random)
  const quoted = (text: string): string =>
    /[",;|\t\r\n]/.test(text) && random.chance(0.9) ? `"${text.split('"').join('""')}"` : text
  const any = (): string =>
    quoted(random.chance(0.6) ? random.text(sizeOf(random)) : jsonOf(random, sizeOf(random)))
  const ended = (cells: readonly string[]): string =>
    cells.join(delimiter) +
    (random.chance(0.1) ? random.repeated(delimiter + random.pick(['', 'a', '""']), LINE_BYTES_MAX) : '')
  const row = (index: number): string =>
    ended([
      random.chance(0.9) ? `k${index}` : any(),
      any(),
      ...fields.map((name) => (random.chance(0.7) ? random.pick(FIELDS[name] ?? []) : any())),
    ])
  const header = ended(['key', 'value', ...fields])
  const head = random.pick([
    [header],
    [header],
    [header],
    [`sep=${delimiter}`, header],
    ['title', header],
    [],
  ])
  const flags = random.pick([
    [],
    [],
    [],
    ['--type', 'number'],
    ['--decimal', 'comma'],
    ['--columns', 'key,value'],
    ['--skip-lines', '1'],
  ])
  return fileOf(random, [...head, row(0), ...random.many(LINES_MAX, 40, row)], ['--format', 'csv', ...flags])
})

function fileOf(random: FuzzRandom, lines: readonly string[], flags: readonly string[]): GeneratedFile {
  const end = random.pick(['\n', '\n', '\r\n', '\r'])
  const text = lines.join(end) + random.pick([end, end, ''])
  const file = random.oneOf<GeneratedFile>(
    () => ({ bytes: Buffer.from(text), flags }),
    () => ({ bytes: Buffer.from(text), flags }),
    () => ({ bytes: Buffer.from(`\ufeff${text}`, random.pick(['utf8', 'utf16le'])), flags }),
    () => ({
      bytes: bytesOf(text),
      flags: [...flags, '--encoding', random.pick(['windows-1252', 'shift_jis', 'euc-kr'])],
    }),
  )
  return random.chance(0.3) ? { ...file, bytes: mutate(random, file.bytes, LINE_BYTES_MAX) } : file
}
