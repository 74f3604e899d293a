import { type ClusterPlan, emptyPlan, parsePlan, serializePlan } from '@quorate/protocol'
import { expect, it } from 'vitest'
import { planForSuccessor, planRecord } from '../src/index.ts'
import { dirId, mapOf } from './placement-world.ts'

const map = mapOf(3, [[1, 2, 3]])
const successor = { dirId: 'f'.repeat(32), name: 'n2' }
const record = (plan: Partial<ClusterPlan>) => planRecord(7, serializePlan({ ...emptyPlan, ...plan }))

it("a directory that takes over a node's name inherits its labels and its drain exactly once", () => {
  const plan = record({ labels: { [dirId(2)]: { zone: 'b' } }, drained: [dirId(2)] })
  const text = planForSuccessor(map, plan, successor) ?? ''
  const next = parsePlan(text)
  expect(next.labels[successor.dirId]).toEqual({ zone: 'b' })
  expect(next.drained).toEqual([dirId(2), successor.dirId])
  expect(planForSuccessor(map, planRecord(8, text), successor)).toBe(null)
})

it('the labels and drains of directories that have left the cluster are dropped from the plan', () => {
  const [gone, zone] = ['a'.repeat(32), { zone: 'b' }]
  const plan = record({ labels: { [gone]: zone, [dirId(2)]: zone }, drained: [gone, dirId(1), dirId(2)] })
  const next = parsePlan(planForSuccessor(map, plan, successor) ?? '')
  expect(next.labels).toEqual({ [dirId(2)]: zone, [successor.dirId]: zone })
  expect(next.drained).toEqual([dirId(1), dirId(2), successor.dirId])
})

it.each([
  ['the plan does not mention its predecessor', record({ labels: { [dirId(1)]: { zone: 'b' } } }), successor],
  ['its name is new', record({ drained: [dirId(2)] }), { ...successor, name: 'n9' }],
  ['the node has only changed its address', record({ drained: [dirId(2)] }), { name: 'n2', dirId: dirId(2) }],
  ['the plan comes from a later version', planRecord(7, '{"level":"new"}'), successor],
])('adding a node leaves the plan unchanged if %s', (_, plan, node) => {
  expect(planForSuccessor(map, plan, node)).toBe(null)
})
