// The counts of Redis databases, compared with a recount of the model's entries, whatever happens to the shard meanwhile.
import {
  type Command,
  createValuePacker,
  describeInstance,
  type DatabaseCount,
  decodeLockValue,
  encodeLockValue,
  limits,
  pageKey,
  PLACEHOLDER_MARK,
  type SessionId,
  slotOf,
  tagStatePrefix,
  type Value,
} from '@quorate/protocol'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { nameOf } from '../support/key-names.ts'
import { GROUP } from '../support/replica.ts'
import { ShardScenarioRun } from '../support/run-scenario.ts'
import { allKeys, allSteps, type Step, withMoves } from '../support/scenario.ts'

const text = (key: string): Uint8Array => new TextEncoder().encode(key)

const ONCE_KEY = text('job:once')
/** The keys of this test, each with its database, or null if it never counts. The scenario's keys are in database 0. */
const databases = new Map<Uint8Array, number | null>([
  [text('own'), 0],
  [ONCE_KEY, 0],
  [text('\0db1\0{1}'), 1],
  [text('\0db1\0other'), 1],
  [text('\0db10\0{1}'), 10],
  [text('\0db16\0{16}queue'), 16],
  [text('\0db99\0{1}'), null],
  [text(`${tagStatePrefix('')}head`), null],
  [new Uint8Array(pageKey(slotOf(text('1')), new Uint8Array(8), 1)), null],
])
const ownKeys = [...databases.keys()]
const databaseByName = new Map([...databases].map(([key, database]) => [nameOf(key), database]))

const placeholder = Uint8Array.of(...PLACEHOLDER_MARK, ...new Uint8Array(8))
const lock = encodeLockValue({ id: 'a'.repeat(32), ttl: 5_000, holder: 'host' })
const onceRecord = new Uint8Array(createValuePacker(describeInstance).pack({ startedAt: 1, keptMs: 2 }))

function isData(name: string, value: Value): boolean {
  if (value.type === 'integer') return true
  const hidden = name === nameOf(ONCE_KEY) ? [placeholder, onceRecord] : [placeholder]
  return (
    decodeLockValue(value.bytes) === null && !hidden.some((bytes) => Buffer.compare(bytes, value.bytes) === 0)
  )
}

const write = fc.record({
  op: fc.constantFrom('set', 'set', 'set', 'transact', 'del', 'persist'),
  key: fc.constantFrom(...ownKeys),
  bytes: fc.constantFrom(text('value'), text('value'), placeholder, lock, onceRecord),
  ttl: fc.constantFrom(0, 0, 300, 400_000),
})
type Between = {
  readonly writes: readonly Write[]
  readonly slots: readonly number[]
  readonly ahead: number
  readonly host: readonly Step[]
}
type Write = typeof write extends fc.Arbitrary<infer One> ? One : never

class CountedRun extends ShardScenarioRun {
  readonly #session: SessionId
  #sequence = 0

  constructor() {
    super(400, undefined, [...allKeys, ...ownKeys])
    const answer = this.append(0, {
      kind: 'openSession',
      group: GROUP,
      notAfter: Number.MAX_SAFE_INTEGER,
    })[0]?.[0]
    if (answer?.type !== 'applied' || answer.result.type !== 'sessionOpened') throw new Error('no session')
    this.#session = answer.result.session
  }

  /** A `set` takes the fast path of apply, and a `transact` the general one. */
  write({ op, key, bytes, ttl }: Write): void {
    this.#sequence += 1
    const condition = { type: 'always' } as const
    const common = { sequence: this.#sequence, notAfter: Number.MAX_SAFE_INTEGER, key }
    const set = { op: 'set', key, value: { type: 'bytes', bytes }, condition, ttl } as const
    const command = ((): Command => {
      if (op === 'set') return { ...common, ...set }
      return op === 'transact'
        ? { ...common, op, changes: [set] }
        : { ...common, op, condition: { type: 'ifPresent' } }
    })()
    const session = { session: this.#session, ackedUpTo: this.#sequence - 1 }
    this.append(0, { kind: 'commands', group: GROUP, ...session, commands: [command] })
  }

  /** Returns the counts, and the slot before which they end. Returns null if the shard refuses. */
  count(
    slotsAsked: readonly number[],
    t: number,
    prefix = '',
  ): { databases: readonly DatabaseCount[] | null; end: number } | null {
    const slots = new Uint8Array(limits.slots / 8)
    for (const slot of slotsAsked) slots[slot >> 3] = (slots[slot >> 3] ?? 0) | (1 << (slot & 7))
    const section = {
      group: GROUP,
      slots,
      after: text(''),
      prefix: text(prefix),
      limit: 1,
      returns: 'counts',
    } as const
    const step = this.replica.state.beginScan(section, t)
    const answer =
      step.type === 'answers' ? step.answers[0] : expect.unreachable(`a count asked for a ${step.type}`)
    if (answer.type === 'refused') return null
    if (answer.result.type !== 'counts') throw new Error(answer.result.type)
    return { databases: answer.result.databases, end: answer.result.next?.slot ?? limits.slots }
  }

  /** Counts the model's data keys in the slots, as far as they have not expired by `t`. */
  recount(slots: readonly number[], t: number): Omit<DatabaseCount, 'isExact'>[] {
    const counts: { database: number; keys: number; expiring: number }[] = []
    for (const [name, { value, deadline }] of Object.entries(this.model.entries)) {
      const database = databaseByName.has(name) ? (databaseByName.get(name) ?? null) : 0
      const isLive = deadline === 0 || deadline > t
      if (
        database === null ||
        !isLive ||
        !isData(name, value) ||
        !slots.includes(slotOf(Buffer.from(name, 'hex')))
      )
        continue
      const count = (counts[database] ??= { database, keys: 0, expiring: 0 })
      count.keys += 1
      count.expiring += Number(deadline !== 0)
    }
    return Object.values(counts)
  }
}

// The scenario alone seldom restarts a shard that has stored keys.
const restart: readonly Step[] = [{ do: 'freeze' }, { do: 'release' }, { do: 'restart' }]
const loadPage: readonly Step[] = [{ do: 'load', halves: 2, rowsMax: 3 }]

const everySlot = [...new Set([...allKeys, ...ownKeys].map(slotOf))].toSorted((left, right) => left - right)

test('the counts of a shard equal a recount of its served slots, through restarts, loading, checkpoints and slot moves', async () => {
  const seen = { exact: 0, inexact: 0, loading: 0, loaded: 0, cut: 0 }
  const between = fc.record({
    writes: fc.array(write, { maxLength: 2 }),
    slots: fc.oneof(fc.constant(everySlot), fc.subarray(everySlot, { minLength: 1 })),
    ahead: fc.constantFrom(0, 400),
    host: fc.constantFrom([], [], [], loadPage, loadPage, loadPage, loadPage, restart),
  })
  await fc.assert(
    fc.property(
      withMoves(allSteps, [...allKeys, ...ownKeys]),
      fc.iterator(between, { minLength: Infinity }),
      (steps, stream) => {
        const run = new CountedRun()
        const compare = (slots: readonly number[], t: number): boolean => {
          const answer = run.count(slots, t)
          const unserved = slots.find((slot) => run.model.slots[slot] === undefined) ?? limits.slots
          expect(answer?.end ?? slots[0]).toBe(unserved)
          if (answer === null) return true
          if (answer.databases === null) return false
          const covered = slots.filter((slot) => slot < unserved)
          seen.cut += Number(covered.length < slots.length)
          expect(answer.databases).toMatchObject(run.recount(covered, 0))
          const live = run.recount(covered, t)
          const exact = answer.databases.filter(({ isExact }) => isExact)
          expect(exact).toMatchObject(
            live.filter(({ database }) => exact.some((one) => one.database === database)),
          )
          seen.exact += exact.length
          seen.inexact += answer.databases.length - exact.length
          return true
        }
        for (const key of ownKeys) run.write({ op: 'set', key, bytes: text('value'), ttl: 400_000 })
        let wasKnown = true
        for (const step of steps) {
          run.step(step)
          const { writes, slots, ahead, host } = stream.next().value as Between
          for (const one of host) run.step(one)
          for (const one of writes) run.write(one)
          const isKnown = compare(slots, run.model.clock + ahead)
          seen.loading += Number(!isKnown)
          seen.loaded += Number(isKnown && !wasKnown)
          wasKnown = isKnown
        }
        run.finish([])
        for (const slot of everySlot) expect(compare([slot], run.model.clock)).toBe(true)
      },
    ),
    { numRuns: 30 },
  )
  expect(Math.min(...Object.values(seen)), JSON.stringify(seen)).toBeGreaterThan(5)
})

test('a count reports only the databases whose keys all begin with its prefix, because the token may read no others', () => {
  const run = new CountedRun()
  for (const key of ownKeys) run.write({ op: 'set', key, bytes: text('value'), ttl: 0 })
  const reported = (prefix: string): number[] | undefined =>
    run.count(everySlot, 0, prefix)?.databases?.map(({ database }) => database)
  expect(['', '\0db1', '\0db1\0', '\0db1\0o', 'a'].map(reported)).toEqual([
    [0, 1, 10, 16],
    [1, 10, 16],
    [1],
    [],
    [],
  ])
})

test('an expired key that awaits the sweep makes only the count of its own database inexact', () => {
  const run = new CountedRun()
  run.write({ op: 'set', key: text('own'), bytes: text('value'), ttl: 300 })
  run.write({ op: 'set', key: text('\0db1\0other'), bytes: text('value'), ttl: 400_000 })
  const exactness = (ahead: number): boolean[] | undefined =>
    run.count(everySlot, run.model.clock + ahead)?.databases?.map(({ isExact }) => isExact)
  expect([299, 300].map(exactness)).toEqual([
    [true, true],
    [false, true],
  ])
})
