// Turns a whole scan into reads of a history, one for every key of a workload, also for keys that the scan should show and does not.
import type { Cache, OperationEvent, Scanned } from '@quorate/client'
import { type ScanPlace, slotOf } from '@quorate/protocol'
import type { Operation } from './history.ts'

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
 * Scans all entries. Each page is linearizable, so each key that it covers was read at its position. If the scan fails, the
 * pages before count.
 */
export async function scanKeys(
  cache: Cache,
  process: string,
  names: readonly string[],
  nowMs: () => number,
): Promise<Operation[]> {
  const pages: ShownPage[] = []
  const left = new Set(
    names.map((name) => {
      const bytes = new TextEncoder().encode(name)
      return { name, bytes, slot: slotOf(bytes) }
    }),
  )
  let callMs = nowMs()
  const observer = (event: OperationEvent): void => {
    if (event.result?.type !== 'page' || event.slots === undefined) return
    const returnMs = nowMs()
    pages.push({ event, keys: takeCovered(left, event.slots, event.result.next), callMs, returnMs })
    callMs = returnMs
  }
  const shown = new Map<string, Scanned>()
  try {
    for await (const entry of cache.scan('', { observer })) {
      if (shown.has(entry.key)) throw new Error(`a scan showed ${entry.key} twice`)
      shown.set(entry.key, entry)
    }
  } catch (error) {
    if (!(error instanceof Error && 'outcome' in error)) throw error
  }
  return pages.flatMap((page) => page.keys.map(({ name }) => readOf(process, name, shown.get(name), page)))
}

/** Takes the keys out of `left` that a page has covered: those of the slots that it was asked for, up to where the next one begins. */
function takeCovered(left: Set<Key>, slots: Uint8Array, next: ScanPlace | null): Key[] {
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
  return {
    process,
    type: 'ok',
    f: 'get',
    key,
    argument: null,
    expectedVersion: null,
    applied: false,
    seen: { value: value as string | number | null, version },
    ...(expiresAt === undefined ? {} : { expiresAt }),
    callMs,
    returnMs,
    position,
    inPage: true,
    shard: group,
    error: null,
  }
}
