// Runs full scans concurrently with writes. Each key that a scan returns, or proves absent, is recorded as a read of that key.
import type { OperationEvent, Scanned } from '@quorate/client'
import { QuorateError, type ScanCursor, slotOf } from '@quorate/protocol'
import { cacheOf } from './cache-of.ts'
import type { Clients } from './clients.ts'
import { type Operation, readInPage } from '../history/history.ts'
import { type KeyedLoad, partOfCombined, startKeyed } from './keyed.ts'
import type { WorkloadShape } from '../history/plan.ts'
import type { Step, Worker } from './worker.ts'
import { requireCoverage, type Workload } from './workload.ts'

const SCANNERS = 2
const SCAN_EVERY_MS = 175

const shape: WorkloadShape = {
  registerKeys: 48,
  counterKeys: 8,
  briefKeys: 8,
  thinkMsMean: 10,
  weights: { get: 1, set: 4, cas: 1, incr: 1, del: 2 },
}

export const scan: Workload = {
  name: 'scan',
  about: 'full scans during writes; each page must be linearizable',
  needs: ['quorate'],
  simulated: partOfCombined,
  start: async (context) => {
    const load = await startKeyed(context, 'scan', shape)
    const { history } = await joinScanners(load)
    return { ...load, lacks: () => requireCoverage(history.length > 0, 'scan', 'no scan returned a page') }
  },
}

/** Starts clients that scan all entries now and then, and record a read for each key of the load. */
export function joinScanners(load: KeyedLoad): Promise<Clients> {
  const step: Step = async (worker) => {
    for (const read of await scanKeys(worker, load.keys())) worker.record(load.values.shortened(read))
  }
  return load.join(`${load.name}-scanner`, step, { count: SCANNERS, thinkMs: SCAN_EVERY_MS, bursts: null })
}

interface Key {
  readonly name: string
  readonly bytes: Uint8Array
  readonly slot: number
}

interface ShownPage {
  readonly event: OperationEvent
  readonly keys: readonly Key[]
  readonly callMs: number
  readonly returnMs: number
}

/**
 * Scans all entries. Each page is linearizable, so every key that it covers is recorded as a read at the page's position. If the scan
 * fails, the pages received so far are still used.
 */
async function scanKeys(
  { name: process, client, clock }: Worker,
  names: readonly string[],
): Promise<Operation[]> {
  const pages: ShownPage[] = []
  const left = new Set(
    names.map((name) => {
      const bytes = new TextEncoder().encode(name)
      return { name, bytes, slot: slotOf(bytes) }
    }),
  )
  let callMs = clock.nowMs()
  const observer = (event: OperationEvent): void => {
    if (event.result?.type !== 'page' || event.slots === undefined) return
    const returnMs = clock.nowMs()
    pages.push({ event, keys: takeCovered(left, event.slots, event.result.next), callMs, returnMs })
    callMs = returnMs
  }
  const shown = new Map<string, Scanned>()
  try {
    for await (const entry of cacheOf(client).scan('', { observer })) {
      if (shown.has(entry.key)) throw new Error(`a scan returned ${entry.key} twice`)
      shown.set(entry.key, entry)
    }
  } catch (error) {
    if (!(error instanceof QuorateError)) throw error
  }
  return pages.flatMap((page) => page.keys.map(({ name }) => readOf(process, name, shown.get(name), page)))
}

/** Removes from `left` and returns the keys that a page covers: the keys in the requested slots, up to the cursor of the next page. */
function takeCovered(left: Set<Key>, slots: Uint8Array, next: ScanCursor | null): Key[] {
  const isCovered = ({ slot, bytes }: Key): boolean =>
    ((slots[slot >> 3] ?? 0) & (1 << (slot & 7))) !== 0 &&
    (next === null || slot < next.slot || (slot === next.slot && Buffer.compare(bytes, next.after) <= 0))
  const covered = [...left].filter(isCovered)
  for (const key of covered) left.delete(key)
  return covered
}

function readOf(
  process: string,
  key: string,
  entry: Scanned | undefined,
  { event: { position, group }, callMs, returnMs }: ShownPage,
): Operation {
  const { value = null, version = null, expiresAt } = entry ?? {}
  const seen = { value: value as string | number | null, version }
  const read = readInPage({ process, key, seen, callMs, returnMs, position, shard: group })
  return expiresAt === undefined ? read : { ...read, expiresAt }
}
