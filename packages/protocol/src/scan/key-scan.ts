// The results of scans that return no values, and their wire format: pages of keys, and the numbers of keys in Redis databases.
import type { ByteReader } from '../bytes/byte-reader.ts'
import type { ByteWriter } from '../bytes/byte-writer.ts'
import { limits } from '../limits.ts'
import { cursorBytesMax, readCursor, writeCursor } from './scan-codec.ts'
import type { ScanCursor } from './scan.ts'

/** Only append to this list, because the indexes are sent. */
export const keyKinds = [
  'string',
  'hash',
  'set',
  'zset',
  'list',
  'stream',
  'lock',
  'placeholder',
  'tagState',
] as const
export type KeyKind = (typeof keyKinds)[number]

export interface ScannedKey {
  readonly key: Uint8Array
  readonly kind: KeyKind
  /** True if the entry has a deadline. */
  readonly isExpiring: boolean
}

/** The keys of the entries that a `Page` would contain. */
export interface KeyPage {
  readonly keys: readonly ScannedKey[]
  /** The number of slots and rows that the shard looked at, which lets a caller bound its work even if it finds no keys. */
  readonly examined: number
  /** One number, as in `ProgramResult`. */
  readonly workUs?: readonly number[]
  readonly next: ScanCursor | null
}

/** The numbers of a database's data keys in some slots. */
export interface DatabaseCount {
  readonly database: number
  readonly keys: number
  /** How many of the keys have a deadline. */
  readonly expiring: number
  /** False if the numbers may include keys that have expired and await the sweep. */
  readonly isExact: boolean
}

export interface CountPage {
  /** The databases that have keys in the requested slots before `next`. Null while the shard is still counting its stored keys. */
  readonly databases: readonly DatabaseCount[] | null
  readonly next: ScanCursor | null
}

/** `keyLength u16 | kind u8 | isExpiring bool`. */
const KEY_BYTES = 4
/** `database u8 | keys f64 | expiring f64 | isExact bool`. */
const DATABASE_BYTES = 18

export const keyPageBytesMax = ({ keys, next }: KeyPage): number =>
  keys.reduce((sum, { key }) => sum + KEY_BYTES + key.length, 6 + cursorBytesMax(next))

export function writeKeyPage(writer: ByteWriter, { keys, examined, next }: KeyPage): void {
  writer.u16(keys.length, 'keys')
  for (const { key, kind, isExpiring } of keys) {
    writer.u16(key.length, 'key length')
    writer.raw(key)
    writer.u8(keyKinds.indexOf(kind), 'kind')
    writer.flag(isExpiring)
  }
  writer.u32(examined, 'examined')
  writeCursor(writer, next)
}

/** Reads a page of keys, and copies them out of the frame. */
export function readKeyPage(reader: ByteReader): KeyPage {
  const keys: ScannedKey[] = []
  const count = reader.u16()
  if (count > limits.scanEntries) reader.fail('number of keys out of range')
  for (let left = count; left > 0; left -= 1) {
    const length = reader.u16()
    if (length === 0 || length > limits.storedKeyBytes) reader.fail('key length out of range')
    keys.push({
      key: reader.pooledCopy(length),
      kind: keyKinds[reader.u8()] ?? reader.fail('unknown kind of key'),
      isExpiring: reader.flag(),
    })
  }
  return { keys, examined: reader.u32(), next: readCursor(reader) }
}

export const countPageBytesMax = ({ databases, next }: CountPage): number =>
  2 + (databases?.length ?? 0) * DATABASE_BYTES + cursorBytesMax(next)

export function writeCountPage(writer: ByteWriter, { databases, next }: CountPage): void {
  writer.flag(databases !== null)
  if (databases !== null) writer.u8(databases.length, 'databases')
  for (const { database, keys, expiring, isExact } of databases ?? []) {
    writer.u8(database, 'database')
    writer.natural(keys, 'keys')
    writer.natural(expiring, 'expiring')
    writer.flag(isExact)
  }
  writeCursor(writer, next)
}

export function readCountPage(reader: ByteReader): CountPage {
  const readDatabase = (): DatabaseCount => ({
    database: reader.u8(),
    keys: reader.natural(),
    expiring: reader.natural(),
    isExact: reader.flag(),
  })
  const databases = reader.flag() ? Array.from({ length: reader.u8() }, readDatabase) : null
  return { databases, next: readCursor(reader) }
}
