// Applies committed entries to a state machine, starting from a checkpoint. Rows come from the store while recording, and from the
// recording during a replay.
import type { ReplicatedState, RowKey, RowScan } from '@quorate/state-machine'
import type { LogEntry, StateRow, StateStore } from '@quorate/storage'
import { rowsBeforeEntries, stateFrom } from '../control/hosting/restore-state.ts'
import type { MachineEnd, MachineRecording, StoreRead } from './recording.ts'
import { BadRecordingError } from './recording.ts'

/** The number of entries applied before yielding to the event loop. They take 1 to 2 ms. */
const ENTRIES_PER_YIELD = 16

/** The source of the rows that a state machine reads. */
export interface MachineRowSource {
  /** Returns the rows that precede the user entries: slots and sessions, or the map. */
  beginning(): Promise<readonly StateRow[]>
  /** Returns the values, in the order of the keys. */
  rows(keys: readonly RowKey[]): Promise<readonly (Uint8Array | undefined)[]>
  scan(from: RowScan): Promise<readonly Pick<StateRow, 'key' | 'value'>[]>
}

/** Reads the store, and adds everything that it returns to `reads`. */
export function recordedStore(
  store: StateStore,
  replica: { readonly group: number; readonly generation: number },
  reads: StoreRead[],
): MachineRowSource {
  const { group, generation } = replica
  return {
    async beginning() {
      const rows = await rowsBeforeEntries(store, group, generation)
      reads.push({ type: 'beginning', rows })
      return rows
    },
    async rows(keys) {
      const values = await store.getMany(group, generation, keys)
      reads.push({ type: 'rows', values: values.map((value) => value ?? null) })
      return values
    },
    async scan(from) {
      const rows = await store.scan(group, generation, from)
      reads.push({ type: 'scan', rows: rows.map(({ key, value }) => ({ key, value })) })
      return rows
    },
  }
}

/** Replays recorded reads instead of reading the store. Each read returns its recorded result. */
export function replayedStore(reads: readonly StoreRead[]): MachineRowSource {
  let at = 0
  const next = <Type extends StoreRead['type']>(type: Type): Extract<StoreRead, { type: Type }> => {
    const read = reads[at]
    at += 1
    if (read?.type !== type)
      throw new BadRecordingError(`recorded store read ${at} is ${read?.type ?? 'missing'}, expected ${type}`)
    return read as Extract<StoreRead, { type: Type }>
  }
  return {
    beginning: async () => next('beginning').rows,
    rows: async () => next('rows').values.map((value) => value ?? undefined),
    scan: async () => next('scan').rows,
  }
}

/** Applies the entries. Awaits `yieldToEventLoop` periodically, so that a live node can do other work. */
export async function runMachine(
  group: number,
  { clusterId, head, entries }: Pick<MachineRecording, 'clusterId' | 'head' | 'entries'>,
  source: MachineRowSource,
  yieldToEventLoop: () => Promise<void>,
): Promise<MachineEnd> {
  const rows = head === null ? [] : await source.beginning()
  const state = stateFrom(group, clusterId, head, rows, {})
  for (const [at, entry] of entries.entries()) {
    if (at % ENTRIES_PER_YIELD === 0) await yieldToEventLoop()
    let broken = await applyOne(state, entry, source)
    while (broken === null && state.isPartlyApplied === true) {
      await yieldToEventLoop()
      broken = await applyOne(state, entry, source)
    }
    if (broken !== null) return { appliedIndex: state.appliedIndex, stateHash: null, broken }
  }
  return { appliedIndex: state.appliedIndex, stateHash: state.stateHash(), broken: null }
}

/**
 * Applies one entry. Returns the state machine's error message, or null on success. An error from `source` rejects instead, because it is
 * not the state machine's fault.
 */
async function applyOne(
  state: ReplicatedState,
  entry: LogEntry,
  source: MachineRowSource,
): Promise<string | null> {
  let prefetched = tryCatch(() => state.prefetch(entry))
  while (prefetched.broken === null && state.scan !== null) {
    const { scan } = state
    const rows = await source.scan(scan)
    const { broken } = tryCatch(() => scan.complete(rows))
    prefetched = broken === null ? tryCatch(() => state.prefetch(entry)) : { broken }
  }
  if (prefetched.broken !== null) return prefetched.broken
  const keys = prefetched.result
  const rows = keys.length === 0 ? [] : await source.rows(keys)
  return tryCatch(() => state.apply(entry, rows)).broken
}

type ResultOrError<Result> = { readonly broken: null; readonly result: Result } | { readonly broken: string }

function tryCatch<Result>(run: () => Result): ResultOrError<Result> {
  try {
    return { broken: null, result: run() }
  } catch (error) {
    return { broken: String(error) }
  }
}
