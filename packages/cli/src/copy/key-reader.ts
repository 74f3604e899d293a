// Reads batches of the source's keys within a bound on memory: small values together, and each other key in pages.
import { Semaphore } from '@quorate/runtime'
import type { Database } from './database.ts'
import { gatheredBytesOf } from './large-keys.ts'
import { isChangeError } from './page.ts'
import { KeyError, nullForKeyError, ReplyTooLarge } from './resp.ts'
import { readSmall, seemsSmall, type SmallKey, type SmallValue } from './small-values.ts'
import { describeKeys, isExpiring, type SourceKey } from './source-key.ts'
import { TemporaryKeyGone } from './write-key.ts'

/** What a pass does with the keys. A key that is gone gets no call, and neither does one that fails while it is about to expire. */
export interface KeyVisitor {
  /** Called for each key before it is read. */
  readonly found?: (described: SourceKey) => void
  /** Resolves with the keys that `paged` has to handle after all. */
  small(values: readonly SmallValue[]): Promise<readonly SourceKey[]>
  /** May be repeated after it has thrown a `KeyError`. */
  readonly paged: (described: SourceKey) => Promise<void>
  failed(key: string, error: KeyError): void
}

/** Enough to fill the pipelines while a commit is under way. */
const BATCHES_IN_FLIGHT = 4
/** Bounds the estimated size of all pages in memory. Their replies may be four times as large. */
const BYTES_IN_FLIGHT = 8_388_608
const PIPELINE_BYTES_MAX = 2_097_152
/** A key that is read in pages counts as this much besides its page, for its requests and the slack of its replies. */
const PAGED_KEY_BYTES = 8_192
/** 64 MiB. A scan returns a whole bucket of its server's hash table, which may hold several members of 8 MiB. */
const PAGE_REPLY_BYTES_MAX = 67_108_864

const budget = new Semaphore(BYTES_IN_FLIGHT)

export async function forEachBatch(
  batches: AsyncGenerator<string[]> | Generator<string[]>,
  work: (keys: string[]) => Promise<void>,
): Promise<void> {
  const worker = async (): Promise<void> => {
    for await (const keys of batches) await work(keys)
  }
  await Promise.all(Array.from({ length: BATCHES_IN_FLIGHT }, worker))
}

export async function visitKeys(
  source: Database,
  keys: readonly string[],
  visitor: KeyVisitor,
): Promise<void> {
  if (keys.length === 0) return
  const tasks: Promise<unknown>[] = []
  let [group, bytes]: [SmallKey[], number] = [[], 0]
  for (const one of await describeKeys(source, keys, (key, error) => visitor.failed(key, error))) {
    visitor.found?.(one)
    if (!seemsSmall(one)) tasks.push(visitPaged(one, visitor))
    else {
      group.push(one)
      bytes += one.pageBytes
      if (bytes < PIPELINE_BYTES_MAX) continue
      tasks.push(visitSmall(source, group, bytes, visitor))
      ;[group, bytes] = [[], 0]
    }
  }
  if (group.length > 0) tasks.push(visitSmall(source, group, bytes, visitor))
  await Promise.all(tasks)
}

async function visitSmall(
  source: Database,
  keys: readonly SmallKey[],
  bytes: number,
  visitor: KeyVisitor,
): Promise<void> {
  const left = await budget.run(async () => {
    const values = await readSmall(source, keys)
    const unread = keys.filter((_, at) => values[at] === null)
    return [...unread, ...(await visitor.small(values.filter((value) => value !== null)))]
  }, bytes)
  await Promise.all(left.map((one) => visitPaged(one, visitor)))
}

async function visitPaged(
  described: SourceKey,
  visitor: KeyVisitor,
  bytes: number = described.pageBytes,
  isRepeat = false,
): Promise<void> {
  try {
    await budget.run(() => visitor.paged(described), bytes + PAGED_KEY_BYTES + gatheredBytesOf(described))
  } catch (error) {
    if (!(error instanceof KeyError)) throw error
    if (error instanceof ReplyTooLarge && described.replyBytesMax < PAGE_REPLY_BYTES_MAX) {
      // The estimate was too low, so the key starts over with more memory.
      const replyBytesMax = Math.min(2 * Math.max(error.bytes, described.replyBytesMax), PAGE_REPLY_BYTES_MAX)
      return visitPaged({ ...described, replyBytesMax }, visitor, replyBytesMax / 2, isRepeat)
    }
    const length = isRepeat ? null : await lengthAfterExpiry(described, error)
    if (length !== null) return visitPaged({ ...described, length }, visitor, bytes, true)
    if (!isExpiring(described.deadline, described.source)) visitor.failed(described.key, error)
  }
}

/**
 * Resolves with the new length of a hash if the expiry of fields can explain the error, and otherwise with null. Fields that expire before
 * their page is read look like a change, and a temporary key goes if all the fields that it has so far expire.
 */
async function lengthAfterExpiry(
  { source, key, type, length }: SourceKey,
  error: KeyError,
): Promise<number | null> {
  if (type !== 'hash' || !(isChangeError(error) || error instanceof TemporaryKeyGone)) return null
  const now = Number(await source.send(['HLEN', key]).catch(nullForKeyError))
  return now > 0 && now <= length ? now : null
}
