// The leader's record of the replies that its shard keeps in rows (docs/internals/programs.md, "Replies"). The state counts these rows like
// entries, so admission and eviction subtract their size. The table lasts for one term, and the next leader searches the rows.
import assert from 'node:assert/strict'
import { ownerKey } from '@quorate/protocol'
import { asError } from '@quorate/runtime'
import { isServed, keyName, type ShardState } from '@quorate/state-machine'
import type { ReplicaHost } from '../../../replication/group/host.ts'
import type { Replica } from '../../../replication/group/replica.ts'
import { type QuotaId, quotaIdOf } from '../../database-quotas.ts'
import type { MovingShard } from '../../moving-shard.ts'
import { findReplies, type FoundReply } from './reply-search.ts'

export interface StoredReply extends FoundReply {
  /** The size of the rows that the collector has not yet deleted. */
  bytes: number
  /** The size of the slot before the reply's log entry. Null once that entry is applied. */
  slotBytesBefore: number | null
  /** When the reply was last stored, found or read. Monotonic time in ms. */
  usedAt: number
  /** The number of unanswered programs that read or release the reply. */
  users: number
  /** True if the collector should free the rows before their time is up. Invariant: only if `mayDrop`. */
  isDropped: boolean
  /** The connection on which the reply's program arrived, if this leader knows it. */
  connection: object | null
}

export interface ReplyTableDeps {
  readonly host: Pick<ReplicaHost, 'now' | 'timers' | 'settings'>
  readonly replica: Replica<ShardState>
  readonly moving: Pick<MovingShard, 'entries'>
  /** Called when a reply is gone. */
  readonly removed: () => void
  /** Called when a search has ended. */
  readonly searched: () => void
}

interface Search {
  readonly quota: QuotaId
  /** The slots that the shard has served without a break since the search began. */
  readonly slots: Set<number>
  /** The owner records whose pages were deleted during the search, as after a cancelled slot move. Their measured sizes may be too high. */
  readonly outdated: Set<string>
}

const nameOf = (slot: number, id: Uint8Array): string => keyName(ownerKey(slot, id))

export class ReplyTable {
  readonly #deps: ReplyTableDeps
  /** By the name of the owner record. Invariant: the shard serves their slots. */
  readonly #replies = new Map<string, StoredReply>()
  readonly #searches = new Set<Search>()

  constructor(deps: ReplyTableDeps) {
    this.#deps = deps
  }

  /** Returns false while a search may find further replies. */
  isComplete(quota: QuotaId): boolean {
    for (const search of this.#searches) if (search.quota === quota) return false
    return true
  }

  repliesOf(quota: QuotaId): StoredReply[] {
    return [...this.#replies.values()].filter(({ slot }) => quotaIdOf(slot) === quota)
  }

  /** Returns the size of the known replies' rows in the state. */
  bytesOf(quota: QuotaId): number {
    let bytes = 0
    for (const reply of this.#replies.values())
      if (quotaIdOf(reply.slot) === quota) bytes += this.#appliedBytes(reply)
    return bytes
  }

  /** A reply's rows are the first effects of its log entry, so they account for the slot's growth between the parts. */
  #appliedBytes({ slot, bytes, slotBytesBefore }: StoredReply): number {
    if (slotBytesBefore === null) return bytes
    return Math.max(0, Math.min(bytes, this.#deps.replica.state.slotContent(slot).bytes - slotBytesBefore))
  }

  /** Adds the reply of the next log entry. The caller must call the returned function when that entry is applied or refused. */
  proposed(rows: FoundReply, connection: object | null): (isStored: boolean) => void {
    const reply = this.#add(rows)
    reply.slotBytesBefore = this.#deps.replica.state.slotContent(rows.slot).bytes
    reply.connection = connection
    return (isStored) => {
      reply.slotBytesBefore = null
      reply.usedAt = this.#deps.host.now()
      if (!isStored) this.#remove(reply)
    }
  }

  /** Notes that a program to read or release the reply has arrived. The caller must call the returned function when it is answered. */
  use(slot: number, id: Uint8Array): () => void {
    const reply = this.#replies.get(nameOf(slot, id))
    if (reply === undefined) return () => {}
    reply.users += 1
    reply.isDropped = false
    return () => {
      reply.users -= 1
      reply.usedAt = this.#deps.host.now()
    }
  }

  isDropped(slot: number, id: Uint8Array): boolean {
    return this.#replies.get(nameOf(slot, id))?.isDropped === true
  }

  /** Must be called as soon as the deletion of a collection's or reply's rows is applied. */
  freed(slot: number, id: Uint8Array, bytes: number): void {
    if (bytes === 0) return
    const name = nameOf(slot, id)
    for (const search of this.#searches) search.outdated.add(name)
    const reply = this.#replies.get(name)
    if (reply === undefined) return
    reply.bytes -= bytes
    if (reply.bytes <= 0) this.#remove(reply)
  }

  /** Searches slots that are new to this leader. */
  search(slots: readonly number[]): void {
    const { host, replica } = this.#deps
    const { state } = replica
    const searches = new Map<QuotaId, Search>()
    for (const slot of slots) {
      // A smaller slot holds at most the last rows of a released reply, so most shards have nothing to search.
      if (state.slotContent(slot).bytes <= host.settings.sessionReplyBytes) continue
      if (!isServed(state.slotOwner(slot).state)) continue
      const quota = quotaIdOf(slot)
      const search = searches.get(quota) ?? { quota, slots: new Set(), outdated: new Set() }
      searches.set(quota, search)
      search.slots.add(slot)
    }
    for (const search of searches.values())
      this.#run(search).catch((error: unknown) => replica.failed(asError(error)))
  }

  /** Forgets slots that the shard no longer serves. */
  forget(slots: readonly number[]): void {
    const gone = new Set(slots)
    for (const search of this.#searches) for (const slot of gone) search.slots.delete(slot)
    for (const reply of this.#replies.values()) if (gone.has(reply.slot)) this.#remove(reply)
  }

  /** Called when the replica stops leading. */
  clear(): void {
    this.#replies.clear()
    this.#searches.clear()
  }

  async #run(search: Search): Promise<void> {
    const { host, moving, searched } = this.#deps
    this.#searches.add(search)
    const pause = (): Promise<boolean> =>
      new Promise((resolve) => host.timers.endOfTurn(() => resolve(this.#searches.has(search))))
    for await (const found of findReplies(
      { moving, pause },
      [...search.slots].toSorted((left, right) => left - right),
    )) {
      const name = nameOf(found.slot, found.id)
      const isCurrent =
        this.#searches.has(search) && search.slots.has(found.slot) && !search.outdated.has(name)
      if (isCurrent && !this.#replies.has(name)) this.#add(found)
    }
    if (this.#searches.delete(search)) searched()
  }

  #add(rows: FoundReply): StoredReply {
    const name = nameOf(rows.slot, rows.id)
    assert(!this.#replies.has(name), 'two replies have the same id')
    const usedAt = this.#deps.host.now()
    const reply = { ...rows, slotBytesBefore: null, usedAt, users: 0, isDropped: false, connection: null }
    this.#replies.set(name, reply)
    return reply
  }

  #remove({ slot, id }: StoredReply): void {
    if (this.#replies.delete(nameOf(slot, id))) this.#deps.removed()
  }
}
