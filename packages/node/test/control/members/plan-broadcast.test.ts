import { planRecord } from '@quorate/cluster'
import { expect, it } from 'vitest'
import { PlanBroadcast, type PlanBroadcastDeps } from '../../../src/control/members/plan-broadcast.ts'

it('a new leader of the meta group sends the plan once at its first tick', () => {
  const replica = { isLeader: false }
  const sent: string[] = []
  const broadcast = new PlanBroadcast({
    map: { map: { nodes: [{ dirId: 'peer' }] } },
    plan: { record: planRecord(1, '{}'), isFromDisk: false },
    slotMoves: { epoch: 0, moves: [] },
    meta: { replica },
    pairs: { send: (to: string) => sent.push(to) },
  } as unknown as PlanBroadcastDeps)
  const counts = [false, true, true].map((isLeader) => {
    replica.isLeader = isLeader
    broadcast.tick()
    return sent.length
  })
  expect(counts).toEqual([0, 1, 1])
})
