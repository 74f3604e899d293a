// Each step of growing or shrinking a cluster reports its true state, and names the next step.
import type { ClusterView } from '@quorate/client'
import { QuorateError } from '@quorate/protocol'
import { expect, test, vi } from 'vitest'
import { moveView, nodeView } from '../../../inspection/test/support/fake-admin.ts'
import { openTerminal } from '../support/fake-cache.ts'

function clusterWith(fields: Partial<ClusterView>) {
  const terminal = openTerminal()
  const { admin } = terminal.cache
  admin.current = { ...admin.current, ...fields }
  return { admin, type: (line: string) => terminal.type(...line.split(' ')) }
}

test.each(['node add n4', 'node join', 'add node', 'cluster meet'])(
  '"%s" says how to add a node',
  async (line) => {
    expect((await clusterWith({}).type(line)).err).toMatch(/hint: .*--join .*dev --nodes 4/)
  },
)

test.each<[Partial<ClusterView>, string]>([
  [{}, 'nothing will move'],
  [{ next: [moveView(1)] }, '1 shard will change nodes'],
  [{ awaitedNodes: ['n4'] }, 'replicas will move once n4 is ready'],
  [{ awaitedNodes: ['n4', 'n5'] }, 'replicas will move once n4, n5 are ready'],
  [{ next: [moveView(1)], awaitedNodes: ['n4'] }, 'further moves wait for n4 to become ready'],
])('node undrain says what will move, also while a node is late (%#)', async (fields, sentence) => {
  const { type } = clusterWith({ nodes: [nodeView('n1'), nodeView('n4', { drained: true })], ...fields })
  expect((await type('node undrain n4 --yes')).err).toContain(sentence)
})

test.each(['rebalance plan', 'node undrain n1 --dry-run'])(
  '"%s" exits 10 while moves await a node',
  async (line) => {
    const { type } = clusterWith({ awaitedNodes: ['n4'], waits: 'waiting for n4 to become ready' })
    expect(await type(line)).toMatchObject({ code: 10, out: 'replicas will move once n4 is ready\n' })
  },
)

const withSkipped = { nodes: [nodeView('n4', { skipped: { why: 'unreachable' } })] }

test.each<[Partial<ClusterView>, string]>([
  [{}, 'done'],
  [{ paused: true, waits: 'paused' }, 'done'],
  [{ awaitedNodes: ['n4'] }, 'done; moves wait for n4 to become ready: quorate rebalance status --watch'],
  [{ waits: 'shard 1 has no quorum' }, 'done; moves are blocked: shard 1 has no quorum'],
  [withSkipped, 'done; moves to n4 are skipped'],
])('a change ends with a bare "done" only if no move waits (%#)', async (fields, line) => {
  expect(await clusterWith(fields).type('rebalance set --copies 5 --yes')).toMatchObject({
    code: 0,
    out: `${line}\n`,
  })
})

test.each(['rebalance status --watch', 'node drain n4 --dry-run', 'doctor'])(
  '"%s" names a skipped node and the reason',
  async (line) => {
    expect((await clusterWith(withSkipped).type(line)).out).toContain('n4 is skipped: it is unreachable')
  },
)

test('node remove takes several nodes, checks all of them first, and repeats a lost request', async () => {
  const { admin, type } = clusterWith({
    nodes: [nodeView('n1', { replicas: 0 }), nodeView('n2', { replicas: 0 }), nodeView('n3')],
  })
  expect((await type('node remove n1 n3 --yes')).code).toBe(2)
  expect(JSON.parse((await type('node remove n1,n2 --dry-run -o json')).out)).toMatchObject([
    { name: 'n1' },
    { name: 'n2' },
  ])
  vi.spyOn(admin, 'removeNode').mockRejectedValueOnce(new QuorateError('TIMEOUT', 'unknown', 'no answer'))
  expect(await type('node remove n1 n2 --yes')).toMatchObject({
    code: 0,
    out: 'n1 was removed\nn2 was removed\n',
  })
  expect(admin.requests).toEqual([{ remove: 'dir-n1' }, { remove: 'n2' }])
})

test('a change whose later step fails does not report that nothing was done', async () => {
  const { admin, type } = clusterWith({ nodes: ['n1', 'n2'].map((name) => nodeView(name, { replicas: 0 })) })
  const failure = new QuorateError('NO_LEADER', 'not-done', 'no leader')
  vi.spyOn(admin, 'settled').mockRejectedValue(failure)
  vi.spyOn(admin, 'removeNode').mockResolvedValueOnce(admin.current).mockRejectedValue(failure)
  for (const line of ['node drain n1 --yes --wait', 'node remove n1 n2 --yes'])
    for (const outcome of ['unknown', 'not-done']) {
      const { code, err } = await type(line)
      expect([code, err]).toEqual([1, expect.stringContaining(`NO_LEADER (${outcome})`)])
    }
})

test('a copy to an unreachable node is named, but only doctor advises to drain that node', async () => {
  const { admin, type } = clusterWith({
    nodes: [nodeView('n4', { state: 'silent' })],
    underWay: [moveView(1, { coming: ['n4'], why: 'balance' })],
  })
  const stall = 'a copy waits for n4, which is unreachable'
  expect((await type('rebalance cancel --yes')).err).toContain(
    `1 automatic move will not be cancelled; ${stall}; see "quorate doctor"\n`,
  )
  admin.way = [admin.current]
  expect((await type('rebalance status --watch')).out).toContain(`blocked: ${stall}\n`)
})

test('rebalance cancel says how to remove the shards that it leaves empty', async () => {
  const { admin, type } = clusterWith({})
  const shards = [16_384, 0].map(
    (slots, at) => ({ shard: at + 1, state: 'open', weight: 1, slots, slotsPlanned: slots }) as const,
  )
  admin.follows = () => ({
    slots: {
      shards,
      underWay: [],
      left: 0,
      done: 0,
      least: 0,
      spread: [0, 2],
      maxPauseMs: 1_000,
      waits: null,
    },
  })
  expect((await type('rebalance cancel --yes')).err.match(/quorate shard remove.*/g)).toEqual([
    'quorate shard remove 2',
  ])
})
