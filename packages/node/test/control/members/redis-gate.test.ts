// Only a new cluster opens the plain Redis port by itself (decision 73).
import { FIRST_LEVEL, LEVEL_MIN, STANDALONE_COMMAND } from '@quorate/protocol'
import { expect, it } from 'vitest'
import { TestCluster } from '../../support/cluster.ts'

/** Resolves with a cluster whose first node has a plain Redis port, and whose second has a cluster port. */
async function formed(settings = {}) {
  const cluster = new TestCluster({ settings })
  await cluster.formed()
  const [plain, other] = cluster.machines.map(({ node }) => node)
  plain.addPort('redis', () => ({}))
  other.addPort('redis-cluster', () => ({}))
  const failing = () => [plain, other].map((node) => node.readiness().filter(({ ok }) => !ok))
  await cluster.until('the level is raised', () =>
    [plain, other].every((node) => (node.status().level?.cluster ?? 0) >= LEVEL_MIN),
  )
  await cluster.until('the second node is ready', () => failing()[1].length === 0)
  return { cluster, plain, failing }
}

it('a new cluster is standalone, and its nodes become ready', async () => {
  const { cluster, plain, failing } = await formed()
  expect(plain.status().redis?.standalone).toBe(true)
  await cluster.until('both nodes are ready', () => failing().flat().length === 0)
})

it('raising the level of an older cluster does not make it standalone, and a node with a plain port is ready only after the step', async () => {
  const { cluster, plain, failing } = await formed({ initialLevel: FIRST_LEVEL })
  expect(failing()[0]).toContainEqual({
    name: 'redis',
    ok: false,
    detail: expect.stringContaining(STANDALONE_COMMAND),
  })
  await cluster.wait(plain.operate({ do: 'change', change: { redis: { standalone: true } } }))
  await cluster.until('both nodes are ready', () => failing().flat().length === 0)
})
