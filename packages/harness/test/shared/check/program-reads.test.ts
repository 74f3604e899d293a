// The checker of programs' reads, on a log that is written by hand. It must find a wrong prediction that trips no assertion of apply.
import type { ObservedRun } from '@quorate/node'
import { type Effect, encodeSection, limits, type ProgramEntry, slotOf, type Value } from '@quorate/protocol'
import { createShardState, keyName } from '@quorate/state-machine'
import { expect, it } from 'vitest'
import { ProgramReadChecker } from '../../../src/shared/check/program-reads.ts'

const [group, term, stamp] = [1, 1, 1_000]
const key = Buffer.from('key')
const valueOf = (text: string): Value => ({ type: 'bytes', bytes: Buffer.from(text) })
const put = (text: string): Effect => ({ op: 'put', key, value: valueOf(text), expiresAt: 0, pinned: false })
const result = { type: 'program', status: 'replied', reply: new Uint8Array(0) } as const
const first: ProgramEntry = { value: valueOf('first'), version: 1, expiresAt: 0, pinned: false }

function runOf(seen: ProgramEntry | null, effects: readonly Effect[] = [], now = stamp) {
  const view = { now, entries: new Map([[keyName(key), seen]]) }
  const logged = { attempt: null, slot: slotOf(key), result, effects }
  const changes = effects.map((effect) => ({ effect }))
  return { logged: [{ logged, changes, view }], views: [view] } satisfies ObservedRun
}

/** Entry 1 founds the shard, entry 2 writes `first`, and entry 3 has the runs. */
function check(runs: readonly ReturnType<typeof runOf>[], appliedAtStart = 2): ProgramReadChecker {
  const checker = new ProgramReadChecker()
  const state = createShardState(group)
  const apply = (payload: Uint8Array): void => {
    const entry = { index: state.appliedIndex + 1, term, type: 'commands', stamp, payload } as const
    checker.applying(group, entry, state)
    state.apply(entry, [])
  }
  const commit = (batch: typeof runs, begunAt: number): void => {
    const programs = batch.flatMap(({ logged }) => logged.map((one) => one.logged))
    const section = encodeSection({ kind: 'effects', group, base: state.appliedIndex, programs })
    checker.proposed({ group, term, appliedAtStart: begunAt, section, runs: batch, bodies: [] })
    apply(section)
  }
  apply(encodeSection({ kind: 'found', group, epoch: 1, slots: Buffer.alloc(limits.slots / 8, 255) }))
  commit([runOf(null, [put('first')])], 1)
  commit(runs, appliedAtStart)
  return checker
}

it('a program sees the state at its base, and the effects of the earlier programs', () => {
  const second = { ...first, value: valueOf('second'), version: -1 }
  const { violations, tally } = check([runOf(first, [put('second')]), runOf(second)])
  expect(violations).toEqual([])
  expect(tally).toMatchObject({ 'program reads compared': 3, 'sections run ahead': 0 })
})

it('a program that runs ahead may see an unapplied change without its version', () => {
  const { violations, tally } = check([runOf({ ...first, version: -1 })], 1)
  expect(violations).toEqual([])
  expect(tally).toMatchObject({ 'reads of unapplied changes': 1, 'sections run ahead': 1 })
})

it.each([
  ['no entry', [runOf(null)]],
  ['another value', [runOf({ ...first, value: valueOf('other') })]],
  ['another deadline', [runOf({ ...first, expiresAt: 5_000 })]],
  ['a pinned entry', [runOf({ ...first, pinned: true })]],
  ['another version', [runOf({ ...first, version: 2 })]],
  ['an applied change without its version', [runOf({ ...first, version: -1 })]],
  ['an entry that an earlier program has deleted', [runOf(first, [{ op: 'delete', key }]), runOf(first)]],
  ['the version that an earlier program has replaced', [runOf(first, [put('first')]), runOf(first)]],
  ['another time', [runOf(first, [], stamp - 1)]],
])('a program that has seen %s is a violation', (_, runs) => {
  expect(check(runs).violations).toMatchObject([{ checker: 'program-reads' }])
})
