// The client works with nodes of protocol version 3, and tells the way if the nodes are older.
import type { QuorateError } from '@quorate/protocol'
import { expect, test } from 'vitest'
import { connect } from '../../src/index.ts'
import { createFakeCluster } from '../support/fake-cluster.ts'

const refusal = {
  code: 'PROTOCOL_VERSION',
  outcome: 'not-done',
  hint: expect.stringContaining('0.12.0 or later: upgrade the nodes first') as unknown,
}
const failureOf = (ended: Promise<unknown>): Promise<unknown> => ended.catch((error: unknown) => error)

test('connect reports a node of protocol version 2 with the way out, also if another address is down', async () => {
  const cluster = await createFakeCluster({ nodes: 1 })
  cluster.protocol = 2
  for (const timeout of [300, 600, 900]) {
    const connecting = connect([...cluster.addresses, 'down:7400'], { runtime: cluster.runtime, timeout })
    expect(await cluster.time.until(failureOf(connecting))).toMatchObject(refusal)
  }
})

test('calls, admin requests and the error event name the way while the nodes are rolled back too far', async () => {
  const cluster = await createFakeCluster()
  const { time, runtime } = cluster
  cluster.protocol = 3
  const cache = await time.until(connect(cluster.addresses, { runtime, timeout: 500 }))
  await time.until(cache.set('key', 1))
  const errors: QuorateError[] = []
  cache.on('error', ({ error }) => errors.push(error))
  cluster.protocol = 2
  cluster.hub.cut(() => true)
  await time.run(10)
  expect(await time.until(failureOf(cache.set('key', 2)))).toMatchObject(refusal)
  expect(await time.until(failureOf(cache.admin.pause()))).toMatchObject(refusal)
  expect(errors[0]).toMatchObject(refusal)
  cluster.protocol = 3
  await time.run(5_000)
  expect(await time.until(cache.get('key'))).toBe(1)
})
