// Pages that a shard finds in memory, compared with those that it reads from its store.
import assert from 'node:assert/strict'
import {
  Glob,
  type KeyPage,
  limits,
  type Page,
  type ScanSection,
  slotOf,
  startsWith,
} from '@quorate/protocol'
import * as fc from 'fast-check'
import { expect, test, vi } from 'vitest'
import { Overlay } from '../../src/entries/overlay.ts'
import type { ScanStep } from '../../src/index.ts'
import { commandsEntry, foundAll, GROUP, StateTestReplica } from '../support/replica.ts'
import { ShardScenarioRun } from '../support/run-scenario.ts'
import { allKeys, allSteps, unservedKey, withMoves } from '../support/scenario.ts'

const text = (key: string): Uint8Array => new TextEncoder().encode(key)
const budget = { workMax: 100_000, stepWork: 100 }
const everything: ScanSection = {
  group: GROUP,
  slots: new Uint8Array(limits.slots / 8).fill(0xff),
  after: text(''),
  prefix: text(''),
  limit: limits.scanEntries,
  returns: 'keys',
}

const sections = fc
  .record({
    keys: fc.subarray([...allKeys, unservedKey], { minLength: 2 }),
    prefix: fc.constantFrom('', '', '', 'u', 'user:').map(text),
    pattern: fc.constantFrom('*', '*', '?', '*[1a]*', '[^u]*').map(text),
    after: fc.constantFrom(text(''), ...allKeys),
    limit: fc.constantFrom(1, 2, limits.scanEntries),
  })
  .map(({ keys, after, ...rest }): ScanSection => {
    const slots = new Uint8Array(limits.slots / 8)
    for (const slot of keys.map(slotOf)) slots[slot >> 3] = (slots[slot >> 3] ?? 0) | (1 << (slot & 7))
    return { ...everything, ...rest, slots, after: startsWith(after, rest.prefix) ? after : text('') }
  })

const forEntries = ({ group, slots, prefix, limit }: ScanSection): ScanSection => ({
  group,
  slots,
  prefix,
  limit,
  after: text(''),
})

/** Returns null for a refusal. */
function pageOf(replica: StateTestReplica, first: ScanStep): (KeyPage & Partial<Page>) | null {
  let step = first
  while (step.type === 'search') step = step.next()
  while (step.type === 'fetch') step = replica.state.completeScan(step.ticket, replica.walk(step.walk))
  const [answer] = step.type === 'answers' ? step.answers : assert.fail(step.type)
  if (answer.type !== 'applied') return null
  // The entries of a page are compared like the keys of a key scan.
  return answer.result.type === 'page' ? { ...answer.result, keys: answer.result.entries } : answer.result
}

test.each(['keys', 'entries'])(
  'a search gives the matching %s that the store would give at its end, whatever happens between its steps',
  async (kind) => {
    let compared = 0
    const ofKind = kind === 'keys' ? sections : sections.map(forEntries)
    const histories = fc.oneof(allSteps, withMoves(allSteps, [...allKeys, unservedKey]))
    await fc.assert(
      fc.property(histories, fc.array(ofKind, { minLength: 3, maxLength: 3 }), (steps, wanted) => {
        const run = new ShardScenarioRun(1_000_000)
        const { replica } = run
        const running = new Map<ScanSection, ScanStep>()
        for (const change of steps) {
          run.step(change)
          if (change.do === 'restart') {
            running.clear()
            replica.settle()
          }
          for (const section of wanted) {
            const before = running.get(section)
            const step =
              before?.type === 'search'
                ? before.next()
                : replica.state.beginScan(section, 0, { ...budget, stepWork: 10 })
            running.set(section, step)
            if (before?.type !== 'search' || step.type !== 'answers') continue
            const page = pageOf(replica, step)
            const whole = pageOf(replica, replica.state.beginScan({ ...section, limit: 1_000 }, 0))
            expect(page === null).toBe(whole === null)
            if (page === null || whole === null) continue
            const { slot, after } = page.next ?? { slot: limits.slots, after: text('') }
            const glob = new Glob(section.pattern ?? text('*'))
            expect(page.keys).toEqual(
              whole.keys
                .filter(({ key }) => glob.matches(key.subarray(section.prefix.length)))
                .filter(({ key }) => (slotOf(key) - slot || Buffer.compare(key, after)) <= 0),
            )
            expect(page.keys.length).toBeLessThanOrEqual(section.limit)
            if (after.length === 0) assert.deepEqual(page.next, whole.next)
            else
              assert(slot < (whole.next?.slot ?? limits.slots), 'the cursor passes a slot that is not served')
            compared += page.keys.length
          }
        }
      }),
      { numRuns: 25 },
    )
    expect(compared).toBeGreaterThan(5)
  },
)

let sequence = 0
function write(
  replica: StateTestReplica,
  from: number,
  to: number,
  op: 'set' | 'del' = 'set',
  ttl = 0,
  prefix = '{a}',
): void {
  const ackedUpTo = sequence
  const commands = Array.from({ length: to - from }, (_, at) => ({
    op,
    sequence: (sequence += 1),
    notAfter: 1e9,
    key: text(`${prefix}${from + at}`),
    value: { type: 'integer', integer: 1 } as const,
    condition: { type: 'always' } as const,
    ttl,
  }))
  const session = { group: GROUP, version: 1 }
  replica.append(commandsEntry(2, { kind: 'commands', group: GROUP, session, ackedUpTo, commands }))
}

function filled(): StateTestReplica {
  const replica = new StateTestReplica(1_000_000)
  replica.append(commandsEntry(1, { kind: 'openSession', group: GROUP, notAfter: 1e9 }, foundAll(3)))
  write(replica, 0, 500)
  replica.checkpoint()
  return replica
}

const sevens: ScanSection = { ...everything, pattern: text('*7') }

function halfSearched(replica: StateTestReplica, t = 0): ScanStep {
  let step = replica.state.beginScan(sevens, t, budget)
  for (let steps = 0; steps < 5; steps += 1)
    step = step.type === 'search' ? step.next() : assert.fail(step.type)
  return step
}

test('a search finds the keys that are created between its steps, also after a checkpoint', () => {
  const replica = filled()
  write(replica, 500, 580)
  write(replica, 400, 580, 'del')
  const step = halfSearched(replica)
  write(replica, 0, 600)
  replica.checkpoint()
  write(replica, 600, 700)
  replica.settle()
  expect(pageOf(replica, step)?.keys).toHaveLength(70)
})

test('a scan of a rare prefix searches memory, but a scan of many pages and a continued page read the store', () => {
  const replica = filled()
  for (let from = 0; from < 8_000; from += 500) write(replica, from, from + 500, 'set', 0, 'k')
  replica.checkpoint()
  const stepOf = (fields: Partial<ScanSection>): ScanStep =>
    replica.state.beginScan({ ...forEntries(everything), ...fields }, 0, budget)
  const rare = stepOf({ prefix: text('k799') })
  expect(rare.type).toBe('search')
  expect(pageOf(replica, rare)).toMatchObject({ entries: { length: 11 }, next: null })
  expect(stepOf({ prefix: text('none') }).type).toBe('search')
  expect(stepOf({ prefix: text('none'), limit: 1 }).type).toBe('fetch')
  expect(stepOf({ limit: 10 }).type).toBe('fetch')
  expect(stepOf({ prefix: text('k799'), after: text('k7990') }).type).toBe('fetch')
})

test('a cancelled search no longer copies the keys that are created', () => {
  const replica = filled()
  const collect = vi.spyOn(Overlay.prototype, 'collectNewKeys')
  const step = halfSearched(replica)
  const [collected] = collect.mock.lastCall ?? []
  collect.mockRestore()
  write(replica, 500, 501)
  if (step.type === 'search') step.cancel()
  write(replica, 501, 510)
  expect(collected).toHaveLength(1)
})

test('a search leaves its page to the store if keys become cold between its steps', () => {
  const replica = filled()
  const step = halfSearched(replica)
  replica.hotBytesMax = 20_000
  replica.settle()
  expect(pageOf(replica, step)?.keys).toHaveLength(500)
})

test('a search waits for a tick if one of its keys expires between the log clock and the time of the scan', () => {
  const replica = filled()
  write(replica, 7, 8, 'set', 1_000)
  let step = halfSearched(replica, 1_002)
  while (step.type === 'search') step = step.next()
  expect(step).toEqual({ type: 'tick', t: 1_002 })
})

test('the pages of a search follow each other in the order of the keys', () => {
  const replica = filled()
  const found: string[] = []
  const slots = everything.slots.map((_, at) =>
    at === slotOf(text('a')) >> 3 ? 1 << (slotOf(text('a')) & 7) : 0,
  )
  for (let after: Uint8Array | undefined = text(''); after !== undefined;) {
    const page = pageOf(replica, replica.state.beginScan({ ...sevens, slots, after, limit: 10 }, 0, budget))
    found.push(...(page?.keys ?? []).map(({ key }) => Buffer.from(key).toString()))
    after = page?.next?.after
  }
  expect(found).toEqual(Array.from({ length: 50 }, (_, at) => `{a}${10 * at + 7}`).toSorted())
})

test('the store lists the keys if a search for each page would cost more, or would exceed its budget', () => {
  const { state } = filled()
  expect(state.beginScan(everything, 0, budget).type).toBe('search')
  expect(state.beginScan({ ...everything, limit: 5 }, 0, budget).type).toBe('fetch')
  expect(state.beginScan(everything, 0, { ...budget, workMax: 1_000 }).type).toBe('fetch')
})
