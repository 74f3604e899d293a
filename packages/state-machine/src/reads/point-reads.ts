// Reads individual keys from memory or from the store (rule 27). shard-read.ts describes how the host drives a read.
import { type Answer, KeyMap, type Position } from '@quorate/protocol'
import { limits, outcomeAtNode, slotOf, valueLength } from '@quorate/protocol'
import { assert } from '../assert.ts'
import { decodeEntryRow, isExpired } from '../entries/entry.ts'
import { keyName } from '../entries/key-name.ts'
import type { InMemoryEntries } from '../entries/in-memory-entries.ts'
import { rowKind } from '../rows/row-kind.ts'
import type { ShardCounts } from '../shard-counts.ts'
import { isServed } from '../slots/slot-owner.ts'
import type { SlotTable } from '../slots/slot-table.ts'
import type { ReadState, UseListener } from './read-state.ts'
import { absent, type ReadResult, resultOfEntry, resultOfRecord } from './read-result.ts'
import type { KeyLookup, ReadStep, ReadTicket } from './shard-read.ts'

/**
 * The maximum number of bytes that one read may fetch, estimated from the average entry size. The limit is several frames because actual
 * sizes vary.
 */
const FETCHED_BYTES_MAX = 16 * limits.frameBytes

export class PointReads {
  readonly #now: ReadState
  readonly #known: InMemoryEntries
  readonly #slots: SlotTable
  readonly #counts: ShardCounts
  readonly #policy: UseListener

  constructor(
    now: ReadState,
    known: InMemoryEntries,
    slots: SlotTable,
    counts: ShardCounts,
    policy: UseListener,
  ) {
    this.#policy = policy
    this.#now = now
    this.#known = known
    this.#slots = slots
    this.#counts = counts
  }

  begin(keys: readonly Uint8Array[], t: number, isInternal: boolean): ReadStep {
    const lookups: KeyLookup[] = []
    const missing: KeyLookup[] = []
    let bytes = 0
    for (const key of keys) {
      const hash = this.#known.hash(key)
      const result = this.#findAndCountUse(key, hash)
      if (result?.type === 'entry') bytes += valueLength(result.value)
      // Stop as soon as the values exceed one frame, to avoid copying further values that cannot be sent.
      if (bytes > limits.frameBytes) return { type: 'tooLarge' }
      const lookup = { key, hash, slot: slotOf(key), result }
      lookups.push(lookup)
      if (result === undefined && this.#slots.isServed(lookup.slot)) missing.push(lookup)
    }
    if (missing.length === 0) return this.#answerAll(lookups, t, isInternal)
    const { count, bytes: held } = this.#slots.totals
    if (missing.length > 1 && missing.length * (held / count) > FETCHED_BYTES_MAX) return { type: 'tooLarge' }
    const ticket: ReadTicket = {
      owner: this,
      t,
      isInternal,
      lookups,
      missing,
      releases: this.#now.releases,
      owners: lookups.map(({ slot }) => this.#slots.ownerOf(slot)),
    }
    return {
      type: 'fetch',
      ticket,
      rows: missing.map(({ slot, key }) => ({ kind: rowKind.entry, slot, key })),
    }
  }

  /** Looks up a key in memory. A hit protects the entry from eviction. Returns undefined if the store must be read. */
  #findAndCountUse(key: Uint8Array, hash: number): ReadResult | undefined {
    const { table, ref } = this.#known.locate(key, 0, key.length, hash)
    this.#known.clearLastResult()
    if (ref === 0) return this.#known.mayBeCold(hash) ? undefined : absent
    table.records.setVisited(ref, true)
    if (!table.records.isAbsent(ref)) this.#policy.used(hash)
    return resultOfRecord(table.records, ref)
  }

  complete(ticket: ReadTicket, rows: readonly (Uint8Array | undefined)[]): ReadStep {
    assert(ticket.owner === this, 'read ticket belongs to another state object')
    assert(
      rows.length === ticket.missing.length,
      `expected ${ticket.missing.length} rows, got ${rows.length}`,
    )
    const { t, lookups, isInternal } = ticket
    const isCurrent =
      ticket.releases === this.#now.releases &&
      lookups.every(({ slot }, at) => this.#slots.ownerOf(slot) === ticket.owners[at])
    if (!isCurrent)
      return this.begin(
        lookups.map(({ key }) => key),
        t,
        isInternal,
      )
    const fetched = new KeyMap<string, ReadResult>()
    for (const [at, { key, hash }] of ticket.missing.entries()) {
      const row = rows[at]
      // Ignore the fetched row if the key was written during the fetch. No checkpoint has finished since the fetch began, so any such write
      // is still in an overlay.
      if (this.#known.isDirty(key, hash)) continue
      const known = row === undefined ? null : decodeEntryRow(key, row)
      fetched.set(keyName(key), resultOfEntry(known))
      if (known !== null) this.#policy.used(hash)
      this.#known.cacheRow(key, hash, known)
    }
    return this.#answerAll(
      lookups.map((lookup) => {
        const dirty = this.#known.findDirty(lookup.key, lookup.hash)
        const clean = lookup.result ?? fetched.get(keyName(lookup.key))
        return { ...lookup, result: dirty === undefined ? clean : resultOfEntry(dirty) }
      }),
      t,
      isInternal,
    )
  }

  /** Builds the answers. At this point, a lookup has no result only if this shard does not serve its slot. */
  #answerAll(lookups: readonly KeyLookup[], wanted: number, isInternal: boolean): ReadStep {
    // The clock may have passed `wanted` while the read waited for a tick. Entries that expired since may have been swept, so the answer
    // must not claim an earlier time.
    const { clock, lastVersion: version } = this.#now
    const t = Math.max(wanted, clock)
    for (const { slot, result = absent } of lookups)
      if (hasExpired(result, t) && !hasExpired(result, clock) && this.#slots.isServed(slot))
        return { type: 'tick', t }
    const answers: Answer[] = []
    let position: Position | null = null
    for (const { key, slot, result = absent } of lookups) {
      const { state, epoch } = this.#slots.ownerOf(slot)
      if (position === null || position.epoch !== epoch) position = { epoch, version, t }
      answers.push(
        isServed(state)
          ? this.#answer(key, result, position, isInternal)
          : { type: 'refused', code: 'MOVED', position },
      )
    }
    return { type: 'answers', answers }
  }

  #answer(key: Uint8Array, found: ReadResult, position: Position, isInternal: boolean): Answer {
    const isFlushed = found.type === 'entry' && this.#slots.flushes.hides(key, found)
    const result = isFlushed || hasExpired(found, position.t) ? absent : found
    if (result.type === 'absent') this.#counts.misses += 1
    else this.#counts.hits += 1
    if (isInternal || outcomeAtNode(key, result.type === 'entry' ? result.value : null) === 'nothing')
      this.#counts[result.type === 'absent' ? 'internalMisses' : 'internalHits'] += 1
    else this.#now.onAccess?.(key, result.type === 'absent' ? 'miss' : 'hit')
    return { type: 'applied', position, result }
  }
}

const hasExpired = (result: ReadResult, t: number): boolean =>
  result.type === 'entry' && isExpired(result.expiresAt, t)
