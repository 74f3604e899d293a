// The test environment that each implementation provides to the conformance suite: a disk that outlives the store, and ways to corrupt it.
import type { RawRow } from '../rows/engine.ts'
import { KEY_PREFIX_BYTES, parseKeyPrefix, SYSTEM_GROUP } from '../rows/key.ts'
import type { DirectoryLock, ReplicaHead, StateChange, StateRow, StateStore } from '../state-store.ts'

/** One store directory, with methods for opening it and injecting faults. */
export interface StateStoreWorld {
  open(dirId?: string): Promise<StateStore>
  /** Locks the data directory that contains the store. */
  lock(): Promise<DirectoryLock>
  /** Simulates a crash of the process that has the store open. Nothing is closed, and a batch in flight may or may not be written. */
  crash(): Promise<void>
  /** Returns the raw keys and values, including checksums. The store must be closed. */
  rows(): Promise<readonly RawRow[]>
  /** Overwrites a raw row, bypassing all checks. Null deletes the row. The store must be closed. */
  tamper(key: Uint8Array, sealed: Uint8Array | null): Promise<void>
  dispose(): Promise<void>
}

/** Creates a test environment. `seed` determines all of its random behaviour. */
export type CreateStateStoreWorld = (seed: number) => Promise<StateStoreWorld>

export async function inWorld(
  create: CreateStateStoreWorld,
  seed: number,
  test: (world: StateStoreWorld) => Promise<void>,
): Promise<void> {
  const world = await create(seed)
  try {
    await test(world)
  } finally {
    await world.dispose()
  }
}

export function text(value: string): Uint8Array {
  return new Uint8Array(Buffer.from(value))
}

export function row(key: string, value: string, kind = 1, slot = 7): StateRow {
  return { kind, slot, key: text(key), value: text(value) }
}

export function deleted(key: string, kind = 1, slot = 7): StateChange {
  return { kind, slot, key: text(key), value: null }
}

export function head(group: number, generation: number, appliedIndex: number): ReplicaHead {
  return {
    group,
    incarnation: 11,
    generation,
    appliedIndex,
    appliedTerm: 3,
    configuration: { voters: [11, 12, 13], outgoing: [11, 14], learners: [15], learnersNext: [14] },
    configurationIndex: 2,
    machine: text(`machine of ${group} at ${appliedIndex}`),
  }
}

/** Returns all rows of a generation as `key=value`, in the store's order. */
export async function contents(store: StateStore, group: number, generation: number): Promise<string[]> {
  const snapshot = store.openSnapshot(group, generation)
  const found: string[] = []
  try {
    for (let page = await snapshot.next(64); page.length > 0; page = await snapshot.next(64)) {
      for (const each of page)
        found.push(`${Buffer.from(each.key).toString()}=${Buffer.from(each.value).toString()}`)
    }
  } finally {
    await snapshot.close()
  }
  return found
}

/** Returns one value as text; undefined if there is no row. */
export async function valueOf(
  store: StateStore,
  group: number,
  generation: number,
  key: string,
): Promise<string | undefined> {
  const [value] = await store.getMany(group, generation, [row(key, '')])
  return value === undefined ? undefined : Buffer.from(value).toString()
}

/** Returns the stored row of a user key. */
export async function storedRow(world: StateStoreWorld, group: number, key: string): Promise<RawRow> {
  return findRow(
    world,
    (raw) =>
      parseKeyPrefix(raw)?.group === group && Buffer.from(raw).subarray(KEY_PREFIX_BYTES).toString() === key,
  )
}

/** Returns the store's internal row with the given kind and slot. */
export async function storedSystemRow(world: StateStoreWorld, kind: number, slot: number): Promise<RawRow> {
  return findRow(world, (raw) => {
    const place = parseKeyPrefix(raw)
    return place?.group === SYSTEM_GROUP && place.kind === kind && place.slot === slot
  })
}

export function flipped(bytes: Uint8Array, at: number): Uint8Array {
  const copy = new Uint8Array(bytes)
  copy[at] = (copy[at] ?? 0) ^ 0x10
  return copy
}

async function findRow(world: StateStoreWorld, matches: (key: Uint8Array) => boolean): Promise<RawRow> {
  const found = (await world.rows()).find(([key]) => matches(key))
  if (found === undefined) throw new Error('the row that the test wants to corrupt does not exist')
  return found
}
