// Reads one key page by page, and compares it with the target's key.
import type { Database } from './database.ts'
import { checkMemberExpiry, hashPage } from './member-expiry.ts'
import { changedWhileRead, type SourcePage, KeyPageReader } from './page.ts'
import { ReplyTooLarge } from './resp.ts'
import { headerCommands, headerOf, isSameDeadline, type SourceKey } from './source-key.ts'
import { streamPages } from './stream-pages.ts'
import {
  bytesOfPage,
  FIRST_POSITION,
  hashFormat,
  type PageFormat,
  type ValuePage,
  writesOfPage,
} from './value-pages.ts'

/**
 * Yields all pages. Throws after the last one if the collection has grown or shrunk, because the pages may then miss members. A hash may
 * change its length if it fits into one page, or if its fields expire.
 */
export async function* pagesOf(described: SourceKey): AsyncGenerator<SourcePage> {
  const { source, key, type, length, count, lengthCommand, format } = described
  let [pages, members, hasDeadlines] = [0, 0, false]
  for await (const page of format === null ? streamPages(described) : valuePages(described, format)) {
    if (page.members > 0) pages += 1
    members += page.members
    hasDeadlines ||= page.hasDeadlines === true
    yield page
    described.onPage?.(page.members)
  }
  // A hash shrinks when a field expires, and HLEN can still count that field. A scan returns all fields that stay, unless the key goes.
  if (type === 'string' || (type === 'hash' && length <= count)) return
  if ((hasDeadlines || (type === 'hash' && members === 0)) && (await source.send(['EXISTS', key])) === '1')
    return
  // A stream from an old RDB file can report more entries than it has.
  if (type !== 'stream' && (members < length || members === 0)) throw changedWhileRead()
  const isWhole = pages <= 1 && members === length
  if (!isWhole && Number(await source.send([lengthCommand, key])) !== length) throw changedWhileRead()
}

async function* valuePages(described: SourceKey, format: PageFormat): AsyncGenerator<SourcePage> {
  const reader = new KeyPageReader(described)
  let previous: ValuePage | null = null
  do {
    const position: string = previous?.next ?? FIRST_POSITION
    const reply = await reader.read((count) => format.read(described.key, position, count))
    const page: ValuePage = format.parse(reply, described, position, previous)
    if (page.members.length > 0)
      yield await (format === hashFormat ? hashPage(described, page) : plainPage(described, format, page))
    previous = page
  } while (previous.next !== null)
}

async function plainPage(described: SourceKey, format: PageFormat, page: ValuePage): Promise<SourcePage> {
  if (described.type === 'set') await checkMemberExpiry(described, page)
  return {
    members: page.members.length,
    bytes: bytesOfPage(page),
    writes: (name) => writesOfPage(format, page, name),
    difference: async (target) =>
      page.matches(await target.send(page.check, 2 * described.replyBytesMax)) ? null : format.part,
  }
}

/** Resolves with a description of the first difference, or with null if the target has the same type, deadline and contents. */
export async function differenceOf(described: SourceKey, target: Database): Promise<string | null> {
  let [isFirst, members, hasDeadlines] = [true, 0, false]
  for await (const page of pagesOf(described)) {
    // Quorate answers commands on one key with a single read if they arrive together.
    const [header, contents] = await Promise.allSettled([
      isFirst ? headerDifference(described, page, target) : null,
      page.difference(target.nodeOf(described.key)),
    ])
    isFirst = false
    members += page.members
    hasDeadlines ||= page.hasDeadlines === true
    // The header goes first, because the commands of a page fail on a key of another type.
    const difference = valueOf(header)
    if (difference !== null) return difference
    // The target's reply may be twice as long as the source's, because servers print scores differently.
    const isLarger = contents.status === 'rejected' && contents.reason instanceof ReplyTooLarge
    const part = isLarger ? 'size' : valueOf(contents)
    if (part !== null) return `it differs in its ${part}`
  }
  if (described.type !== 'hash') return null
  const hasFurther = await hasFurtherFields(described, target, !hasDeadlines && members === described.length)
  return hasFurther ? 'it has further fields in the target' : null
}

/** Two servers remove an expired field at different times. So unless the lengths prove it, each of the target's fields is looked up. */
async function hasFurtherFields(described: SourceKey, target: Database, isExact: boolean): Promise<boolean> {
  const { source, key, length } = described
  const node = target.nodeOf(key)
  if (isExact && Number(await node.send(['HLEN', key])) === length) return false
  for await (const page of valuePages({ ...described, source: node }, hashFormat))
    if ((await page.difference(source)) !== null) return true
  return false
}

/** Compares the type, the deadline and the length. */
async function headerDifference(
  described: SourceKey,
  first: SourcePage,
  target: Database,
): Promise<string | null> {
  const { key, length, lengthCommand } = described
  const replies = await target.nodeOf(key).pipeline([...headerCommands(target, key), [lengthCommand, key]])
  const [[type, deadline], targetLength] = [headerOf(target, replies), replies.at(-1)]
  // A hash goes with its last field, so the pages tell whether the target should still have it.
  if (type === 'none') return first.hasDeadlines === true ? null : 'it is missing in the target'
  if (type !== described.type) return `it is a ${described.type} in the source, and a ${type} in the target`
  if (!isSameDeadline(described.deadline, deadline)) return 'it differs in its deadline'
  // The pages of a stream cover all ids, and a hash has `hasFurtherFields`.
  if (type === 'stream' || type === 'hash') return null
  if (typeof targetLength !== 'string') return 'the target did not tell its length'
  return Number(targetLength) === length
    ? null
    : `its length is ${length} in the source, and ${targetLength} in the target`
}

function valueOf<Value>(result: PromiseSettledResult<Value>): Value {
  if (result.status === 'rejected') throw result.reason
  return result.value
}
