// Runs a random history against the model, and compares every answer and every state on the way.
import assert from 'node:assert/strict'
import { type Answer, type Section, slotOf } from '@quorate/protocol'
import { expect } from 'vitest'
import type { AppliedEntry, CheckpointRow, ReadStep, RowScan } from '../../src/index.ts'
import { nameOf } from './key-names.ts'
import { ShardModel } from './model.ts'
import { plain } from './plain.ts'
import { type DelayedRead, foundFor, GROUP, payloadOf, StateTestReplica } from './replica.ts'
import { allKeys, type Step } from './scenario.ts'
import { isKept, type ModelEntry } from './model-entry.ts'

/** Bytes that no version would write. */
const garbage = Uint8Array.of(0xf7, 1, 2, 3)

export class ShardScenarioRun {
  readonly model: ShardModel
  readonly replica: StateTestReplica
  #onState: ((canonical: string, hash: string) => void) | null = null
  readonly #answers: string[] = []
  readonly #sections: Section[] = []
  #reads: DelayedRead[] = []
  #loading: (() => void) | null = null
  #stamp = 1_000
  /** Runs found their slots in epochs up to 9. */
  #newestMove = 10
  #lookedAhead: { readonly scan: RowScan; readonly rows: readonly CheckpointRow[] } | null = null

  /** Opens two sessions, of versions 1 and 2, and founds the slots of `keys`. */
  constructor(
    hotBytesMax: number,
    deadlineWindow?: number,
    keys: readonly Uint8Array[] = allKeys,
    group = GROUP,
  ) {
    this.model = new ShardModel(group)
    this.replica = new StateTestReplica(hotBytesMax, deadlineWindow, group)
    const open: Section = { kind: 'openSession', group, notAfter: Number.MAX_SAFE_INTEGER }
    this.#entry('commands', 0, [open, open, foundFor(keys, 4, group)])
  }

  /** Appends a log entry, and returns the answers of its sections, which are the model's. */
  append(elapsed: number, ...sections: readonly Section[]): readonly (readonly Answer[])[] {
    return this.#entry('commands', elapsed, sections)
  }

  /** Reports the current state and each later one. The model's text is expensive, so it is made only for a listener. */
  watchStates(listener: (canonical: string, hash: string) => void): void {
    this.#onState = listener
    this.#compare()
  }

  step(step: Step): void {
    switch (step.do) {
      case 'entry':
        this.#entry(step.type, step.elapsed, step.sections)
        return
      case 'again': {
        const section = this.#sections[step.which % this.#sections.length]
        if (section !== undefined) this.#entry('commands', step.elapsed, [section])
        return
      }
      case 'freeze':
        return this.replica.checkpointOpen ? undefined : this.replica.freeze()
      case 'write':
        return this.replica.write(step.count)
      case 'release':
        return this.replica.checkpointOpen ? this.replica.release() : undefined
      case 'restart':
        return this.#restart()
      case 'read':
        return this.#read(step.keys, step.ahead)
      case 'fetch':
        return this.#fetch(this.#reads[step.which])
      case 'complete':
        return this.#complete(this.#reads[step.which])
      case 'lookAhead': {
        const scan = this.replica.state.lookAhead()
        if (scan !== null) this.#lookedAhead = { scan, rows: this.replica.scan(scan) }
        return
      }
      case 'lookedAhead':
        this.#lookedAhead?.scan.complete(this.#lookedAhead.rows)
        this.#lookedAhead = null
        this.#compareEarliest()
        return
      case 'evict':
        return this.#evict(step)
      case 'load':
        for (let half = 0; half < step.halves; half++) this.#load(step.rowsMax)
        return this.#compareMemory()
      case 'quota':
        this.replica.hotBytesMax = step.bytes
        this.replica.state.cache.trim()
        return this.#compareMemory()
      case 'slots':
        return this.#moveSlots(step)
    }
  }

  /** Does a step of the newest move, of the next one, or of an older one. */
  #moveSlots({ what, which, keys, deadlines, fits, isAlone }: Extract<Step, { do: 'slots' }>): void {
    if (which === 'next') this.#newestMove += 1
    const move = which === 'older' ? Math.max(1, this.#newestMove - 1) : this.#newestMove
    const slots = [...new Set(keys.map(slotOf))].toSorted((left, right) => left - right)
    const common = { group: GROUP, move, slots }
    const { clock, lastVersion } = this.model
    const tick: Section = { kind: 'tick', group: GROUP }
    const section = ((): Section => {
      if (what === 'purge') return { kind: 'purge', ...common, keys }
      if (what === 'stage') {
        const entries = keys.slice(1).map((key, at) => ({
          key,
          version: lastVersion + at + 1,
          value: { type: 'integer', integer: at } as const,
          expiresAt: deadlines[at] === undefined ? 0 : clock + deadlines[at],
          pinned: at % 3 === 2,
          entryClass: ([undefined, 'kept', 'loaded'] as const)[(at + move) % 3],
        }))
        return { kind: 'stage', group: GROUP, move, entries, absent: keys.slice(0, 1) }
      }
      const none = { kind: 'move', ...common, digests: [], lastVersion: 0, clock: 0 } as const
      if (what === 'doubt') return { ...none, step: 'fence', move: 2 ** 52 + move }
      const step = { ...none, step: what }
      if (what === 'own') return { ...step, lastVersion: lastVersion + 5 }
      if (what !== 'accept') return step
      const digests = slots.map((slot, at) => {
        const seal = this.model.sealOf(slot)
        return fits || at > 0 ? seal : { ...seal, low: (seal.low ^ 1) >>> 0 }
      })
      return { ...step, digests, lastVersion: lastVersion + 5, clock: clock + 20 }
    })()
    this.#entry('commands', 10, isAlone ? [section] : [tick, section])
    for (const slot of slots) {
      const { state, move: of, epoch, last: lastMove } = this.model.ownerOf(slot)
      expect(this.replica.state.slotOwner(slot)).toEqual({ state, move: of, epoch, lastMove })
      expect(this.replica.state.slotContent(slot).count).toBe(this.model.entriesOf(slot).length)
    }
  }

  /** Nothing happens between the choice and the eviction, so each victim goes, unless its version is from the small queue and outdated. */
  #evict({ count, limit }: Extract<Step, { do: 'evict' }>): void {
    const { eviction, stats, cache } = this.replica.state
    eviction.setUsage({ ...stats, limit, isLeader: count > 1 })
    const { holdsAll } = cache
    const victims = this.replica.findVictims({ bytes: Infinity, count, isUrgent: true }) ?? []
    const current = victims.filter(({ key, version }) => this.model.entries[nameOf(key)]?.version === version)
    if (holdsAll || limit === 0) expect(current).toEqual(victims)
    if (victims.length === 0) return
    this.#entry('commands', 0, [{ kind: 'evict', group: GROUP, victims }])
    expect(this.replica.state.removals).toHaveLength(current.length)
  }

  /** Begins a page of loading, or completes the one that was begun. */
  #load(rowsMax: number): void {
    const { cache } = this.replica.state
    const complete = this.#loading
    this.#loading = null
    if (complete !== null) return complete()
    if (!cache.needsLoad) return
    const page = cache.beginLoad()
    const walked = this.replica.walkAtMost(page.walk, rowsMax)
    this.#loading = () => page.complete(walked)
  }

  /** Checks every answer that the shard gives without asking the store, which it does for a key that is not among the cold keys. */
  #compareMemory(): void {
    const { clock } = this.model
    for (const key of allKeys) {
      const step = this.replica.state.beginRead([key], clock)
      if (step.type !== 'fetch') this.#end(step, [key], clock)
    }
  }

  #entry(
    type: AppliedEntry['type'],
    elapsed: number,
    sections: readonly Section[] | null,
  ): readonly (readonly Answer[])[] {
    this.#stamp = Math.max(0, this.#stamp + elapsed)
    const payload = sections === null ? garbage : payloadOf(sections)
    const expected = plain(this.model.apply({ stamp: this.#stamp, sections }))
    const answers = this.replica.append({ type, stamp: this.#stamp, payload })
    assert.equal(plain(answers), expected)
    assert.equal(plain(this.replica.state.removals), plain(this.model.removals))
    this.#answers.push(expected)
    this.#sections.push(...(sections ?? []))
    this.#compare()
    return answers
  }

  #compare(): void {
    const { state } = this.replica
    assert.equal(state.clock, this.model.clock)
    assert.equal(state.lastVersion, this.model.lastVersion)
    assert.equal(state.isTracked, this.model.isTracked)
    assert.equal(state.isWatched, this.model.isWatched)
    assert.equal(state.noevictionEpoch, this.model.noevictionEpoch)
    assert.deepEqual(state.stats, {
      slots: Object.keys(this.model.slots).length,
      keys: this.model.entriesOf('served').length,
      bytes: this.#bytesOf('served', () => true),
      pinnedBytes: this.#bytesOf('served', ({ pinned }) => pinned),
      unservedBytes: this.#bytesOf('strange', () => true),
      sessions: Object.keys(this.model.sessions).length,
    })
    if (!state.cache.needsLoad) assert.equal(state.eviction.keptBytes, this.#bytesOf('served', isKept))
    this.#compareEarliest()
    const hash = state.stateHash()
    this.#onState?.(this.model.canonical(), hash)
  }

  #bytesOf(which: 'served' | 'strange', counts: (entry: ModelEntry) => boolean): number {
    return this.model
      .entriesOf(which)
      .filter(([, entry]) => counts(entry))
      .reduce((sum, [name, { value }]) => {
        const length = value.type === 'integer' ? 9 : value.bytes.length + 1
        return sum + name.length / 2 + 64 + length
      }, 0)
  }

  /** Compares the deadline by which a leader plans its next sweep. */
  #compareEarliest(): void {
    const { earliestDeadline } = this.replica.state
    if (earliestDeadline === 'unknown') return
    const deadlines = this.model.entriesOf('served').map(([, { deadline }]) => deadline)
    const least = Math.min(...deadlines.filter((deadline) => deadline !== 0))
    assert.equal(earliestDeadline ?? Infinity, least)
  }

  #restart(): void {
    for (const [index, answers] of this.replica.restart())
      assert.equal(plain(answers), this.#answers[index - 1])
    this.#reads = []
    this.#lookedAhead = null
    this.#loading = null
    this.#compare()
  }

  #read(keys: readonly Uint8Array[], ahead: number): void {
    const t = Math.max(0, this.model.clock + ahead)
    const step = this.replica.state.beginRead(keys, t)
    if (step.type !== 'fetch') this.#end(step, keys, t)
    else this.#reads.push({ keys, t, ticket: step.ticket, rows: step.rows, values: [] })
  }

  #fetch(read: DelayedRead | undefined): void {
    const row = read?.rows[read.values.length]
    if (row !== undefined) read?.values.push(this.replica.get(row))
  }

  #complete(read: DelayedRead | undefined): void {
    if (read === undefined) return
    while (read.values.length < read.rows.length) this.#fetch(read)
    const step = this.replica.state.completeRead(read.ticket, read.values)
    if (step.type !== 'fetch') {
      this.#end(step, read.keys, read.t)
      this.#reads = this.#reads.filter((other) => other !== read)
    } else {
      Object.assign(read, { ticket: step.ticket, rows: step.rows, values: [] })
    }
  }

  #end(step: Exclude<ReadStep, { type: 'fetch' }>, keys: readonly Uint8Array[], t: number): void {
    assert.equal(plain(step.type === 'answers' ? step.answers : null), plain(this.model.read(keys, t)))
  }

  /** Ends every waiting read, and reads every key once more. */
  finish(keys: readonly Uint8Array[]): void {
    while (this.#reads.length > 0) this.#complete(this.#reads[0])
    this.#loading?.()
    this.#loading = null
    this.replica.settle()
    expect(plain(this.replica.read(keys, this.model.clock))).toBe(
      plain(this.model.read(keys, this.model.clock)),
    )
  }
}
