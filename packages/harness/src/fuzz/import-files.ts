// Generates the files of `quorate import`: JSON lines and CSV (docs/operations/files.md).
import { MIB } from './caps.ts'
import { bytesOf, type Chooser } from './chooser.ts'
import { fileTarget, type GeneratedFile } from './file-target.ts'
import { jsonOf } from './json-strings.ts'
import { mutate } from './mutate.ts'
import type { FuzzTarget } from './target.ts'

/** A little more than the longest line. */
const LINE_BYTES_MAX = 16 * MIB + 64
const LINES_MAX = 20_000

/** The optional fields of an entry, each with values that an import takes. */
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

const fieldsOf = (chooser: Chooser): string[] =>
  chooser.shuffle(Object.keys(FIELDS)).slice(0, chooser.below(3))

const sizeOf = (chooser: Chooser): number =>
  chooser.pick([MIB / 16, MIB, LINE_BYTES_MAX - 200, LINE_BYTES_MAX])

export const jsonLinesTarget: FuzzTarget = fileTarget('jsonl', 'import', (chooser) => {
  const any = (): string => jsonOf(chooser, sizeOf(chooser))
  const member = (name: string): string =>
    `,"${name}":${chooser.chance(0.6) ? JSON.stringify(chooser.pick(FIELDS[name] ?? [])) : any()}`
  const line = (index: number): string =>
    `{"key":${chooser.chance(0.9) ? `"k${index}"` : any()},"value":${any()}${fieldsOf(chooser).map(member).join('')}}`
  const flags = chooser.pick([[], [], ['--format', 'jsonl'], ['--codec', 'json'], ['--codec', 'raw']])
  return fileOf(chooser, [line(0), ...chooser.many(LINES_MAX, 60, line)], flags)
})

export const csvTarget: FuzzTarget = fileTarget('csv', 'import', (chooser) => {
  const delimiter = chooser.pick([',', ',', ';', '\t', '|', ', '])
  const fields = fieldsOf(chooser)
  const quoted = (text: string): string =>
    /[",;|\t\r\n]/.test(text) && chooser.chance(0.9) ? `"${text.split('"').join('""')}"` : text
  const any = (): string =>
    quoted(chooser.chance(0.6) ? chooser.text(sizeOf(chooser)) : jsonOf(chooser, sizeOf(chooser)))
  const ended = (cells: readonly string[]): string =>
    cells.join(delimiter) +
    (chooser.chance(0.1) ? chooser.repeated(delimiter + chooser.pick(['', 'a', '""']), LINE_BYTES_MAX) : '')
  const row = (index: number): string =>
    ended([
      chooser.chance(0.9) ? `k${index}` : any(),
      any(),
      ...fields.map((name) => (chooser.chance(0.7) ? chooser.pick(FIELDS[name] ?? []) : any())),
    ])
  const header = ended(['key', 'value', ...fields])
  const head = chooser.pick([
    [header],
    [header],
    [header],
    [`sep=${delimiter}`, header],
    ['title', header],
    [],
  ])
  const flags = chooser.pick([
    [],
    [],
    [],
    ['--type', 'number'],
    ['--decimal', 'comma'],
    ['--columns', 'key,value'],
    ['--skip-lines', '1'],
  ])
  return fileOf(
    chooser,
    [...head, row(0), ...chooser.many(LINES_MAX, 40, row)],
    ['--format', 'csv', ...flags],
  )
})

function fileOf(chooser: Chooser, lines: readonly string[], flags: readonly string[]): GeneratedFile {
  const end = chooser.pick(['\n', '\n', '\r\n', '\r'])
  const text = lines.join(end) + chooser.pick([end, end, ''])
  const file = chooser.oneOf<GeneratedFile>(
    () => ({ bytes: Buffer.from(text), flags }),
    () => ({ bytes: Buffer.from(text), flags }),
    () => ({ bytes: Buffer.from(`\ufeff${text}`, chooser.pick(['utf8', 'utf16le'])), flags }),
    () => ({
      bytes: bytesOf(text),
      flags: [...flags, '--encoding', chooser.pick(['windows-1252', 'shift_jis', 'euc-kr'])],
    }),
  )
  return chooser.chance(0.3) ? { ...file, bytes: mutate(chooser, file.bytes, LINE_BYTES_MAX) } : file
}
