// Collects what one step has to say; at its end that becomes `Effects`.
import type { ReplicaId } from './configuration.ts'
import type { DropReason, Effects, ReadReady } from './effects.ts'
import type { EntryMeta } from './entry.ts'
import type { Envelope } from './message.ts'

/** Lists are never changed in place: `added` makes a longer one. */
export interface Outbox {
  send: readonly Envelope[]
  sendAfterPersist: readonly Envelope[]
  hardStateChanged: boolean
  /** Consecutive entries, to be persisted. */
  entries: readonly EntryMeta[]
  appended: readonly EntryMeta[]
  dropped: DropReason | null
  reads: readonly ReadReady[]
  readsDropped: readonly number[]
  snapshotWanted: readonly ReplicaId[]
}

/** Shared by all empty lists, so that a step allocates only for what it says. */
const nothing: readonly never[] = Object.freeze([])

export function added<Item>(list: readonly Item[], item: Item): readonly Item[] {
  return list === nothing ? [item] : [...list, item]
}

/** What a step returns that has nothing to say and changed nothing that a host follows, as half of all steps do. */
export const noEffects: Effects = Object.freeze({
  send: nothing,
  persist: null,
  sendAfterPersist: nothing,
  appended: nothing,
  dropped: null,
  commitIndex: null,
  reads: nothing,
  readsDropped: nothing,
  snapshotWanted: nothing,
  status: null,
})

/** True if a step had nothing to say, so that the next one can have its outbox. */
export function isEmpty(out: Outbox): boolean {
  return (
    out.send === nothing &&
    out.sendAfterPersist === nothing &&
    !out.hardStateChanged &&
    out.entries === nothing &&
    out.appended === nothing &&
    out.dropped === null &&
    out.reads === nothing &&
    out.readsDropped === nothing &&
    out.snapshotWanted === nothing
  )
}

export function newOutbox(): Outbox {
  return {
    send: nothing,
    sendAfterPersist: nothing,
    hardStateChanged: false,
    entries: nothing,
    appended: nothing,
    dropped: null,
    reads: nothing,
    readsDropped: nothing,
    snapshotWanted: nothing,
  }
}
