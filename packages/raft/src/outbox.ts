// Collects the output of one step, which is returned as `Effects` when the step ends.
import type { ReplicaId } from './configuration.ts'
import type { DropReason, Effects, ReadReady } from './effects.ts'
import type { EntryMeta } from './entry.ts'
import type { Envelope } from './message.ts'

/** The lists are never modified in place. Use `added` to get an extended copy. */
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

/** A shared empty list, so that a step allocates only for the effects that it produces. */
const nothing: readonly never[] = Object.freeze([])

export function added<Item>(list: readonly Item[], item: Item): readonly Item[] {
  return list === nothing ? [item] : [...list, item]
}

/** The shared result of every step that has no output and no change to report, which is about half of all steps. */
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

/** Returns true if the step produced no output, in which case the next step can reuse the outbox. */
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
