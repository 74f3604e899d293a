/**
 * Slots that move between real state machines, while clients count. What may be sent, and when, is what docs/internals/shards.md says
 * ("Moving slots"); whatever was sent may arrive late, again, in other batches, or never. Each shard compares itself with the naive model at
 * every step; this world checks what concerns several shards at once.
 */
import assert from 'node:assert/strict'
import type { Answer, Section, SlotDigest, StagedEntry } from '@quorate/protocol'
import { expect } from 'vitest'
import { createScrub } from '../../src/index.ts'
import { nameOf } from './key-names.ts'
import { plain } from './plain.ts'
import { ShardScenarioRun } from './run-scenario.ts'
import { counterOf, CountingClients, Dice, type Event, othersOf, slots } from './slot-clients.ts'

const text = (key: string): Uint8Array => new TextEncoder().encode(key)
const never = Number.MAX_SAFE_INTEGER

interface Seal {
  readonly seal: SlotDigest
  readonly lastVersion: number
  readonly clock: number
}

interface Move {
  readonly id: number
  readonly from: number
  readonly to: number
  readonly slots: readonly number[]
  /** The operator asked to undo it, or a pause was too long. */
  isUndone: boolean
  readonly seals: Map<number, Seal>
  readonly accepted: Set<number>
  readonly dropped: Set<number>
  readonly thawed: Set<number>
}

/** What the leader of the target does for a move, itself or at the source. */
const arrivals = ['expect', 'freeze', 'copy', 'stage', 'repair', 'accept', 'drop', 'thaw', 'purge'] as const

export class SlotWorld {
  readonly shards: readonly ShardScenarioRun[]
  readonly moves: Move[] = []
  readonly #clients: CountingClients
  /** Rows that were copied, on their way. */
  readonly #pages: { readonly move: Move; readonly entries: readonly StagedEntry[] }[] = []
  /** Kinds of events that had an effect. */
  readonly reached = new Set<string>()
  readonly #dice = new Dice()

  constructor(shards: number, oldClients: number) {
    this.shards = Array.from(
      { length: shards },
      // One shard has all slots. Their memories differ, so that each takes other ways.
      (_, at) =>
        new ShardScenarioRun(
          [0, 400, 1_000_000][at] ?? 0,
          [1, 3, 1_000][at],
          at === 0 ? slots.map(counterOf) : [],
          at + 1,
        ),
    )
    this.#clients = new CountingClients(this.shards, oldClients, this.#dice, this.reached)
  }

  /** Lets one of the events happen that can happen now. Equal numbers lead to equal worlds. */
  step(number: number): void {
    this.#dice.begin(number)
    const kind = this.#dice.below(6)
    const events = kind < 3 ? this.#moveEvents() : kind < 5 ? this.#clients.events() : this.#hostEvents()
    events[this.#dice.below(events.length)]?.()
    this.#check()
  }

  #shard(at: number): ShardScenarioRun {
    const shard = this.shards[at]
    if (shard === undefined) throw new Error(`shard ${at}`)
    return shard
  }

  /** Sends a section to a shard; returns the slots for which it holds. */
  #send(at: number, section: Section): Extract<Answer, { type: 'applied' }> {
    const [[answer] = []] = this.#shard(at).append(this.#dice.below(40), section)
    if (answer?.type !== 'applied') throw new Error(`${section.kind} was refused`)
    return answer
  }

  #moveEvents(): Event[] {
    const events: Event[] = []
    const isOpen = (slot: number): boolean =>
      this.moves.some(
        (move) => move.slots.includes(slot) && !move.accepted.has(slot) && !move.thawed.has(slot),
      )
    for (const from of this.shards.keys())
      for (const to of this.shards.keys()) {
        const free = slots.filter((slot) => this.#stateOf(from, slot) === 'owned' && !isOpen(slot))
        if (from !== to && free.length > 0) events.push(() => this.#begin(from, to, this.#dice.some(free)))
      }
    for (const move of this.moves.slice(-4)) {
      if (!move.isUndone) events.push(() => this.#undo(move))
      for (const step of arrivals) events.push(() => this.#arrive(move, step, this.#dice.some(move.slots)))
    }
    return events
  }

  #begin(from: number, to: number, moved: readonly number[]): void {
    if (moved.length === 0) return
    // Only the meta group mints numbers, and it counts other things too.
    const id = (this.moves.at(-1)?.id ?? 10) + 1 + this.#dice.below(3)
    const sets = { accepted: new Set<number>(), dropped: new Set<number>(), thawed: new Set<number>() }
    this.moves.push({ id, from, to, slots: moved, isUndone: false, seals: new Map(), ...sets })
  }

  #undo(move: Move): void {
    move.isUndone = true
  }

  /** Lets a command of the move arrive, if it may have been sent by now. */
  #arrive(move: Move, step: (typeof arrivals)[number], some: readonly number[]): void {
    const { id, from, to } = move
    if (step === 'copy') return this.#copy(move, some)
    if (step === 'stage') return this.#stage(this.#dice.below(this.#pages.length))
    if (step === 'repair') return this.#repair(move, some)
    if (step === 'purge') return this.#purge(move, some)
    const may = some.filter((slot) => {
      if (step === 'accept') return move.seals.has(slot)
      if (step === 'drop') return move.isUndone
      return step === 'thaw' ? move.dropped.has(slot) : true
    })
    if (may.length === 0) return
    const sealed = step === 'accept' ? may.flatMap((slot) => move.seals.get(slot) ?? []) : []
    const at = step === 'freeze' || step === 'thaw' ? from : to
    const { result, position } = this.#send(at, {
      kind: 'move',
      group: at + 1,
      step,
      move: id,
      slots: may,
      digests: sealed.map(({ seal }) => seal),
      lastVersion: Math.max(0, ...sealed.map(({ lastVersion }) => lastVersion)),
      clock: Math.max(0, ...sealed.map(({ clock }) => clock)),
    })
    if (result.type !== 'slots') throw new Error(result.type)
    for (const [nth, slot] of result.holds.entries()) {
      const seal = result.digests[nth]
      if (seal !== undefined) move.seals.set(slot, { seal, lastVersion: position.version, clock: position.t })
      if (step === 'accept' && !move.accepted.has(slot)) this.#accepted(move, slot)
      if (step === 'drop') move.dropped.add(slot)
      if (step === 'thaw') move.thawed.add(slot)
    }
    if (result.holds.length > 0) this.reached.add(step)
  }

  /** The rows of a slot are the same at both sides when it changes hands, and the new owner goes on from the old one's version. */
  #accepted(move: Move, slot: number): void {
    move.accepted.add(slot)
    expect(plain(this.#rows(move.to, [slot]))).toBe(plain(this.#rows(move.from, [slot])))
    const [old, next] = [this.#shard(move.from).model, this.#shard(move.to).model]
    expect(next.lastVersion).toBeGreaterThanOrEqual(
      Math.max(0, ...old.entriesOf(slot).map(([, { version }]) => version)),
    )
  }

  #rows(at: number, of: readonly number[], limit = 1_000): readonly StagedEntry[] {
    const request = { slots: of, after: text(''), limit, bytesMax: 1e9, values: true }
    const { entries } = this.#shard(at).replica.copy(request)
    return entries as readonly StagedEntry[]
  }

  /** Copies rows as long as the source has them: before the freeze too, when they may still change. */
  #copy(move: Move, some: readonly number[]): void {
    const here = some.filter((slot) => {
      const { state, move: of } = this.#shard(move.from).model.ownerOf(slot)
      return state === 'owned' || (state === 'gone' && of === move.id)
    })
    if (here.length === 0) return
    const limit = this.#dice.below(2) === 0 ? 1_000 : 1 + this.#dice.below(9)
    this.#pages.push({ move, entries: this.#rows(move.from, here, limit) })
    if (this.#dice.below(2) === 0) this.#stage(this.#pages.length - 1)
  }

  #stage(at: number): void {
    const page = this.#pages[at]
    if (page === undefined || page.entries.length === 0) return
    const { to, id } = page.move
    this.#send(to, { kind: 'stage', group: to + 1, move: id, entries: page.entries, absent: [] })
    this.reached.add('stage')
  }

  /** Stages exactly what the target does not have as the source has it, once nothing changes any more. */
  #repair(move: Move, some: readonly number[]): void {
    const frozen = some.filter((slot) => {
      const { state, move: of } = this.#shard(move.from).model.ownerOf(slot)
      return state === 'gone' && of === move.id
    })
    if (frozen.length === 0) return
    const [wanted, present] = [this.#rows(move.from, frozen), this.#rows(move.to, frozen)]
    const has = (rows: readonly StagedEntry[], { key, version }: StagedEntry): boolean =>
      rows.some((row) => nameOf(row.key) === nameOf(key) && row.version === version)
    const entries = wanted.filter((row) => !has(present, row))
    const absent = present
      .map(({ key }) => key)
      .filter((key) => wanted.every((row) => nameOf(row.key) !== nameOf(key)))
    if (entries.length + absent.length === 0) return
    this.#send(move.to, { kind: 'stage', group: move.to + 1, move: move.id, entries, absent })
    this.reached.add('repair')
  }

  /** Deletes rows at the side that has lost the slot. */
  #purge(move: Move, some: readonly number[], isLast = false): void {
    const sides = [
      { at: move.from, lost: some.filter((slot) => move.accepted.has(slot)) },
      { at: move.to, lost: some.filter((slot) => move.dropped.has(slot)) },
    ]
    for (const { at, lost } of sides.filter((side) => side.lost.length > 0)) {
      const rows = this.#rows(at, lost)
      const keys = (isLast ? rows : this.#dice.some(rows)).map(({ key }) => key)
      const { result } = this.#send(at, { kind: 'purge', group: at + 1, move: move.id, slots: lost, keys })
      if (result.type === 'slots' && result.holds.length > 0) this.reached.add('purge')
    }
  }

  #hostEvents(): Event[] {
    return this.shards.flatMap((shard, at): Event[] => [
      () => shard.step({ do: 'freeze' }),
      () => shard.step({ do: 'write', count: 1 + this.#dice.below(6) }),
      () => {
        shard.step({ do: 'release' })
        if (!shard.replica.checkpointOpen) this.#scrub(shard)
      },
      // What a restart reads is what a snapshot brings to another node.
      () => {
        const hash = shard.replica.state.stateHash()
        shard.step({ do: 'restart' })
        expect(shard.replica.state.stateHash()).toBe(hash)
      },
      () =>
        shard.append(this.#dice.below(300), { kind: 'sweep', group: at + 1, limit: 1 + this.#dice.below(4) }),
      () => this.#write(shard, at),
      () => {
        const victims = slots
          .flatMap(othersOf)
          .flatMap((key) => ({ key, version: shard.model.entries[nameOf(key)]?.version ?? 0 }))
          .filter(({ version }) => version > 0)
        if (victims.length > 0)
          shard.append(0, { kind: 'evict', group: at + 1, victims: victims.slice(0, 2) })
      },
    ])
  }

  /** Writes other entries of a slot, some of which expire. Each has a session of its own, as no test asks what becomes of them. */
  #write(shard: ShardScenarioRun, at: number): void {
    const key = othersOf(slots[this.#dice.below(slots.length)] ?? 0)[this.#dice.below(4)]
    if (key === undefined) return
    const [[opened] = []] = shard.append(0, { kind: 'openSession', group: at + 1, notAfter: never })
    if (opened?.type !== 'applied' || opened.result.type !== 'sessionOpened') throw new Error('no session')
    const { session } = opened.result
    const ttl = [0, 20, 100, 400][this.#dice.below(4)] ?? 0
    const value = { type: 'integer', integer: this.#dice.below(9) } as const
    const condition = { type: 'always' } as const
    const set = { op: 'set', sequence: 1, notAfter: never, key, value, condition, ttl } as const
    shard.append(
      0,
      { kind: 'commands', group: at + 1, session, ackedUpTo: 0, commands: [set] },
      { kind: 'closeSession', group: at + 1, session },
    )
  }

  #scrub({ replica }: ShardScenarioRun): void {
    if (replica.storedMachine === null) return
    const scrub = createScrub(replica.group, replica.storedMachine)
    const rows = replica.storedRows.toSorted(
      (left, right) =>
        left.kind - right.kind || left.slot - right.slot || Buffer.compare(left.key, right.key),
    )
    expect(scrub.rows(rows)).toBeNull()
    expect(scrub.finish()).toBeNull()
  }

  #stateOf(at: number, slot: number): string {
    return this.#shard(at).replica.state.slotOwner(slot).state
  }

  #owners(slot: number): number[] {
    return [...this.shards.keys()].filter((at) => this.#stateOf(at, slot) === 'owned')
  }

  #check(): void {
    for (const slot of slots) assert.ok(this.#owners(slot).length <= 1, `slot ${slot} has several owners`)
  }

  /** Ends all moves, as a leader of the target would that knows nothing of what was done. */
  finish(): void {
    this.#dice.begin(0)
    for (const move of this.moves) {
      const open = (): number[] =>
        move.slots.filter((slot) => !move.accepted.has(slot) && !move.thawed.has(slot))
      for (const step of ['expect', 'freeze', 'repair', 'accept'] as const)
        if (!move.isUndone && open().length > 0) this.#arrive(move, step, open())
      if (open().length > 0) move.isUndone = true
      for (const step of ['drop', 'thaw'] as const) if (open().length > 0) this.#arrive(move, step, open())
      expect(open(), `slots of move ${move.id} that nobody decided about`).toEqual([])
      this.#purge(move, move.slots, true)
      this.#check()
    }
    for (const slot of slots) {
      const [owner, ...others] = this.#owners(slot)
      expect(others).toEqual([])
      if (owner === undefined) throw new Error(`nobody serves slot ${slot}`)
      const counter = this.#shard(owner).model.entries[nameOf(counterOf(slot))]
      const { count, version } = this.#clients.counted(slot)
      expect(counter?.version ?? 0).toBe(version)
      expect(counter?.value ?? { type: 'integer', integer: 0 }).toEqual({ type: 'integer', integer: count })
    }
    for (const { replica } of this.shards) expect(replica.state.stats.unservedBytes).toBe(0)
  }
}
