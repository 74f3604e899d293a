// Reads, compares and writes many keys in one pipeline each. It takes the values that fit into one page.
import { isLockSized } from '@quorate/redis-commands'
import type { Database } from './database.ts'
import { readDeadlines } from './member-expiry.ts'
import { SOURCE_PAGE_BYTES } from './page.ts'
import type { RedisConnection } from './redis-connection.ts'
import { ELEMENT_BYTES } from './reply-parser.ts'
import { bytesOf, type RespCommand, KeyError, nullForKeyError, orKeyError, type RespReply } from './resp.ts'
import { deadlineCommand, deadlineOf, isSameDeadline, ESTIMATE_FACTOR, type SourceKey } from './source-key.ts'
import { temporaryKeyFor } from './temporary-key.ts'
import { bytesOfPage, FIRST_POSITION, type PageFormat, type ValuePage, writesOfPage } from './value-pages.ts'
import { renaming, wasRenamed } from './write-key.ts'

export type SmallKey = SourceKey & { readonly format: PageFormat }

export interface SmallValue {
  readonly described: SmallKey
  /** The whole value. */
  readonly page: ValuePage
  /** At most `SOURCE_PAGE_BYTES`, so one command writes the value. */
  readonly bytes: number
}

export const seemsSmall = (one: SourceKey): one is SmallKey =>
  one.format !== null &&
  one.pageBytes <= SOURCE_PAGE_BYTES &&
  (one.type === 'string' || one.length <= one.count)

/** Resolves with null for a key that is larger than it seemed, has members that expire, has changed, or fails. Its pages show which. */
export async function readSmall(source: Database, keys: readonly SmallKey[]): Promise<(SmallValue | null)[]> {
  const replies = await source.pipeline(
    keys.map(({ key, format, count, pageBytes }) => ({
      key,
      commands: [format.read(key, FIRST_POSITION, count)],
      bytesMax: ESTIMATE_FACTOR * pageBytes,
    })),
  )
  const checks: Promise<unknown>[] = []
  const values = keys.map((described, at): SmallValue | null => {
    const page = orKeyError(() =>
      described.format.parse(replies[at]?.[0] ?? null, described, FIRST_POSITION, null),
    )
    if (page instanceof KeyError || page.next !== null || page.members.length === 0) return null
    if (described.type !== 'string' && page.members.length !== described.length) return null
    if (described.type === 'hash' || described.type === 'set')
      checks.push(isPermanent(described.source, described, page).then((yes) => yes || (values[at] = null)))
    const bytes = bytesOfPage(page)
    return bytes > SOURCE_PAGE_BYTES ? null : { described, page, bytes }
  })
  await Promise.all(checks)
  return values
}

/** Resolves with false if a member has a deadline, or if the server does not tell. */
const isPermanent = (server: RedisConnection, described: SourceKey, page: ValuePage): Promise<boolean> =>
  readDeadlines(server, described, page).then(
    (deadlines) => deadlines === null,
    (error: unknown) => nullForKeyError(error) ?? false,
  )

/** Resolves with true for each value that the target has with the same deadline. An error counts as a difference. */
export async function compareSmall(values: readonly SmallValue[], target: Database): Promise<boolean[]> {
  const reading = target.pipeline(
    values.map(({ described: { key, type, lengthCommand }, page, bytes }) => ({
      key,
      bytesMax: ESTIMATE_FACTOR * (bytes + page.members.length * ELEMENT_BYTES),
      // Both `check` and the length command fail on a key of another type.
      commands: [
        deadlineCommand(target, key),
        page.check,
        ...(type === 'string' ? [] : [[lengthCommand, key]]),
      ],
    })),
  )
  const checks = values.map(async ({ described, page }) =>
    described.type === 'hash' ? isPermanent(target.nodeOf(described.key), described, page) : true,
  )
  const [replies, arePermanent] = await Promise.all([reading, Promise.all(checks)])
  return values.map(({ described, page }, at) => {
    if (arePermanent[at] !== true) return false
    const [time, contents = null, length] = replies[at] ?? []
    const isEqual = orKeyError(() => {
      const deadline = deadlineOf(target, time)
      return deadline !== undefined && isSameDeadline(described.deadline, deadline) && page.matches(contents)
    })
    return isEqual === true && (described.type === 'string' || length === String(described.length))
  })
}

/** Resolves with false for each key that the target has, if `replaces` is false. */
export async function writeSmall(
  values: readonly SmallValue[],
  target: Database,
  replaces: boolean,
): Promise<(boolean | KeyError)[]> {
  const replies = await target.pipeline(
    values.map((value) => ({ key: value.described.key, commands: writesOf(value, target, replaces) })),
  )
  return replies.map((own) => (own.length === 1 ? wasSet(own[0]) : orKeyError(() => wasRenamed(own))))
}

const wasSet = (reply: RespReply | undefined): boolean | KeyError =>
  reply instanceof KeyError ? reply : reply === 'OK' || reply === '1'

function writesOf({ described, page }: SmallValue, target: Database, replaces: boolean): RespCommand[] {
  const { key, type, deadline, format } = described
  if (type === 'string') {
    const value = page.members[0]?.[0] ?? ''
    const expiry = deadline === null ? [] : ['PXAT', String(deadline)]
    if (replaces) return [['SET', key, value, ...expiry]]
    // Quorate takes a short value for a lock if SETNX or SET with NX writes it, but not if MSETNX or RENAMENX does.
    if (deadline === null) return [['MSETNX', key, value]]
    if (!target.isQuorate || !isLockSized(bytesOf(value))) return [['SET', key, value, 'NX', ...expiry]]
  }
  const name = temporaryKeyFor(key, target.slotPrefix)
  return renaming(writesOfPage(format, page, name), name, described, replaces)
}
