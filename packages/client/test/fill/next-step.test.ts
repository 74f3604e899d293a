// The decisions of a `getOrSet` that missed (docs/internals/loads.md).
import { expect, test } from 'vitest'
import { fillTimes } from '../../src/api/get-or-set-options.ts'
import {
  afterRead,
  type LocalLoads,
  nextStep,
  NO_LEASES,
  type SeenLeases,
  type Situation,
  type FillStep,
} from '../../src/fill/next-step.ts'

type Given = Partial<Situation & LocalLoads & SeenLeases>

const times = fillTimes({}, 1_000)
const strict = fillTimes({ whenAway: 'fail' }, 1_000)
const earlier = { name: 'unstored', number: 20 } as const
const later = { name: 'unstored', number: 21 } as const
const leasedAt = (heldAt: number) => ({ name: 'leased', number: 20, heldAt }) as const

function stepOf(given: Given): FillStep {
  const local: LocalLoads = { running: [], knownLoads: 20, result: 'none', loaderMs: Infinity, ...given }
  const leases = { ...NO_LEASES, ...given }
  return nextStep({
    times,
    found: 'nothing',
    readAt: 50,
    elapsedMs: 10,
    budgetMs: 440,
    isOuterSpent: false,
    local,
    leases,
    ...given,
  })
}

test.each<[string, FillStep['name'], Given]>([
  ['a value', 'serve', { found: 'value', result: 'ready' }],
  ['a result', 'share', { found: 'lease', result: 'ready' }],
  ['a lease', 'wait-for-lease', { found: 'lease', budgetMs: 0 }],
  ['a wait in vain', 'load-beside-lease', { found: 'lease', hasWaitedInVain: true }],
  ['one lost race', 'acquire', { lostRaces: 1 }],
  ['two lost races', 'give-up', { lostRaces: 2 }],
  ['two lost races and whenAway fail', 'acquire', { lostRaces: 2, times: strict }],
  ['no budget', 'give-up', { budgetMs: 0 }],
  ['an unconfirmed lease', 'pause', { running: [{ name: 'acquiring' }] }],
  ['a lease that is newer than the read', 'pause', { running: [leasedAt(51)] }],
  ['a lease that was deleted', 'acquire', { running: [leasedAt(50)] }],
  ['a write in flight', 'pause', { result: 'unwritten' }],
  ['a later load', 'pause', { running: [later] }],
  ['an earlier load', 'acquire', { running: [earlier] }],
  ['an earlier load and whenAway fail', 'pause', { running: [earlier], times: strict }],
  ['a marker', 'load-without-lease', { found: 'marker', times: strict }],
  ['a marker and an earlier load', 'pause', { found: 'marker', running: [earlier] }],
  ['an outage', 'load-without-lease', { found: 'away', running: [leasedAt(0)] }],
  ['no time in its loader', 'load-without-lease', { found: 'away', running: [earlier], isOuterSpent: true }],
  ['its turn', 'load-without-lease', { found: 'away', running: [earlier], elapsedMs: 100 }],
])('with %s, the next step of a call is %s', (_, name, given) => {
  expect(stepOf(given)).toEqual({ name })
})

test.each<[string, number, Given]>([
  ['an earlier load', 90, { running: [earlier] }],
  ['a loader that fits twice', 490, { running: [earlier], loaderMs: 400 }],
  ['a longer loader', 90, { running: [earlier], loaderMs: 401 }],
  ['a later load', Infinity, { running: [later] }],
  ['ten loads', Infinity, { running: Array.from({ length: 10 }, () => earlier) }],
])('in an outage, a call waits behind %s for %d ms', (_, ms, given) => {
  expect(stepOf({ found: 'away', ...given })).toEqual({ name: 'wait-for-turn', ms })
})

test.each([
  ['renewed', false, { until: 600.5, ageMs: 999, t: 200 }, 0],
  ['held for a whole timeout', true, { until: 600.5, ageMs: 1_000, t: 200 }, 0],
  ['released', true, { until: 0, ageMs: 0, t: 399 }, 0],
  ['replaced early', true, { until: 600.25, ageMs: 0, t: 200 }, 0],
  ['the first to expire', false, { until: 0, ageMs: 0, t: 400 }, 0],
  ['the second to expire', true, { until: 0, ageMs: 0, t: 400 }, 1],
])('the wait for a lease that was %s is in vain: %s', (_, isInVain, read, expired) => {
  const before = { ...NO_LEASES, until: 400.5, expired }
  expect(afterRead(before, read, times).hasWaitedInVain).toBe(isInVain)
  expect(afterRead(before, read, strict).hasWaitedInVain).toBe(false)
})
