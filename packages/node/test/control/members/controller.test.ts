// The controller of the meta group, with a replica that refuses everything, as a leader does while it hands over.
import { MetaState } from '@quorate/cluster'
import { VirtualTime } from '@quorate/runtime'
import { expect, it } from 'vitest'
import { type ControllerDeps, MetaController } from '../../../src/control/members/controller.ts'
import type { QueuedSection } from '../../../src/replication/group/proposals.ts'
import type { Replica } from '../../../src/replication/group/replica.ts'
import { Turn } from '../../../src/base/turn.ts'

it('the meta controller retries a refused proposal at the next tick, not immediately', async () => {
  const time = new VirtualTime()
  const turn = new Turn(time.timers, (error) => {
    throw error
  })
  const queued: QueuedSection[] = []
  let proposed = 0
  const replica = {
    isLeader: true,
    condition: 'live',
    raft: { servesReads: true, commitIndex: 0 },
    state: MetaState.create('c'.repeat(32)),
    proposals: { enqueue: (request: QueuedSection) => void queued.push(request) },
    proposeQueued: () => {
      proposed += queued.length
      for (const { requester } of queued.splice(0)) requester.refused('write_queue')
    },
  }
  const bootstrapRecord = { nodes: [], shards: 1, replicas: 3, bytesMax: 0 }
  const placement = { tick: () => {} }
  const holder = { offer: () => {} }
  const deps = { turn, joining: { bootstrapRecord }, placement, map: holder, plan: holder, slotMoves: holder }
  const controller = new MetaController(deps as unknown as ControllerDeps, replica as unknown as Replica)
  for (let tick = 1; tick <= 3; tick += 1) {
    controller.tick()
    await time.run(50)
    expect(proposed).toBe(tick)
  }
})
