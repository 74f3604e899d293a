// Writes one saved collection into a cluster (docs/correctness.md, rule 38).
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import type { Change, Transacted } from '@quorate/client'
import type { CallOptions } from '@quorate/inspection'
import {
  COLLECTION_ID_BYTES,
  type CopiedEntry,
  encodeOwnerRecord,
  AS_PLAIN,
  ENTRY_CLASS,
  limits,
  ownerKey,
  pagePrefix,
  QuorateError,
  slotOf,
  withShiftedDeadlines,
  writeCollectionHeader,
} from '@quorate/protocol'
import type { CliCache } from '../context.ts'
import { PLACEHOLDER_ATTEMPTS_MAX, placeholderVersionOf } from '../connection/set-if-missing.ts'
import { headerOf } from './saved-collections.ts'

/** How long the garbage collector keeps pages that have no head yet. The pages of a killed restore occupy space for this long. */
const GRACE_MS = 120_000
/** Bounds the delay after Ctrl-C or a failure. If the release fails too, the grace period ends by itself. */
const RELEASE_TIMEOUT_MS = 2_000

export interface CollectionWriterDeps {
  readonly cache: Pick<CliCache, 'set' | 'transact'>
  readonly call: CallOptions
  readonly replaces: boolean
  /** Returns the cluster's current log clock in ms. */
  readonly clock: () => number
  /** How far `clock` is ahead of the wall clock, on which the saved deadlines are. Default: 0. */
  readonly clockLeadMs?: number
  /** The same for the log clock of a key's shard, on which the deadlines of fields are stored. Default: 0. */
  readonly clockLeadOf?: (key: Uint8Array) => number
}

export type CollectionOutcome = 'written' | 'present' | 'expired'

/**
 * The owner record comes first and the head last, so clients see all of the collection or nothing. Every write is conditional on the owner
 * record's version, so no page and no head is added after the collector has marked the collection as dead.
 */
export class CollectionWriter {
  readonly #deps: CollectionWriterDeps
  /**
   * A new id for the collection. The saved id may still be in use, even under another key after RENAME, and two collections with the same
   * id would share their pages.
   */
  readonly #id: Uint8Array
  readonly #head: CopiedEntry
  readonly #ownerKey: Uint8Array
  /** The state of the owner record. Null unless this writer has stored pages that have no head yet. */
  #owner: { readonly version: number; readonly keepUntil: number } | null = null

  constructor(deps: CollectionWriterDeps, head: CopiedEntry) {
    this.#deps = deps
    const header = headerOf(head) ?? assert.fail('the entry is not the head of a collection')
    this.#id = randomBytes(COLLECTION_ID_BYTES)
    this.#head = {
      ...head,
      value: Buffer.from(withShiftedDeadlines(deps.clockLeadOf?.(head.key) ?? 0, head.value, 1)),
    }
    writeCollectionHeader(this.#head.value.subarray(1), { ...header, id: this.#id })
    this.#ownerKey = ownerKey(slotOf(head.key), this.#id)
  }

  /** Writes some of the pages. Resolves with null if the caller should go on, and otherwise with the reason to skip the collection. */
  async add(pages: readonly CopiedEntry[]): Promise<CollectionOutcome | null> {
    if (this.#ttl() === 0) return 'expired'
    const now = this.#deps.clock()
    if (this.#owner === null || this.#owner.keepUntil - now < GRACE_MS / 2) {
      const keepUntil = now + GRACE_MS
      // The owner record is the only write, so the transaction's version is the record's.
      const { applied, version } = await this.#transactOnHead([
        this.#setOwner(keepUntil),
        ...this.#checkHead(),
      ])
      if (!applied) return this.#explainConflict()
      this.#owner = { version, keepUntil }
    }
    const check: Change = { op: 'check', key: this.#ownerKey, ifVersion: this.#owner.version }
    const { applied } = await this.#transact([check, ...this.#setPages(pages)])
    return applied ? null : this.#explainConflict()
  }

  /** Writes the last pages and the head. A small collection needs only this one transaction. */
  async finish(pages: readonly CopiedEntry[]): Promise<CollectionOutcome> {
    const ttl = this.#ttl()
    if (ttl === 0) return 'expired'
    const { key, value, pinned, entryClass } = this.#head
    const condition = this.#deps.replaces ? {} : { ifAbsent: true }
    const options = { ttl, evict: !pinned, [ENTRY_CLASS]: entryClass, ...condition }
    const head: Change = { op: 'set', key, value: value.subarray(1), ...options }
    const { applied } = await this.#transactOnHead([this.#setOwner(0), ...this.#setPages(pages), head])
    if (!applied) return this.#explainConflict()
    this.#owner = null
    return 'written'
  }

  /** Ends the grace period of an unfinished collection, so that its pages are freed now. It also runs after Ctrl-C, and never rejects. */
  async release(): Promise<void> {
    if (this.#owner === null) return
    await this.#deps.cache.transact([this.#setOwner(0)], { timeout: RELEASE_TIMEOUT_MS }).catch(() => null)
  }

  /** Runs a transaction that may require the key to be absent. It deletes a placeholder there, which readers treat as missing. */
  async #transactOnHead(changes: readonly Change[]): Promise<Transacted> {
    const { cache, call, replaces } = this.#deps
    const { key } = this.#head
    for (let attempt = 1; ; attempt += 1) {
      const result = await this.#transact(changes)
      if (result.applied || replaces || attempt === PLACEHOLDER_ATTEMPTS_MAX) return result
      const ifVersion = await placeholderVersionOf(cache, key, call)
      if (ifVersion === null) return result
      if (ifVersion > 0) await this.#transact([{ op: 'del', key, ifVersion }])
    }
  }

  /** Finds out why a transaction failed, because its result does not say which condition was violated. */
  async #explainConflict(): Promise<'present'> {
    if (this.#owner === null) return 'present'
    const { applied } = await this.#transact([
      { op: 'check', key: this.#ownerKey, ifVersion: this.#owner.version },
    ])
    if (applied) return 'present'
    throw new QuorateError(
      'TIMEOUT',
      'not-done',
      'the restore stalled for so long that the cluster discarded an unfinished collection',
    )
  }

  #checkHead(): Change[] {
    return this.#deps.replaces ? [] : [{ op: 'check', key: this.#head.key, ifAbsent: true }]
  }

  #setOwner(keepUntil: number): Change {
    const { key, pinned } = this.#head
    const value = encodeOwnerRecord({ key, isDead: false, keepUntil })
    const condition = this.#owner === null ? { ifAbsent: true } : { ifVersion: this.#owner.version }
    return { ...AS_PLAIN, op: 'set', key: this.#ownerKey, value, evict: !pinned, ...condition }
  }

  #setPages(pages: readonly CopiedEntry[]): Change[] {
    const prefix = pagePrefix(slotOf(this.#head.key), this.#id)
    return pages.map((page) => {
      const key = Buffer.concat([prefix, page.key.subarray(prefix.length)])
      return {
        ...AS_PLAIN,
        op: 'set',
        key,
        value: page.value.subarray(1),
        evict: !page.pinned && !this.#head.pinned,
      }
    })
  }

  /** Returns 0 if the collection has expired, and undefined if it has no deadline. */
  #ttl(): number | undefined {
    const { expiresAt } = this.#head
    const now = this.#deps.clock() - (this.#deps.clockLeadMs ?? 0)
    return expiresAt === 0 ? undefined : Math.max(0, Math.min(expiresAt - now, limits.ttlMs))
  }

  #transact(changes: readonly Change[]): Promise<Transacted> {
    return this.#deps.cache.transact(changes, this.#deps.call)
  }
}
