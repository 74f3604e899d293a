import { QuorateError } from '@quorate/protocol'
import type { NodeReport } from '@quorate/client'
import type { SlotMoveStatus } from '@quorate/node'
import { beforeEach, expect, test, vi } from 'vitest'
import { listNodes, summariseShards } from '../../../inspection/src/cluster/cluster-status.ts'
import { openTerminal, type Terminal } from '../support/fake-cache.ts'
import {
  answered,
  nodeStatus,
  shardMap,
  shardStatus,
  unanswered,
} from '../../../inspection/test/support/reports.ts'

let terminal: Terminal
beforeEach(() => {
  terminal = openTerminal()
  const leads: Record<string, number> = { n10: 0, n1: 1, n2: 2 }
  terminal.cache.reports = ['n10', 'n1', 'n2'].map((id) =>
    answered(
      nodeStatus(
        id,
        [0, 1, 2].map((group) => shardStatus(group, leads[id] === group ? 'leader' : 'follower')),
      ),
    ),
  )
})

test('status -o json gives one document per node, in the order of their names', async () => {
  const { code, out } = await terminal.type('status', '-o', 'json')
  const documents = JSON.parse(out) as { id: string; pid: number; shards: { role: string; lag: number }[] }[]
  expect(code).toBe(0)
  expect(documents.map(({ id, pid }) => [id, pid])).toEqual(['n1', 'n2', 'n10'].map((id) => [id, 100]))
  expect(documents[1]?.shards.map(({ role }) => role)).toEqual(['follower', 'follower', 'leader'])
})

test('the status table names the leader of each shard', async () => {
  const { out } = await terminal.type('status')
  expect(out).toMatch(/^n1 +serving +n1:7400 +100 +1$/m)
  expect(out).toMatch(/^meta +n10 +2 +9 +0 +5 +0 +0 +0 +0 +0 +3$/m)
  expect(out).toMatch(/^2 +n2 /m)
})

test('status and top show slot moves, and show the overall progress if the cluster plan is readable', async () => {
  const { cache } = terminal
  const moves = (left: number): SlotMoveStatus[] => [{ move: 70, from: 2, to: 9, left, back: false }]
  const reportOf = (id: string, role: string, left: number): NodeReport =>
    answered({ ...nodeStatus(id, [shardStatus(0, role), shardStatus(1, role)]), slotMoves: moves(left) })
  // The one that leads the meta group is ahead of the others.
  cache.reports = [reportOf('n1', 'follower', 256), reportOf('n2', 'leader', 12)]
  const slots = {
    shards: [],
    underWay: [],
    left: 300,
    done: 200,
    least: 500,
    spread: [1, 1],
    maxPauseMs: 1,
    waits: null,
  } as const
  cache.admin.current = { ...cache.admin.current, slots }
  expect((await terminal.type('status')).out).toMatch(/^2 +9 +12\s+200 of 500 slots have moved$/m)
  const { out } = await terminal.type('top', '--once', '--interval', '1ms', '-o', 'json')
  expect(JSON.parse(out)).toMatchObject({ slots: { moves: moves(12), left: 300, done: 200 } })
  vi.spyOn(cache.admin, 'view').mockRejectedValue(new QuorateError('NOT_ALLOWED', 'not-done', 'elsewhere'))
  const { code, out: refused } = await terminal.type('top', '--once', '--interval', '1ms')
  expect([code, refused]).toEqual([0, expect.stringMatching(/^FROM SHARD .*\n2 +9 +12\s*$/m)])
  cache.reports = [answered(nodeStatus('n1', [shardStatus(0, 'leader'), shardStatus(1, 'leader')]))]
  expect((await terminal.type('status')).out).not.toContain('SLOTS')
})

test('status exits 5 if a shard has no serving leader', async () => {
  terminal.cache.reports[2] = unanswered('n2')
  const { code, out } = await terminal.type('status')
  expect(code).toBe(5)
  expect(out).toMatch(/^n2 +unreachable +n2:7400 +- +0 +CANNOT_CONNECT: /m)
  expect(out).toMatch(/^2 +NONE/m)
})

test('status shows NONE as the leader of a shard whose nodes are all unreachable', async () => {
  terminal.cache.map = shardMap([['n1'], ['n2'], ['n3']])
  terminal.cache.reports = [
    answered(nodeStatus('n1', [shardStatus(0, 'leader'), shardStatus(1, 'leader')])),
    unanswered('n2'),
    unanswered('n3'),
  ]
  const { code, out } = await terminal.type('status')
  expect(code).toBe(5)
  expect(out).toMatch(/^2 +NONE( +-){9} +0$/m)
  expect((await terminal.type('shards', '-o', 'name')).out).toBe('meta\n1\n2\n3\n')
})

test('the totals of status are lower bounds while a shard has no live replica, and unknown if no shard has one', async () => {
  const statusWith = async (state: 'live' | 'condemned'): Promise<string> => {
    const shards = [shardStatus(0, 'leader'), shardStatus(1, 'follower', { state, keys: 7, bytes: 900 })]
    terminal.cache.reports = [answered(nodeStatus('n1', shards)), unanswered('n2')]
    return (await terminal.type('status')).out
  }
  terminal.cache.map = shardMap([['n1'], ['n2']])
  expect(await statusWith('live')).toMatch(/^≥7 +≥900 B, no limit +- +≥0$/m)
  expect(await statusWith('condemned')).toMatch(/^KEYS +SIZE .*\n- +- +- +-$/m)
})

test('status -o json includes a node that does not answer', async () => {
  terminal.cache.reports[2] = unanswered('n2')
  const { out } = await terminal.type('status', '-o', 'json')
  expect((JSON.parse(out) as unknown[])[1]).toEqual({
    id: 'n2',
    clientAddress: 'n2:7400',
    state: 'unreachable',
    error: 'CANNOT_CONNECT: no node at n2:7400',
    pid: null,
    shards: [],
  })
})

test('status exits 4 if not a single node answers', async () => {
  terminal.cache.failure = new QuorateError('CANNOT_CONNECT', 'not-done', 'nobody')
  expect((await terminal.type('status')).code).toBe(4)
})

test('a node whose answer is not a status document counts as unreachable', () => {
  for (const status of [{}, { id: 'n1', shards: 'none' }, { id: 'n1', shards: [null] }])
    expect(listNodes([{ name: 'n1', clientAddress: 'a:1', status, error: null }])[0]?.state).toBe(
      'unreachable',
    )
})

test('status names the leader with the highest term, and ignores a leader that serves no reads', () => {
  const [summary] = summariseShards([
    nodeStatus('n1', [shardStatus(1, 'leader', { term: 4 })]),
    nodeStatus('n2', [shardStatus(1, 'leader', { term: 5 })]),
  ])
  expect(summary?.leader).toBe('n2')
  const idle = summariseShards([nodeStatus('n1', [shardStatus(1, 'leader', { servesReads: false })])])
  expect(idle[0]?.leader).toBeNull()
})

test('a quarantined replica is shown with its reason, and never as the leader', () => {
  const [summary] = summariseShards([
    nodeStatus('n1', [shardStatus(1, 'leader', { state: 'condemned', reason: 'damaged row' })]),
  ])
  expect(summary).toMatchObject({ leader: null, failing: ['n1 condemned: damaged row'] })
})

test('replica lag is measured from the highest known commit index', () => {
  const [summary] = summariseShards([
    nodeStatus('n1', [shardStatus(1, 'leader', { commitIndex: 20, appliedIndex: 20 })]),
    nodeStatus('n2', [shardStatus(1, 'follower', { commitIndex: 12, appliedIndex: 10 })]),
  ])
  expect(summary).toMatchObject({ commitIndex: 20, lagMax: 10 })
})

test('status gives sizes a unit and explains KEYS on a terminal, and keeps plain numbers in a pipe', async () => {
  const screen = openTerminal({ outIsTerminal: true, columns: 200 })
  const shards = [shardStatus(0, 'leader'), shardStatus(1, 'leader', { bytes: 12_582_912 })]
  for (const { cache } of [terminal, screen]) cache.reports = [answered(nodeStatus('n1', shards))]
  const { out } = await screen.type('status', '--color', 'never')
  expect(out).toMatch(/^1 +n1 .* 12 MiB /m)
  expect(out).toContain('KEYS includes internal keys')
  expect((await terminal.type('status')).out).toMatch(/^1 +n1 .* 12582912 /m)
})
