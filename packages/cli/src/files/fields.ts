// The field names for JSON lines and CSV columns, and parsers for the fields that both formats treat alike.
import { type FileEntry, quoted, InvalidEntryError } from './entry.ts'
import { type FileCodec, codecNames } from './stored-value.ts'

export const fields = [
  'key',
  'value',
  'type',
  'codec',
  'expiresAt',
  'ttl',
  'ttlMs',
  'ttlSeconds',
  'evict',
  'version',
  'base64',
  'encoding',
] as const
export type Field = (typeof fields)[number]
export type RawFields = Partial<Record<Field, unknown>>

const normalizeName = (name: string): string => name.toLowerCase().replaceAll(/[\s_()-]/g, '')
const byName = new Map<string, Field>(
  fields.flatMap((field) => [[field, field] as const, [normalizeName(field), field] as const]),
)

/** Looks up a field by name, ignoring case and separators: `expiresAt`, `Expires At`, `EXPIRES_AT`. */
export const fieldOf = (name: string): Field | undefined =>
  byName.get(name) ?? byName.get(normalizeName(name))

/** Returns whether an unknown field name suggests an expiry. If such a field were ignored, the entries would never expire. */
export const resemblesExpiryField = (name: string): boolean =>
  /^p?ttl|ttl$|^exp$|expir|deadline|until|tolive|lifetime|maxage/.test(normalizeName(name))

export const EXPIRY_FIELDS = 'expiresAt, ttl, ttlMs or ttlSeconds'

/** The values that mean "missing": an empty cell, and the ways in which databases write NULL. */
const MISSING = new Set<unknown>([undefined, null, '', '\\N', 'NULL', 'null'])

export const isMissing = (given: unknown): boolean => MISSING.has(given)

/**
 * Returns a field as a string. Arrays and objects become a placeholder, because they are never valid and may be nested too deeply to print.
 */
export function textOf(given: unknown): string {
  if (typeof given === 'object' && given !== null) return Array.isArray(given) ? '[…]' : '{…}'
  return String(given).trim()
}

/** @throws InvalidEntryError */
export function codecOf({ codec }: RawFields, otherwise: FileCodec): FileCodec {
  if (isMissing(codec)) return otherwise
  const name = codecNames.find((one) => one === textOf(codec).toLowerCase())
  if (name === undefined)
    throw new InvalidEntryError(`codec must be msgpack, json or raw, got ${quoted(textOf(codec))}`)
  return name
}

/** The boolean spellings of JSON, spreadsheets, PostgreSQL (`t`, `f`), MySQL and SQLite (`1`, `0`). */
const TRUE = /^(?:true|t|yes|1)$/i
const FALSE = /^(?:false|f|no|0)$/i

/** Returns null for a value that is no boolean. */
export function booleanOf(given: unknown): boolean | null {
  const text = textOf(given)
  return TRUE.test(text) || (FALSE.test(text) ? false : null)
}

/** A non-boolean value only causes a warning, because earlier releases accepted files with arbitrary content in an `evict` column. */
export function evictOf({ evict }: RawFields, warn: (message: string) => void): Pick<FileEntry, 'evict'> {
  const isEvictable = isMissing(evict) || booleanOf(evict)
  if (isEvictable === null)
    warn('evict values other than true or false are ignored, so the cluster may evict those entries')
  return isEvictable === false ? { evict: false } : {}
}
