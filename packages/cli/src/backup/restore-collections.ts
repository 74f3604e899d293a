// The last step of a restore: writes the collections that have pages (docs/operations/backup.md, "Collections and queues").
import { type CopiedEntry, isLargeValueHead, QuorateError } from '@quorate/protocol'
import { type CollectionOutcome, CollectionWriter } from './collection-writer.ts'
import { hasTags } from './foreign-tags.ts'
import { sizeOf } from './format.ts'
import {
  isInOccupiedDatabase,
  recordRefusal,
  type RestoreCounts,
  type RestoreDeps,
} from './restore-entries.ts'
import { pagedCollections, type SavedCollection } from './saved-collections.ts'

/** A transaction is sent once it has this many pages or bytes (256 KiB). With one more page and the head, it stays below 3 MB. */
const BATCH_PAGES = 128
const BATCH_BYTES = 262_144
/** The final transactions of this many collections, or this many bytes (1 MiB), are sent together so that they share commits. */
const CONCURRENT_COLLECTIONS = 128
const CONCURRENT_BYTES = 1_048_576

/** The part of a collection that remains to be written: its head and its last pages. */
interface Remainder {
  readonly writer: CollectionWriter
  readonly pages: readonly CopiedEntry[]
  /** True if other pages are in the cluster already, where they are safe only for the grace period. */
  readonly hasStarted: boolean
}

/** Updates `counts` as it progresses. A collection counts as one written entry. */
export async function restoreCollections(work: RestoreDeps, counts: RestoreCounts): Promise<void> {
  const { source, checked, select } = work
  if (!checked.content.hasPages) return
  const isWanted = (head: CopiedEntry): boolean => select(head) === null && !isInOccupiedDatabase(work, head)
  const waiting: Remainder[] = []
  let bytes = 0
  for await (const collection of pagedCollections(source, checked.parts, isWanted)) {
    const remainder = await writeFullBatches(work, counts, collection)
    if (remainder === null) continue
    waiting.push(remainder)
    bytes = remainder.pages.reduce((sum, page) => sum + sizeOf(page), bytes + sizeOf(collection.head))
    if (!remainder.hasStarted && waiting.length < CONCURRENT_COLLECTIONS && bytes < CONCURRENT_BYTES) continue
    await finishAll(work, counts, waiting.splice(0))
    bytes = 0
  }
  await finishAll(work, counts, waiting)
}

/** Resolves with null if the collection was skipped or refused. */
async function writeFullBatches(
  work: RestoreDeps,
  counts: RestoreCounts,
  { head, pages }: SavedCollection,
): Promise<Remainder | null> {
  if (pages === null || !work.target.hasRoomFor(head)) {
    counts.unrestorable[pages === null ? 'incomplete' : 'tooLarge'] += 1
    return null
  }
  const writer = new CollectionWriter(work, head)
  const batch: CopiedEntry[] = []
  let [bytes, hasStarted] = [0, false]
  for await (const page of pages) {
    if (work.isForeign && !hasStarted && batch.length === 0 && beginsTaggedValue(head, page)) {
      counts.leftOut.tagged += 1
      return null
    }
    batch.push(page)
    bytes += sizeOf(page)
    if (batch.length < BATCH_PAGES && bytes < BATCH_BYTES) continue
    const hasEnded = await runStep(writer, counts, async () => {
      await throttle(work, batch)
      return writer.add(batch.splice(0))
    })
    if (hasEnded) return null
    bytes = 0
    hasStarted = true
  }
  return { writer, pages: batch, hasStarted }
}

/** The tags of a large value are in its first page, after the value's type and the mark of a page. */
const beginsTaggedValue = (head: CopiedEntry, firstPage: CopiedEntry): boolean =>
  isLargeValueHead(head.value, 1) && hasTags(firstPage.value.subarray(2))

async function finishAll(
  work: RestoreDeps,
  counts: RestoreCounts,
  remainders: readonly Remainder[],
): Promise<void> {
  // Wait for all of them even if one fails, so that each can release its pages before the client closes.
  const results = await Promise.allSettled(
    remainders.map(({ writer, pages }) => runStep(writer, counts, () => writer.finish(pages))),
  )
  for (const result of results) if (result.status === 'rejected') throw result.reason
  await throttle(
    work,
    remainders.flatMap(({ pages }) => pages),
  )
}

/** Resolves with true if the step ended the collection's restore, whose outcome is then counted. */
async function runStep(
  writer: CollectionWriter,
  counts: RestoreCounts,
  step: () => Promise<CollectionOutcome | null>,
): Promise<boolean> {
  try {
    const outcome = await step()
    if (outcome === null) return false
    counts[outcome] += 1
    await writer.release()
  } catch (error) {
    await writer.release()
    if (!(error instanceof QuorateError)) throw error
    recordRefusal(counts, error)
  }
  return true
}

async function throttle({ rateLimiter, sleep }: RestoreDeps, pages: readonly CopiedEntry[]): Promise<void> {
  const waitMs = rateLimiter.consume(pages)
  if (waitMs > 0) await sleep(waitMs)
}
