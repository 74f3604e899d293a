// Reads of single keys, from memory or with rows of the store (rule 27; shard-read.ts says how a host goes on with them).
import type { Answer } from '@quorate/protocol'
import { limits, slotOf } from '@quorate/protocol'
import { assert } from '../assert.ts'
import { decodeEntryRow, type Entry, entryResult, isExpired, type Known } from '../entries/entry.ts'
import { keyName } from '../entries/key-name.ts'
import type { KnownEntries } from '../entries/known-entries.ts'
import { rowKind } from '../rows/row-kind.ts'
import type { SlotTable } from '../slots/slot-table.ts'
import type { Moment } from './moment.ts'
import type { ReadPlace, ReadStep, ReadTicket } from './shard-read.ts'

/** The most that one read fetches, by the average size of entries. It is several frames, as entries differ in size. */
const FETCHED_BYTES_MAX = 16 * limits.frameBytes

/** What reads have found, and what not. */
export interface ReadCounts {
  hits: number
  misses: number
}

export class PointReads {
  readonly #now: Moment
  readonly #known: KnownEntries
  readonly #slots: SlotTable
  readonly #counts: ReadCounts

  constructor(now: Moment, known: KnownEntries, slots: SlotTable, counts: ReadCounts) {
    this.#now = now
    this.#known = known
    this.#slots = slots
    this.#counts = counts
  }

  begin(keys: readonly Uint8Array[], t: number): ReadStep {
    const places: ReadPlace[] = []
    const missing: ReadPlace[] = []
    let bytes = 0
    for (const key of keys) {
      const hash = this.#known.hash(key)
      const known = this.#findUsed(key, hash)
      bytes += known?.value.length ?? 0
      // Every value is a copy.
      if (bytes > limits.frameBytes) return { type: 'tooLarge' }
      const place = { key, hash, slot: slotOf(key), known }
      places.push(place)
      if (known === undefined && this.#slots.isServed(place.slot)) missing.push(place)
    }
    if (missing.length === 0) return this.#answerAll(places, t)
    const { count, bytes: held } = this.#slots.totals
    if (missing.length > 1 && missing.length * (held / count) > FETCHED_BYTES_MAX) return { type: 'tooLarge' }
    const ticket: ReadTicket = {
      owner: this,
      t,
      places,
      missing,
      releases: this.#now.releases,
      owners: places.map(({ slot }) => this.#slots.ownerOf(slot)),
    }
    return {
      type: 'fetch',
      ticket,
      rows: missing.map(({ slot, key }) => ({ kind: rowKind.entry, slot, key })),
    }
  }

  /** Returns the entry for a read; undefined if the store must be read. */
  #findUsed(key: Uint8Array, hash: number): Known | undefined {
    const known = this.#known.findUsed(key, hash)
    return known === undefined && this.#known.hot.holdsAll ? null : known
  }

  complete(ticket: ReadTicket, rows: readonly (Uint8Array | undefined)[]): ReadStep {
    assert(ticket.owner === this, 'a read of another state object')
    assert(rows.length === ticket.missing.length, `${rows.length} rows for ${ticket.missing.length}`)
    const { t, places } = ticket
    const isCurrent =
      ticket.releases === this.#now.releases &&
      places.every(({ slot }, at) => this.#slots.ownerOf(slot) === ticket.owners[at])
    if (!isCurrent)
      return this.begin(
        places.map(({ key }) => key),
        t,
      )
    const fetched = new Map<string, Known>()
    for (const [at, { key, hash }] of ticket.missing.entries()) {
      const row = rows[at]
      // Everything written since the fetch began is in an overlay, as nothing was released.
      if (this.#known.isDirty(key, hash)) continue
      const known = row === undefined ? null : decodeEntryRow(key, row)
      fetched.set(keyName(key), known)
      this.#known.hot.remember(key, hash, known)
    }
    return this.#answerAll(
      places.map((place) => {
        const dirty = this.#known.findDirty(place.key, place.hash)
        const clean = place.known === undefined ? fetched.get(keyName(place.key)) : place.known
        return { ...place, known: dirty === undefined ? clean : dirty }
      }),
      t,
    )
  }

  /** An entry that is still unknown belongs to a slot that is not served. */
  #answerAll(places: readonly ReadPlace[], wanted: number): ReadStep {
    // The clock may have passed `wanted` while the read waited for a tick. Entries that expired since may have been swept, so the answer
    // must not claim an earlier time.
    const t = Math.max(wanted, this.#now.clock)
    for (const { slot, known = null } of places)
      if (known !== null && this.#expiresUntil(known, t) && this.#slots.isServed(slot))
        return { type: 'tick', t }
    return { type: 'answers', answers: places.map((place) => this.#answer(place, t)) }
  }

  #expiresUntil(entry: Entry, t: number): boolean {
    return isExpired(entry, t) && !isExpired(entry, this.#now.clock)
  }

  #answer({ slot, known = null }: ReadPlace, t: number): Answer {
    const position = { epoch: this.#slots.epoch(slot), version: this.#now.lastVersion, t }
    if (!this.#slots.isServed(slot)) return { type: 'refused', code: 'MOVED', position }
    if (known === null || isExpired(known, t)) {
      this.#counts.misses += 1
      return { type: 'applied', position, result: { type: 'absent' } }
    }
    this.#counts.hits += 1
    return { type: 'applied', position, result: entryResult(known) }
  }
}
