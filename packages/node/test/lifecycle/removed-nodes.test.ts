// A node that outlives many of its peers keeps no heartbeat state for them (docs/internals/growth.md).
import assert from 'node:assert/strict'
import { expect, it, onTestFinished, vi } from 'vitest'
import { HeartbeatSender } from '../../src/replication/heartbeat/heartbeat-sender.ts'
import { TestCluster } from '../support/cluster.ts'

it('the remaining nodes forget their heartbeats to a removed node', async () => {
  const make = vi.spyOn(HeartbeatSender.prototype, 'make')
  onTestFinished(() => make.mockRestore())
  const cluster = new TestCluster()
  await cluster.formed()
  const leaving = cluster.join('n4')
  await cluster.until('n4 has joined', () => leaving.started)
  const dirId = leaving.status()?.dirId
  const { node } = cluster.machine('n1')
  assert(dirId !== undefined && node !== null)
  const rememberingNodes = (): number =>
    [...new Set(make.mock.contexts)].filter(
      (sender) => sender instanceof HeartbeatSender && sender.answeredSentAt(dirId) > -Infinity,
    ).length
  await cluster.until('n4 has answered all nodes', () => rememberingNodes() === 3)

  const answer = await cluster.wait(node.operate({ do: 'remove', node: 'n4', lost: false }))
  expect(answer).toMatchObject({ ok: true })
  await cluster.until('all nodes have forgotten n4', () => rememberingNodes() === 0)
})
