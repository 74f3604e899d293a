// Tracks which keys of an outgoing slot change while its rows are copied (docs/internals/shards.md, "Large slots").
import { KeyMap, limits } from '@quorate/protocol'
import { keyFromName, keyName, type ShardState } from '@quorate/state-machine'

/** Tracking ends if the keys take more memory than this (64 MiB). The target then compares the whole slot. */
const MEMORY_BYTES_MAX = 67_108_864
/** The estimated memory for one key, besides its bytes. */
const KEY_OVERHEAD_BYTES = 100
/** Added to the size of each row, so that a backlog of many tiny rows does not look small. */
const ROW_OVERHEAD_BYTES = 64

type TrackedState = Pick<ShardState, 'changes' | 'pageChanges' | 'lastVersion' | 'slotOwner'>

export interface OutgoingSlot {
  readonly move: number
  readonly slot: number
}

export interface DirtyKey {
  readonly key: Uint8Array
  /** The shard's version at the key's last change. No two changes share a version. */
  readonly version: number
  /** The approximate size of the row. */
  readonly bytes: number
}

interface Tracking extends OutgoingSlot {
  /** The state being tracked. Installing a snapshot replaces this object without reporting the changes. */
  readonly state: TrackedState
  /** Every key of the slot whose last change has a version above `floor`, by name and in ascending order of versions. */
  readonly keys: Map<string, Omit<DirtyKey, 'key'>>
  floor: number
  rowBytes: number
  memoryBytes: number
}

/** Tracks one slot at a time. That is enough, because a shard has one outgoing move, and a move has one batch. */
export class DirtyKeys {
  readonly #shard: { readonly state: TrackedState; readonly leads: boolean }
  #tracking: Tracking | null = null

  constructor(shard: { readonly state: TrackedState; readonly leads: boolean }) {
    this.#shard = shard
  }

  /** While this is true, apply must report its changes. */
  get isTracking(): boolean {
    return this.#tracking !== null
  }

  /** Tracks all changes after the shard's current version. Returns false if the move has already frozen the slot or given it back. */
  track({ move, slot }: OutgoingSlot): boolean {
    const { state } = this.#shard
    if (!isBeforeFreeze(state, { move, slot })) return false
    // A delayed duplicate of the request must not discard the changes tracked so far.
    if (this.#trackingOf({ move, slot }) === null)
      this.#tracking = {
        move,
        slot,
        state,
        keys: new KeyMap(),
        floor: state.lastVersion,
        rowBytes: 0,
        memoryBytes: 0,
      }
    return true
  }

  /** Called after each applied log entry. */
  applied(): void {
    const tracking = this.#tracking
    if (tracking === null) return
    const { state, leads } = this.#shard
    const changes = [...state.changes, ...state.pageChanges].filter(({ slot }) => slot === tracking.slot)
    for (const { key, version, value } of changes.toSorted((left, right) => left.version - right.version)) {
      const name = keyName(key)
      const bytes = key.length + (value?.length ?? 0) + ROW_OVERHEAD_BYTES
      forget(tracking, name)
      tracking.keys.set(name, { version, bytes })
      tracking.rowBytes += bytes
      tracking.memoryBytes += name.length + KEY_OVERHEAD_BYTES
    }
    const owner = state.slotOwner(tracking.slot)
    const isMoving =
      isBeforeFreeze(state, tracking) || (owner.state === 'gone' && owner.move === tracking.move)
    if (!leads || !isMoving || tracking.memoryBytes > MEMORY_BYTES_MAX) this.#tracking = null
  }

  /**
   * Returns the first keys that changed after version `since`, about `bytesMax` of rows, and the size of all such rows. Forgets older
   * changes, which the target has. Returns null unless every change after `since` was tracked.
   */
  after(
    outgoing: OutgoingSlot,
    since: number,
    bytesMax: number,
  ): { readonly first: readonly DirtyKey[]; readonly totalBytes: number } | null {
    const tracking = this.#trackingOf(outgoing)
    if (tracking === null || since < tracking.floor) return null
    tracking.floor = since
    const first: DirtyKey[] = []
    let bytes = 0
    for (const [name, change] of tracking.keys) {
      if (change.version <= since) {
        forget(tracking, name)
        continue
      }
      first.push({ key: keyFromName(name), ...change })
      bytes += change.bytes
      if (bytes >= bytesMax || first.length === limits.movedRows) break
    }
    return { first, totalBytes: tracking.rowBytes }
  }

  #trackingOf({ move, slot }: OutgoingSlot): Tracking | null {
    const tracking = this.#tracking
    return tracking?.move === move && tracking.slot === slot && tracking.state === this.#shard.state
      ? tracking
      : null
  }
}

function isBeforeFreeze(state: TrackedState, { move, slot }: OutgoingSlot): boolean {
  const owner = state.slotOwner(slot)
  return owner.state === 'owned' && owner.lastMove < move
}

function forget(tracking: Tracking, name: string): void {
  const change = tracking.keys.get(name)
  if (change === undefined) return
  tracking.keys.delete(name)
  tracking.rowBytes -= change.bytes
  tracking.memoryBytes -= name.length + KEY_OVERHEAD_BYTES
}
