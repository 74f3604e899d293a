// Lists the keys of a database that is one slot as of one moment, while its writes go on (docs/internals/redis-port.md, "Whole
// databases").
//
// Each page of a listing shows a moment of its own. If the shard has changed between two pages, the port watches the keys, lists them
// again, and corrects the listing by the changes up to a moment after its last page. A key that expires meanwhile counts as its page saw it.
import { QuorateError } from '@quorate/client'
import { EMPTY_BUFFER, prefixOf } from '@quorate/redis-commands'
import { isDataKind, type KindWatch, slotOf } from '@quorate/protocol'
import type { SlotRange } from '../cluster/topology.ts'
import type { Context } from '../context.ts'
import { nameOf } from './key-read.ts'
import { type NameFilter, listNames } from './list-names.ts'

/** A watch outlasts any outage, so the port gives it as long as a call has. */
const WATCH_TIMEOUT_MS = 5_000

/** Returns the names that match a pattern. */
export type Matching = (names: readonly Buffer[]) => Promise<Buffer[]>

/** Resolves with null if the watch has missed changes, as it does at a flush or at a transaction that exceeds a frame. */
export async function namesAtOneMoment(
  context: Context,
  filter: NameFilter,
  matching: Matching,
): Promise<Buffer[] | null> {
  return (await namesIfUnchanged(context, filter, matching)) ?? namesWithChanges(context, filter, matching)
}

/** A watch makes every replica keep its recent changes for minutes, so a small or idle database does without one. */
async function namesIfUnchanged(
  context: Context,
  filter: NameFilter,
  matching: Matching,
): Promise<Buffer[] | null> {
  const found: Buffer[] = []
  let first: number | undefined
  for await (const { names, version } of listNames(context, filter, ownSlot(context))) {
    if (version !== (first ??= version)) return null
    for (const name of await matching(names)) found.push(name)
  }
  return found
}

async function namesWithChanges(
  context: Context,
  filter: NameFilter,
  matching: Matching,
): Promise<Buffer[] | null> {
  const { cache, client } = context
  const prefix = prefixOf(client.database)
  const watch = cache.watchKinds(Buffer.concat([prefix, filter.literalPrefix ?? EMPTY_BUFFER]))
  try {
    await inTime(watch.ready, context)
    const following = changesOf(watch, prefix.length)
    // The listing may fail first, and nobody would then await the changes.
    following.catch(() => undefined)
    const listed: Buffer[] = []
    for await (const { names } of listNames(context, filter, ownSlot(context)))
      for (const name of await matching(names)) listed.push(name)
    watch.requestCurrent()
    const changes = await inTime(following, context)
    if (changes === null) return null
    const found: Buffer[] = []
    await client.slice.forEach(listed, (name) => void (changes.has(nameOf(name)) || found.push(name)))
    return found.concat(await matching([...changes.values()].filter((name) => name !== null)))
  } finally {
    await watch.return()
  }
}

/** Resolves with each changed name, or with null in its place if the key is gone at the end. Resolves with null after a gap. */
async function changesOf(watch: KindWatch, prefixBytes: number): Promise<Map<string, Buffer | null> | null> {
  const changes = new Map<string, Buffer | null>()
  for await (const event of watch) {
    if (!('key' in event)) return event.type === 'current' ? changes : null
    const name = Buffer.from(event.key.subarray(prefixBytes))
    changes.set(nameOf(name), event.type === 'set' && isDataKind(event.value) ? name : null)
  }
  throw new QuorateError('CLOSED', 'not-done', 'the node is stopping')
}

function inTime<Result>(promise: Promise<Result>, { runtime }: Context): Promise<Result> {
  return new Promise((resolve, reject) => {
    const timer = runtime.timers.after(WATCH_TIMEOUT_MS, () =>
      reject(new QuorateError('TIMEOUT', 'not-done', "the shard's leader has not answered")),
    )
    void promise.then(resolve, reject).finally(() => timer.cancel())
  })
}

function ownSlot({ client }: Context): SlotRange[] {
  const slot = slotOf(prefixOf(client.database))
  return [{ first: slot, last: slot }]
}
