// Brings single keys of the target up to date. A report names no database, so each key is looked up in all that are followed.
import { KeySet } from '@quorate/protocol'
import { kindOfKey } from '../client-lock.ts'
import type { Ends, Mapping } from '../copy-databases.ts'
import { batchesOf, Database } from '../database.ts'
import { forEachBatch } from '../key-reader.ts'
import type { PrefixSelection } from '../key-selection.ts'
import type { DatabasePair, Passes } from '../passes.ts'
import { KeyError } from '../resp.ts'
import { headerCommands, headerOf, isExpiring } from '../source-key.ts'
import { haveEqualGroups } from '../stream-pages.ts'
import { askSource, isImpossible } from '../sweep.ts'

export interface KeyUpdate {
  /** A key that has changed otherwise than by expiring, and is no hash; or null. */
  written: string | null
  /** A hash that the source has, or that was deleted in the target; or null. The expiry of a field is reported like a write. */
  hash: string | null
  /** Such a hash that was not found equal, or null. */
  unequalHash: string | null
  /** The keys that no followed database of the source has. */
  readonly absent: Set<string>
}

const BATCH_KEYS = 1_000

export class KeyUpdater {
  /** False while the mirror refuses to delete, because its reasons hold for single keys too. */
  mayDelete = false
  readonly #ends: Ends
  readonly #passes: Passes
  /** Resolves with false if the source may have lost its keys all at once. */
  readonly #isSourceIntact: () => Promise<boolean>
  /** By the number in the source. */
  readonly #sources = new Map<number, Database>()
  /** By the number in the source. Only the followed databases have one. */
  readonly #pairs = new Map<number, DatabasePair>()

  constructor(ends: Ends, passes: Passes, isSourceIntact: () => Promise<boolean>) {
    this.#ends = ends
    this.#passes = passes
    this.#isSourceIntact = isSourceIntact
  }

  get mappings(): Mapping[] {
    return [...this.#pairs.values()].map(({ source, target }) => ({ from: source.number, to: target.number }))
  }

  get targets(): Database[] {
    return [...this.#pairs.values()].map(({ target }) => target)
  }

  async follow({ from, to }: Mapping): Promise<void> {
    if (this.#pairs.has(from)) return
    const source = await this.#source(from)
    const target = await Database.open(this.#ends.to, to, this.#ends.call)
    this.#pairs.set(from, { source, target })
    await target.openForBulk()
  }

  /** Follows each of these databases that has one of the keys. It had no selected key at first, so all its keys get reported. */
  async followIfUsed(numbers: readonly number[], keys: readonly string[]): Promise<void> {
    for (const number of numbers.filter((one) => !this.#pairs.has(one)))
      for (const batch of chunksOf(keys)) {
        const answers = await askSource(await this.#source(number), batch)
        if (answers.some((answer) => answer !== false)) await this.follow({ from: number, to: number })
      }
  }

  async update(keys: readonly string[]): Promise<KeyUpdate> {
    const update: KeyUpdate = { written: null, hash: null, unequalHash: null, absent: new KeySet(keys) }
    for (const pair of this.#pairs.values())
      await forEachBatch(chunksOf(keys), async (batch) => {
        const { types, equal } = await this.#passes.update(pair, batch)
        for (const [key, type] of types) {
          update.absent.delete(key)
          noteChange(update, key, type, equal.has(key))
        }
        const gone = batch.filter((key) => !types.has(key) && !isImpossible(key))
        await this.#delete(pair, gone, update)
      })
    return update
  }

  /** Yields the streams of the followed databases and of `others`, which are followed if they have one. It scans all keys. */
  async *listStreams(selection: PrefixSelection, others: readonly number[]): AsyncGenerator<string> {
    for (const number of new Set([...this.#pairs.keys(), ...others]))
      for await (const keys of (await this.#source(number)).scan(selection, 'stream')) {
        await this.follow({ from: number, to: number })
        yield* keys
      }
  }

  /** Resolves with those of the streams whose groups differ or cannot be read. It reads none of their entries. */
  async withOtherGroups(streams: readonly string[]): Promise<string[]> {
    const keys: string[] = []
    for (const { source, target } of this.#pairs.values())
      await forEachBatch(chunksOf(streams), async (batch) => {
        const answers = await askSource(source, batch)
        const compare = async (key: string): Promise<void> => {
          if (!(await haveEqualGroups(source.nodeOf(key), target.nodeOf(key), key))) keys.push(key)
        }
        await Promise.all(batch.filter((_, at) => answers[at] !== false).map(compare))
      })
    return keys
  }

  close(): void {
    for (const database of [...this.#sources.values(), ...this.targets]) database.close()
  }

  async #source(number: number): Promise<Database> {
    const source =
      this.#sources.get(number) ?? (await Database.open(this.#ends.from, number, this.#ends.call))
    this.#sources.set(number, source)
    return source
  }

  /** As in a mirror, the locks of Quorate's client stay. */
  async #delete(pair: DatabasePair, keys: readonly string[], update: KeyUpdate): Promise<void> {
    const { target } = pair
    const headers = await target.pipeline(keys.map((key) => ({ key, commands: headerCommands(target, key) })))
    let isSourceIntact: Promise<boolean> | undefined
    const deleteOne = async (key: string, at: number): Promise<void> => {
      try {
        const [type, deadline] = headerOf(target, headers[at] ?? [])
        if (type === 'none' || !this.mayDelete) return
        if (!(await (isSourceIntact ??= this.#isSourceIntact()))) return
        if (target.isQuorate && (await kindOfKey(target, key)) !== 'data') return
        if (!isExpiring(deadline, target.nodeOf(key))) noteChange(update, key, type, false)
        const deleted = Number(await target.nodeOf(key).send(['DEL', key]))
        this.#passes.counts.deleted += deleted
      } catch (error) {
        if (!(error instanceof KeyError)) throw error
        this.#passes.failed(pair, key, 'skipped', error)
      }
    }
    await Promise.all(keys.map(deleteOne))
  }
}

function noteChange(update: KeyUpdate, key: string, type: string | null, isEqual: boolean): void {
  if (type !== 'hash') update.written = key
  else if (isEqual) update.hash = key
  else update.hash = update.unequalHash = key
}

function* chunksOf(keys: readonly string[]): Generator<string[]> {
  for (let at = 0; at < keys.length; at += BATCH_KEYS) yield* batchesOf(keys.slice(at, at + BATCH_KEYS))
}
