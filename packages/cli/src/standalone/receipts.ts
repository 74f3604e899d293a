// Tells the copies that `quorate redis --copy-keys` has written from all other keys of their database, so that a repeat replaces only those.
//
// Each transaction that writes copies also writes a *receipt*, whose value is the number of its other writes. The writes of a transaction
// get consecutive versions in the order of their keys, and the receipt comes last. It therefore names exactly the versions of these writes.
// A key that anybody else has written has another version, even if it has the name of a copy.
import { randomBytes } from 'node:crypto'
import type { Change } from '@quorate/client'
import type { CallOptions, InspectedEntry } from '@quorate/inspection'
import { limits, type PinnedDatabase, pinnedDatabaseOf, startsWith } from '@quorate/protocol'
import type { CliCache } from '../context.ts'
import { HintedError } from '../exit-code.ts'

/** Sorts after the keys of databases, owner records and pages. */
const MARK = Buffer.from('\0receipt{')
/** The receipts of a copy that nobody completes go after 30 days. */
const RECEIPT_TTL_MS = 30 * 86_400_000
/** An upper bound of the size of a receipt, which counts against the quota of its database. */
export const RECEIPT_BYTES = 128

type Versioned = Pick<InspectedEntry, 'key' | 'version'>

export interface CopyTargetDeps {
  /** Must use the `raw` codec. */
  readonly cache: Pick<CliCache, 'scan' | 'del' | 'transact'>
  readonly call: CallOptions
}

/** The hash tag puts a receipt into the slot of its database. */
const prefixOf = ({ number }: PinnedDatabase): Buffer => Buffer.concat([MARK, Buffer.from(`${number}}`)])

export const isReceipt = (key: Uint8Array): boolean => startsWith(key, MARK)

/** Adds a receipt to a transaction that writes a key of a database. Its changes must be `set` or `check`, with keys as bytes. */
export function withReceipt(changes: readonly Change[]): readonly Change[] {
  const writes = changes.filter(({ op }) => op === 'set')
  const database = writes.map(({ key }) => pinnedDatabaseOf(key as Uint8Array)).find(Boolean)
  if (database === undefined) return changes
  const key = Buffer.concat([prefixOf(database), Buffer.from(randomBytes(8).toString('hex'))])
  return [...changes, { op: 'set', key, value: writes.length, ttl: RECEIPT_TTL_MS, evict: false }]
}

/**
 * Writes an empty receipt under a fixed key, over that of any other run. A run does so before it deletes copies, so the returned function
 * rejects if another run may have deleted any since this call.
 */
export async function claimDatabase(
  { cache, call }: CopyTargetDeps,
  database: PinnedDatabase,
): Promise<() => Promise<void>> {
  const key = prefixOf(database)
  const claim: Change = { op: 'set', key, value: 0, ttl: RECEIPT_TTL_MS, evict: false }
  const { version } = await cache.transact([claim], call)
  return async () => {
    const { applied } = await cache.transact([{ op: 'check', key, ifVersion: version }], call)
    if (!applied)
      throw new HintedError('another run of this command has begun meanwhile', 'run only one at a time')
  }
}

/** The receipts of one database. */
export class Receipts {
  readonly #deps: CopyTargetDeps
  readonly #database: PinnedDatabase
  /** In ascending order of their versions. */
  readonly #receipts: readonly InspectedEntry[]

  private constructor(deps: CopyTargetDeps, database: PinnedDatabase, receipts: readonly InspectedEntry[]) {
    this.#deps = deps
    this.#database = database
    this.#receipts = receipts.toSorted((one, other) => one.version - other.version)
  }

  static async fetch(deps: CopyTargetDeps, database: PinnedDatabase): Promise<Receipts> {
    const receipts = await Array.fromAsync(scanSlot(deps, database, prefixOf(database)))
    return new Receipts(deps, database, receipts)
  }

  get isEmpty(): boolean {
    return this.#receipts.length === 0
  }

  /** Deletes the copies before their receipts, so that a repeat still knows them if this process is killed. */
  async deleteWithCopies(): Promise<void> {
    if (this.isEmpty) return
    const batch: Versioned[] = []
    for await (const { key, version } of scanSlot(this.#deps, this.#database))
      if (this.names(version) && batch.push({ key, version }) === limits.sectionCommands)
        await this.#delete(batch.splice(0))
    await this.#delete(batch)
    await this.delete()
  }

  async delete(): Promise<void> {
    for (let at = 0; at < this.#receipts.length; at += limits.sectionCommands)
      await this.#delete(this.#receipts.slice(at, at + limits.sectionCommands))
  }

  /** Returns true if the entry with this version is a copy that nobody has changed. */
  names(version: number): boolean {
    let [low, high] = [0, this.#receipts.length]
    while (low < high) {
      const middle = (low + high) >> 1
      if ((this.#receipts[middle]?.version ?? 0) > version) high = middle
      else low = middle + 1
    }
    const next = this.#receipts[low]
    return next !== undefined && next.version - version <= Number(next.value)
  }

  /** Spares a key that anybody has written since the scan. */
  async #delete(entries: readonly Versioned[]): Promise<void> {
    const { cache, call } = this.#deps
    await Promise.all(entries.map(({ key, version }) => cache.del(key, { ...call, ifVersion: version })))
  }
}

/** Scans the slot of a database, by default for the keys of the database. */
export const scanSlot = (
  { cache, call }: CopyTargetDeps,
  database: PinnedDatabase,
  prefix: Uint8Array = database.prefix,
): AsyncIterable<InspectedEntry> => cache.scan(prefix, { ...call, slots: [database.slot, database.slot] })
