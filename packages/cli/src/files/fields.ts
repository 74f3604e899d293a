// The members of a JSON line and the columns of CSV: their names, and the fields that both formats read alike.
import type { CodecName } from '@quorate/client'
import { limits } from '@quorate/protocol'
import { parseTtl } from '../arguments.ts'
import { type FileEntry, quoted, UnfitError } from './entry.ts'
import { codecNames } from './stored-value.ts'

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
] as const
export type Field = (typeof fields)[number]
export type Given = Partial<Record<Field, unknown>>

const plain = (name: string): string => name.toLowerCase().replaceAll(/[\s_()-]/g, '')
const byName = new Map<string, Field>(
  fields.flatMap((field) => [[field, field] as const, [plain(field), field] as const]),
)

/** Returns the field of a name in any letter case: `expiresAt`, `Expires At`, `EXPIRES_AT`. */
export const fieldOf = (name: string): Field | undefined => byName.get(name) ?? byName.get(plain(name))

/** Whether an unknown name may mean a time to live. If such a field were ignored, its entries would never expire. */
export const suggestsLife = (name: string): boolean =>
  /^p?ttl|ttl$|^exp$|expir|deadline|until|tolive|lifetime|maxage/.test(plain(name))

export const LIFE_FIELDS = 'expiresAt, ttl, ttlMs or ttlSeconds'

const isMissing = (given: unknown): boolean => given === undefined || given === null || given === ''
const textOf = (given: unknown): string => (typeof given === 'string' ? given.trim() : JSON.stringify(given))

/** @throws UnfitError */
export function codecOf({ codec }: Given, otherwise: CodecName): CodecName {
  if (isMissing(codec)) return otherwise
  const name = codecNames.find((one) => one === textOf(codec).toLowerCase())
  if (name === undefined) throw new UnfitError(`codec is msgpack, json or raw, not ${quoted(textOf(codec))}`)
  return name
}

/** The truth values of JSON, spreadsheets, PostgreSQL (`t`, `f`), MySQL and SQLite (`1`, `0`). */
const TRUE = /^(?:true|t|yes|1)$/i
const FALSE = /^(?:false|f|no|0)$/i

/** @throws UnfitError */
export function evictOf({ evict }: Given): Pick<FileEntry, 'evict'> {
  if (isMissing(evict) || TRUE.test(textOf(evict))) return {}
  if (FALSE.test(textOf(evict))) return { evict: false }
  throw new UnfitError(`evict is true or false, not ${quoted(textOf(evict))}`)
}

/** Returns when the entry ends. A program that saves the client's entries writes both `expiresAt` and `ttl`. @throws UnfitError */
export function lifeOf(given: Given): Pick<FileEntry, 'expiresAt' | 'ttl'> {
  const { expiresAt, ttl, ttlMs, ttlSeconds } = given
  if (!isMissing(expiresAt)) return { expiresAt: deadlineIn(textOf(expiresAt)) }
  if (!isMissing(ttlMs)) return { ttl: ttlIn('ttlMs', textOf(ttlMs), 'ms') }
  if (!isMissing(ttlSeconds)) return { ttl: ttlIn('ttlSeconds', textOf(ttlSeconds), 's') }
  return isMissing(ttl) ? {} : { ttl: ttlIn('ttl', textOf(ttl), '') }
}

function ttlIn(field: Field, text: string, unit: string): number {
  // The unit s would turn 5m into 5ms.
  const added = /\d$/.test(text) ? unit : ''
  try {
    return parseTtl(`${text.replace(' ', '')}${added}`)
  } catch {
    const form =
      unit === ''
        ? 'needs a unit, as in 60s, 5m, 12h or 7d (ttlSeconds and ttlMs take bare numbers)'
        : 'needs a positive number'
    throw new UnfitError(`${field} ${quoted(text)} ${form}, and is ${limits.ttlMs / 86_400_000} days at most`)
  }
}

/** 1973 in ms. A smaller number counts seconds, and its entry would be skipped as expired. */
const DEADLINE_MS_MIN = 1e11
const ISO_TIME = /^(\d{4}-\d\d-\d\d)[T ](\d\d:\d\d(?::\d\d(?:\.\d+)?)?) ?(Z|[+-]\d\d:?\d\d)$/

function deadlineIn(text: string): number {
  if (/^\d{1,15}$/.test(text) && Number(text) >= DEADLINE_MS_MIN) return Number(text)
  const [, day = '', time = '', zone = ''] = ISO_TIME.exec(text) ?? []
  const deadline = Date.parse(`${day}T${time}${zone}`)
  // `Date.parse` takes 30 February for a day in March.
  if (!Number.isNaN(deadline) && new Date(day).toISOString().startsWith(day)) return deadline
  throw new UnfitError(
    `expiresAt ${quoted(text)} is neither milliseconds since 1970 nor a time with its zone, as in 2030-01-31T12:00:00Z`,
  )
}
