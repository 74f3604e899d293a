// What a run of the harness has to show besides a legal history.
import { expect, it } from 'vitest'
import { checkThresholds, type ThresholdInputs } from '../../../src/real/trial/thresholds.ts'

const fault = {
  nemesis: 'crash',
  what: 'n1 is killed',
  machines: ['n1'],
  fromMs: 1_000,
  toMs: 2_000,
  proof: 'process 7 is gone',
  recoveryMs: 400,
}

const good: ThresholdInputs = {
  clients: 8,
  nemeses: ['crash'],
  rates: { before: 400, during: 300, after: 390 },
  faults: [fault],
  recoveryMsMax: 3_000,
  waitMs: 0,
  unknown: 0,
  isAlwaysServed: true,
}

it('a run that served operations, suffered faults and recovered passes the thresholds', () => {
  expect(checkThresholds(good)).toEqual([])
})

const bad: readonly (readonly [what: string, changed: Partial<ThresholdInputs>, by: string])[] = [
  ['served nothing before the faults', { rates: { before: 0, during: 0, after: 400 } }, 'rate'],
  ['hardly serves after healing', { rates: { before: 400, during: 300, after: 50 } }, 'rate'],
  ['did not get a fault from each nemesis', { nemeses: ['crash', 'pause'] }, 'proof'],
  ['has a fault without effect', { faults: [{ ...fault, proof: null }] }, 'proof'],
  ['could not heal a fault', { faults: [{ ...fault, problem: 'it stays' }] }, 'proof'],
  ['recovered too slowly', { faults: [{ ...fault, recoveryMs: 3_001 }] }, 'recovery'],
  ['has an unknown outcome although a majority was available', { unknown: 1 }, 'outcome'],
]

it.each(bad)('a run fails the thresholds if it %s', (_, changed, by) => {
  expect(checkThresholds({ ...good, ...changed }).map((finding) => finding.by)).toEqual([by])
})

it('the latency that the load alone causes does not count towards the recovery time', () => {
  const faults = [{ ...fault, recoveryMs: 5_000 }]
  expect(checkThresholds({ ...good, faults, waitMs: 2_000 })).toEqual([])
  expect(checkThresholds({ ...good, faults, waitMs: 1_999 })).toHaveLength(1)
})

it('unknown outcomes are allowed if the faults may affect a majority', () => {
  expect(checkThresholds({ ...good, unknown: 9, isAlwaysServed: false })).toEqual([])
})
