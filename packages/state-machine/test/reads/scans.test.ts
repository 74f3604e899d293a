// Pages of scans, compared with a plain filter of the model's entries, whatever happens to the shard and its store meanwhile.
import { limits, type ScanSection, slotOf, startsWith } from '@quorate/protocol'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import type { ScanStep, ScanTicket, WalkedEntries } from '../../src/index.ts'
import { plain } from '../support/plain.ts'
import { commandsEntry, foundAll, GROUP, StateTestReplica } from '../support/replica.ts'
import { ShardScenarioRun } from '../support/run-scenario.ts'
import { allKeys, allSteps, unservedKey, withMoves } from '../support/scenario.ts'

type ScanAction =
  | { readonly do: 'scan'; readonly section: ScanSection; readonly ahead: number }
  /** The store is read, or its answer arrives. */
  | { readonly do: 'walk' | 'arrive' }

const text = (key: string): Uint8Array => new TextEncoder().encode(key)

function bitmapOf(keys: readonly Uint8Array[]): Uint8Array {
  const slots = new Uint8Array(limits.slots / 8)
  for (const slot of keys.map(slotOf)) slots[slot >> 3] = (slots[slot >> 3] ?? 0) | (1 << (slot & 7))
  return slots
}

const scan: fc.Arbitrary<ScanAction> = fc
  .record({
    keys: fc.subarray([...allKeys, unservedKey], { minLength: 1 }),
    prefix: fc.constantFrom('', '', 'u', 'user:', 'b', 'nothing'),
    after: fc.option(fc.constantFrom(...allKeys)),
    limit: fc.constantFrom(1, 2, 3, limits.scanEntries),
    ahead: fc.constantFrom(0, 0, 400),
    isKeysOnly: fc.boolean(),
  })
  .map(({ keys, prefix, after, limit, ahead, isKeysOnly }) => {
    const fits = after !== null && startsWith(after, text(prefix))
    const section = {
      group: GROUP,
      slots: bitmapOf(keys),
      prefix: text(prefix),
      limit,
      ...(isKeysOnly && { returns: 'keys' as const }),
    }
    return { do: 'scan', section: { ...section, after: fits ? after : text('') }, ahead }
  })

class ScanRun extends ShardScenarioRun {
  #waiting: {
    readonly ticket: ScanTicket
    readonly walked: WalkedEntries | null
    readonly step: ScanStep
  } | null = null
  /** Slots that were not served when the newest ticket was made: its page ends in front of them. */
  #unserved: readonly number[] = []
  pages = 0

  request(requested: ScanAction): void {
    if (requested.do === 'scan') {
      // A waiting scan gets its rows later, so that checkpoints come between.
      if (this.#waiting?.ticket.owner === this.replica.state) return
      const t = this.model.clock + requested.ahead
      this.#take(this.replica.state.beginScan(requested.section, t), requested.section, t)
    } else if (this.#waiting !== null && this.#waiting.step.type === 'fetch') {
      const { ticket, step, walked } = this.#waiting
      if (requested.do === 'walk') this.#waiting = { ticket, step, walked: this.replica.walk(step.walk) }
      else if (walked !== null && ticket.owner === this.replica.state)
        this.#take(this.replica.state.completeScan(ticket, walked), ticket.section, ticket.t)
    }
  }

  #take(step: ScanStep, section: ScanSection, t: number): void {
    this.#waiting = step.type === 'fetch' ? { ticket: step.ticket, walked: null, step } : null
    if (step.type === 'fetch') {
      this.#unserved = everySlot.filter((slot) => this.model.slots[slot] === undefined)
      return
    }
    const first = slotsOf(section)[0] ?? 0
    if (step.type === 'tick') return expect(this.#expiring(section, step.t)).toBe(true)
    const [answer] = step.answers
    expect(answer.position).toMatchObject({
      version: this.model.lastVersion,
      t: Math.max(t, this.model.clock),
    })
    if (answer.type === 'refused') return expect(this.model.slots[first]).toBeUndefined()
    const { result } = answer
    if (result.type !== 'page' && result.type !== 'keys') throw new Error(result.type)
    expect(result.type).toBe(section.returns ?? 'page')
    const { next } = result
    const entries = result.type === 'page' ? result.entries : result.keys
    const expected = this.#expected(section, answer.position.t, next)
    this.pages += 1
    expect(plain(entries)).toBe(
      plain(
        result.type === 'page'
          ? expected
          : expected.map(({ key, expiresAt }) => ({ key, kind: 'string', isExpiring: expiresAt !== 0 })),
      ),
    )
    expect(entries.length).toBeLessThanOrEqual(section.limit)
    // An entry that another shard serves by now may have changed there.
    const end = next === null ? limits.slots : next.slot + Number(next.after.length > 0)
    for (const slot of slotsOf(section))
      if (slot < end) expect(this.model.slots[slot], `slot ${slot}`).toBeDefined()
    if (next !== null) {
      const place = [next.slot, next.after] as const
      expect(isBehind(place, [first, section.after])).toBe(true)
      // The page ended early because of its limit, or because of a slot of another shard.
      const isUnserved = this.#unserved.includes(next.slot) || this.model.slots[next.slot] === undefined
      const enough = entries.length === section.limit || isUnserved
      expect(enough || next.after.length > 0).toBe(true)
    }
  }

  /** Returns every entry of the scan up to `next`, as the model has it now. */
  #expected(
    section: ScanSection,
    t: number,
    next: { slot: number; after: Uint8Array } | null,
  ): { key: Uint8Array; expiresAt: number }[] {
    const slots = slotsOf(section)
    return Object.entries(this.model.entries)
      .map(([name, entry]) => ({ key: new Uint8Array(Buffer.from(name, 'hex')), ...entry }))
      .map((entry) => ({ slot: slotOf(entry.key), ...entry }))
      .filter(({ slot, key, deadline }) => {
        const isLive = deadline === 0 || deadline > t
        const isWanted = slots.includes(slot) && startsWith(key, section.prefix)
        const isSeen = !isBehind([slot, key], [slots[0] ?? 0, section.after])
        const isLater = next !== null && isBehind([slot, key], [next.slot, next.after])
        return isLive && isWanted && !isSeen && !isLater
      })
      .toSorted((left, right) => left.slot - right.slot || Buffer.compare(left.key, right.key))
      .map(({ key, version, value, deadline, pinned }) => ({
        key,
        version,
        value,
        expiresAt: deadline,
        ...(pinned && { pinned }),
      }))
  }

  #expiring(section: ScanSection, t: number): boolean {
    const now = this.#expected(section, this.model.clock, null)
    return plain(now) !== plain(this.#expected(section, t, null))
  }
}

const everySlot = [...allKeys, unservedKey].map(slotOf).toSorted((left, right) => left - right)
const slotsOf = ({ slots }: ScanSection): number[] =>
  everySlot.filter((slot) => ((slots[slot >> 3] ?? 0) & (1 << (slot & 7))) !== 0)

function isBehind(place: readonly [number, Uint8Array], other: readonly [number, Uint8Array]): boolean {
  return place[0] === other[0] ? Buffer.compare(place[1], other[1]) > 0 : place[0] > other[0]
}

test('a scan fetches its rows again if a checkpoint ends during the fetch (rule 27)', () => {
  const replica = filled(20)
  replica.checkpoint()
  const slots = new Uint8Array(limits.slots / 8).fill(0xff)
  const section = { group: GROUP, slots, after: text(''), prefix: text('key:'), limit: limits.scanEntries }
  const first = replica.state.beginScan(section, 0)
  if (first.type !== 'fetch') throw new Error(first.type)
  const walked = replica.walk(first.walk)
  write(replica, 20, 25)
  replica.checkpoint()
  const again = replica.state.completeScan(first.ticket, walked)
  if (again.type !== 'fetch') throw new Error(again.type)
  const last = replica.state.completeScan(again.ticket, replica.walk(again.walk))
  expect(last).toMatchObject({ type: 'answers', answers: [{ result: { entries: { length: 25 } } }] })
})

test('a scan is refused as MOVED if its slot leaves while the store is read (rule 24)', () => {
  const replica = filled(1)
  replica.checkpoint()
  const key = text('key:0')
  const section = { group: GROUP, slots: bitmapOf([key]), after: text(''), prefix: text(''), limit: 5 }
  const first = replica.state.beginScan(section, 0)
  if (first.type !== 'fetch') throw new Error(first.type)
  const walked = replica.walk(first.walk)
  const freeze = { kind: 'move', group: GROUP, step: 'freeze', move: 11, slots: [slotOf(key)] } as const
  replica.append(commandsEntry(2, { ...freeze, digests: [], lastVersion: 0, clock: 0 }))
  expect(replica.state.completeScan(first.ticket, walked)).toMatchObject({
    answers: [{ type: 'refused', code: 'MOVED' }],
  })
})

test('a scan shows the entries that a running checkpoint is writing, and entries written since it began', () => {
  const replica = filled(3)
  replica.freeze()
  expect(keysOf(replica, 'key:', 10).toSorted()).toEqual(['key:0', 'key:1', 'key:2'])
  write(replica, 3, 4)
  expect(keysOf(replica, 'key:', 10)).toHaveLength(4)
  replica.release()
  expect(keysOf(replica, 'key:', 10)).toHaveLength(4)
})

test.each([
  ['a scan', {}, 'entries'],
  ['a key scan', { returns: 'keys' }, 'keys'],
] as const)(
  '%s waits for a tick if an entry expires between the log clock and the time of the scan',
  (_, kind, found) => {
    const replica = filled(0)
    write(replica, 0, 1, 5, 1_000)
    const slots = new Uint8Array(limits.slots / 8).fill(0xff)
    const section = { group: GROUP, slots, after: text(''), prefix: text(''), limit: 5, ...kind }
    const at = (t: number): ScanStep => {
      const step = replica.state.beginScan(section, t)
      return step.type === 'fetch' ? replica.state.completeScan(step.ticket, replica.walk(step.walk)) : step
    }
    expect(at(1_001)).toMatchObject({ answers: [{ result: { [found]: { length: 1 } } }] })
    expect(at(1_002)).toEqual({ type: 'tick', t: 1_002 })
    replica.append(commandsEntry(1_002, { kind: 'tick', group: GROUP }))
    expect(at(1_002)).toMatchObject({ answers: [{ result: { [found]: [] } }] })
  },
)

/** Returns the keys of all pages. */
function keysOf(
  replica: StateTestReplica,
  prefix: string,
  limit: number,
  between: (pages: number) => void = () => {},
): string[] {
  const found: string[] = []
  let section: ScanSection = {
    group: GROUP,
    slots: new Uint8Array(limits.slots / 8).fill(0xff),
    after: text(''),
    prefix: text(prefix),
    limit,
  }
  for (let pages = 1; ; pages += 1) {
    let step = replica.state.beginScan(section, replica.state.clock)
    while (step.type === 'fetch') step = replica.state.completeScan(step.ticket, replica.walk(step.walk))
    const answer = step.type === 'answers' ? step.answers[0] : null
    if (answer?.type !== 'applied' || answer.result.type !== 'page') throw new Error('no page')
    const { entries, next } = answer.result
    found.push(...entries.map(({ key }) => Buffer.from(key).toString()))
    if (next === null) return found
    const slots = section.slots.map((byte, at) =>
      at * 8 + 8 <= next.slot ? 0 : at === next.slot >> 3 ? byte & (0xff << (next.slot & 7)) : byte,
    )
    section = { ...section, slots, after: next.after }
    between(pages)
  }
}

function filled(count: number): StateTestReplica {
  const replica = new StateTestReplica(1_000_000)
  const open = { kind: 'openSession', group: GROUP, notAfter: Number.MAX_SAFE_INTEGER } as const
  replica.append(commandsEntry(1, open, foundAll(3)))
  for (let from = 0; from < count; from += 500) write(replica, from, Math.min(count, from + 500))
  return replica
}

let sequence = 0
function write(replica: StateTestReplica, from: number, to: number, size = 5, ttl = 0): void {
  const session = { group: GROUP, version: 1 }
  const commands = Array.from({ length: to - from }, (_, at) => {
    sequence += 1
    const value = { type: 'bytes', bytes: new Uint8Array(size) } as const
    const condition = { type: 'always' } as const
    const key = text(`key:${from + at}`)
    return { op: 'set', sequence, notAfter: 1e9, key, value, condition, ttl } as const
  })
  const ackedUpTo = sequence - commands.length
  const section = { kind: 'commands', group: GROUP, session, ackedUpTo, commands } as const
  replica.append(commandsEntry(2, section))
}

test('a scan returns each unchanged key exactly once, despite concurrent writes and checkpoints', () => {
  const replica = filled(3_000)
  replica.checkpoint()
  write(replica, 3_000, 3_500)
  const found = keysOf(replica, 'key:', 100, (pages) => {
    write(replica, 10_000 + pages * 20, 10_020 + pages * 20)
    if (pages % 5 === 0) replica.checkpoint()
  })
  const settled = found.filter((key) => Number(key.slice(4)) < 10_000)
  expect(new Set(found).size).toBe(found.length)
  expect(settled).toHaveLength(3_500)
})

test('a scan finds all entries after the memory of large values has been reused', () => {
  const replica = filled(0)
  for (let round = 0; round < 4; round += 1) {
    for (let key = 0; key < 4; key += 1) write(replica, key, key + 1, 140_000 + 200_000 * ((round + key) % 3))
    write(replica, 100 + round, 101 + round)
    expect(keysOf(replica, 'key:', 1_000)).toHaveLength(5 + round)
  }
})

test('a scan page ends with the entry that brings its size to 1 MiB', () => {
  const replica = filled(0)
  for (let key = 0; key < 9; key += 1) write(replica, key, key + 1, 400_000)
  let pages = 0
  expect(
    keysOf(replica, '', 1_000, () => {
      pages += 1
    }),
  ).toHaveLength(9)
  expect(pages).toBe(3)
})

test.each([
  ['', allSteps],
  [', also while slots come and go', withMoves(allSteps, [...allKeys, unservedKey])],
])(
  'every scan page shows exactly the entries of its range as they are at the time of the page (rule 27)%s',
  async (_, history) => {
    const requested = fc.oneof(
      { weight: 2, arbitrary: scan },
      fc.constantFrom<ScanAction>({ do: 'walk' }, { do: 'arrive' }),
    )
    let pages = 0
    await fc.assert(
      fc.property(
        history,
        fc.iterator(fc.array(requested, { maxLength: 1 }), { minLength: Infinity }),
        (steps, between) => {
          const run = new ScanRun(400)
          for (const step of steps) {
            run.step(step)
            for (const each of between.next().value ?? []) run.request(each)
          }
          pages += run.pages
        },
      ),
      { numRuns: 80 },
    )
    expect(pages).toBeGreaterThan(100)
  },
)
