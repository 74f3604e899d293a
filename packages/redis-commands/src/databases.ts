// Maps the numbered databases of Redis to key prefixes.
import assert from 'node:assert/strict'
import { pinnedDatabases } from '@quorate/protocol'
import { integerOf } from './arguments.ts'
import { CommandError } from './errors.ts'
import type { CommandSettings } from './settings.ts'

const EVICTABLE_DATABASES = 16

const prefixes: readonly Buffer[] = [
  ...Array.from({ length: EVICTABLE_DATABASES }, (_, number) =>
    Buffer.from(number === 0 ? '' : `\0db${number}\0`),
  ),
  ...pinnedDatabases.map(({ prefix }) => Buffer.from(prefix)),
]

export const DATABASES = 32

export const isPinnedDatabase = (database: number): boolean => database >= EVICTABLE_DATABASES

/** Database 0 has no prefix, so it shares its keys with native clients. */
export const prefixOf = (database: number): Buffer =>
  prefixes[database] ?? assert.fail(`no database ${database}`)

/** Returns the key as the cluster stores it. */
export function storedKey(database: number, name: Buffer): Buffer {
  if (database === 0) return name
  const prefix = prefixOf(database)
  const key = Buffer.allocUnsafe(prefix.length + name.length)
  key.set(prefix)
  key.set(name, prefix.length)
  return key
}

/** Returns the database that a client means by a number. At the plain port, 16 to 31 still mean themselves, so that URLs with them work. */
export const storedDatabase = (number: number, { isCluster }: CommandSettings): number =>
  !isCluster && !isPinnedDatabase(number) ? number + EVICTABLE_DATABASES : number

/** Returns the number under which a client knows a database, or null if the client cannot select it. */
export function shownDatabase(database: number, { isCluster }: CommandSettings): number | null {
  if (isCluster) return database
  return isPinnedDatabase(database) ? database - EVICTABLE_DATABASES : null
}

export function parseDatabase(given: Buffer | undefined, settings: CommandSettings): number {
  const database = integerOf(given)
  if (database < 0 || database >= DATABASES) throw new CommandError('ERR DB index is out of range')
  return storedDatabase(database, settings)
}
