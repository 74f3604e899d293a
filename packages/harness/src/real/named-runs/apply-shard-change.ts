// Changes the shards of a cluster under load, and waits until that is done.
import { type Cache, QuorateError } from '@quorate/client'
import type { ShardChange, SlotsView } from '@quorate/protocol'
import { setTimeout as sleep } from 'node:timers/promises'

const STEP_TIMEOUT_MS = 300_000
const POLL_MS = 250

/** Submits a shard change, and resolves when no slots remain to be moved. */
export async function applyShardChange(cache: Cache, change: ShardChange): Promise<void> {
  const endMs = performance.now() + STEP_TIMEOUT_MS
  await submit(cache, change, endMs)
  for (;;) {
    const slots = await cache.admin.view().then((view) => view.slots, nullOnQuorateError)
    if (slots != null && isSettled(slots)) return
    if (performance.now() > endMs)
      throw new Error(`slots are still moving after ${STEP_TIMEOUT_MS} ms: ${JSON.stringify(slots)}`)
    await sleep(POLL_MS)
  }
}

/**
 * Applies a change exactly once, even if nodes fail. Retrying is safe: applying the change makes its `basis` stale, so a duplicate is
 * rejected.
 */
async function submit(cache: Cache, change: ShardChange, endMs: number): Promise<void> {
  const view = await cache.admin.view().catch(nullOnQuorateError)
  if (view === null) return retry()
  for (let isRepeated = false; ; isRepeated = true) {
    try {
      await cache.admin.apply({ shards: change }, { basis: view.basis })
      return
    } catch (error) {
      if (!(error instanceof QuorateError)) throw error
      if (error.code === 'STALE') return isRepeated ? undefined : retry()
      if (performance.now() > endMs) throw error
      await sleep(POLL_MS)
    }
  }
  async function retry(): Promise<void> {
    if (performance.now() > endMs)
      throw new Error(
        `the shard change was not accepted within ${STEP_TIMEOUT_MS} ms: ${JSON.stringify(change)}`,
      )
    await sleep(POLL_MS)
    return submit(cache, change, endMs)
  }
}

/** Maps a `QuorateError` to null, because the node may have been killed and the caller will soon retry on another node. */
export function nullOnQuorateError(error: unknown): null {
  if (error instanceof QuorateError) return null
  throw error
}

const isSettled = ({ left, underWay, shards }: SlotsView): boolean =>
  left === 0 && underWay.length === 0 && shards.every(({ state }) => state !== 'planned')
