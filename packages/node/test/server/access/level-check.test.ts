// When the first command is taken that older versions do not know.
import { noPlan } from '@quorate/cluster'
import type { OperationAnswer } from '@quorate/protocol'
import { expect, it } from 'vitest'
import { LevelCheck } from '../../../src/server/access/level-check.ts'

it('the level check asks once to raise the level, and soon reports MIXED_VERSIONS if a node is too old', async () => {
  let [requested, nowMs] = [0, 0]
  const recordOf = (level: number) => ({ ...noPlan, plan: { ...noPlan.plan, level } })
  const plan = { record: recordOf(1) }
  const answers: OperationAnswer[] = [
    { ok: false, code: 'NO_LEADER', message: 'nobody decides' },
    { ok: false, code: 'MIXED_VERSIONS', message: 'n2 is older' },
  ]
  const levelCheck = new LevelCheck({
    plan,
    router: { operate: async () => answers[requested++] ?? { ok: true, view: null } },
    now: () => nowMs,
  })
  expect([levelCheck.refusal(3), levelCheck.refusal(3)]).toEqual(['not_ready', 'not_ready'])
  expect(requested).toBe(1)
  await new Promise(setImmediate)
  expect(levelCheck.refusal(3)).toBe('not_ready')
  await new Promise(setImmediate)
  expect([levelCheck.refusal(3), requested]).toEqual(['MIXED_VERSIONS', 2])
  nowMs = 2_000
  expect([levelCheck.refusal(3), requested]).toEqual(['not_ready', 3])
  expect(levelCheck.refusal(1)).toBe(null)
  plan.record = recordOf(3)
  expect(levelCheck.refusal(3)).toBe(null)
})
