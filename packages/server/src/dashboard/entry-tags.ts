// Finds the tags of an entry for the key browser, and whether they have been invalidated or the entry is in its stale window.
//
// An entry whose tag was invalidated is marked `invalidated`, or `stale` after a soft invalidation. `tags unchecked` means that the
// entry's `tagScope` is not a prefix of its key, that the entry comes from another cluster, or that the check failed. The dashboard cannot
// know the tags that only a read names, such as the path tags of Next.js.
import type { TagStatus } from '@quorate/dashboard'
import type { CallOptions } from '@quorate/inspection'
import {
  decodeLargeValueReply,
  decodeTaggedValue,
  encodeLargeHeaderRead,
  endOfTtl,
  isLargeValueHead,
  QuorateError,
  type RawClient,
  type ScannedEntry,
  type TagChecker,
  type Value,
  windowIn,
} from '@quorate/protocol'

type TagClient = TagChecker & Pick<RawClient, 'runProgram'>

export interface EntryTags {
  readonly tags: readonly string[]
  readonly tagStatus?: TagStatus
  /** Only for an entry with a stale window that has not begun: the rest of its time to live. */
  readonly leftMs?: number
}

const statuses = { fresh: 'valid', stale: 'stale', dead: 'invalidated' } as const

/** A failed check gives the status `unchecked`, so that the page still lists keys while the shard of the tags is down. */
export async function readTags(
  client: TagClient,
  call: CallOptions,
  entry: ScannedEntry,
  t: number,
): Promise<EntryTags> {
  let known: EntryTags = { tags: [] }
  try {
    const value = await withHeader(client, entry)
    if (value === null) return { ...known, tagStatus: 'unchecked' }
    const stored = value.type === 'bytes' ? decodeTaggedValue(value.bytes) : null
    const window = windowIn(stored)
    const header = window === null ? stored : window.tagged
    known = { tags: header?.tags ?? [] }
    if (window !== null) {
      const leftMs = endOfTtl(window, entry.expiresAt) - t
      if (leftMs <= 0) return { ...known, tagStatus: 'expired' }
      known = { ...known, leftMs }
    }
    if (header === null) return known
    const freshness = await client.freshnessOf(entry.key, header, call.timeout)
    return { ...known, tagStatus: freshness === null ? 'unchecked' : statuses[freshness] }
  } catch (error) {
    if (error instanceof QuorateError) return { ...known, tagStatus: 'unchecked' }
    throw error
  }
}

/** Returns a value that has the entry's tags; null if they cannot be read. The head of a large value has none, so this asks for them. */
async function withHeader(client: TagClient, { key, value }: ScannedEntry): Promise<Value | null> {
  if (value.type !== 'bytes' || !isLargeValueHead(value.bytes)) return value
  const result = await client.runProgram({ key, body: encodeLargeHeaderRead(key), isReadOnly: true })
  const reply = result.status === 'replied' ? decodeLargeValueReply(result.reply) : null
  return reply?.type === 'fields' ? reply.value : null
}
