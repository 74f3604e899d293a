// An order is judged by the final state of the cluster. waiting.test.ts has the cases with real nodes.
import type { ClusterView, PlanChange } from '@quorate/client'
import { expect, test } from 'vitest'
import type { Hosts } from '../../src/operator/hosts.ts'
import { checkOrder } from '../../src/operator/order.ts'
import { FakeAdmin, slotsView, moveView, nodeView } from '../../../inspection/test/support/fake-admin.ts'

/** `hosts` has the id of the replica of shard 1 on each node; null if the node has not answered. */
type State = Partial<ClusterView> & { readonly hosts?: Readonly<Record<string, number | null>> }

const stateOf = ({ hosts = { n1: 1, n2: 2, n3: 3 }, ...fields }: State): [ClusterView, Hosts] => [
  { ...new FakeAdmin().current, ...fields },
  new Map([[1, new Map(Object.entries(hosts))]]),
]

function left(change: PlanChange, accepted: State, final: State): string {
  const [view, hosts] = stateOf(accepted)
  return checkOrder({ change, view, hosts }, ...stateOf(final))
    .map(({ message }) => message)
    .join('\n')
}

const settledAt = (...counts: readonly number[]): State => ({
  slots: slotsView(...counts.map((count) => [count, count] as const)),
})
const split: PlanChange = { shards: { do: 'split', shard: 1 } }
const splitting = { slots: slotsView([100, 50], [100, 100], [0, 50]) }
const remove: PlanChange = { shards: { do: 'remove', shard: 2 } }
const removing = { slots: slotsView([100, 200], [100, 0], [100, 100]) }
const drain = { drain: ['n4'] }
const n4 = (drained: boolean, replicas: number, hostsMeta = false): State => ({
  nodes: [nodeView('n4', { drained, replicas, hostsMeta })],
})
const move = (...nodes: readonly string[]): PlanChange => ({ moves: [{ group: 1, nodes }] })
const trouble = { waits: 'shard 7 has no quorum' }

test.each<[string, PlanChange, State, State]>([
  ['a later order has taken slots from the new shard', split, splitting, settledAt(40, 80, 40, 40)],
  ['a later order has given slots to the shard that was split', split, splitting, settledAt(100, 0, 100)],
  ['the removed shard is already retired', remove, removing, settledAt(200)],
  ['replicas of another shard are blocked', split, splitting, { ...settledAt(50, 100, 50), ...trouble }],
  ['the node is empty, although other moves are blocked', drain, n4(true, 2), { ...n4(true, 0), ...trouble }],
  ['the drained node is already removed', drain, n4(true, 2), { nodes: [] }],
  [
    'the plan names a node by its directory',
    move('n1', 'n2', 'dir-n4'),
    {},
    { hosts: { n1: 1, n2: 2, n4: 4 } },
  ],
  ['the cluster has rebuilt the removed replica', move('n1', 'n2'), {}, { hosts: { n1: 1, n2: 2, n3: 9 } }],
  ['moves are left after a pause', { paused: true }, {}, { paused: true, next: [moveView(1)] }],
  ["another operator's split was cancelled", { undrain: ['n4'] }, splitting, settledAt(90, 100, 10)],
])('an order has succeeded if %s', (_, change, accepted, final) => {
  expect(left(change, accepted, final)).toBe('')
})

test.each<[string, PlanChange, State, State]>([
  ['40 slots did not move: the change was cancelled or replaced', split, splitting, settledAt(90, 100, 10)],
  ['50 slots did not move: the change', split, splitting, settledAt(100, 100)],
  ['50 slots did not move: paused', split, splitting, { slots: { ...splitting.slots, waits: 'paused' } }],
  ['30 slots did not move', remove, removing, settledAt(200, 30, 70)],
  ['40 slots did not move', { paused: false }, splitting, settledAt(90, 100, 10)],
  ['n4 still hosts the meta group: shard 7', drain, n4(true, 2), { ...n4(true, 0, true), ...trouble }],
  [
    'n4 still hosts the meta group: moves are paused',
    drain,
    n4(true, 0),
    { ...n4(true, 0, true), paused: true },
  ],
  ['n4 hosts 0 replicas: it was undrained', drain, n4(true, 2), n4(false, 0)],
  ['shard 1 is on n1, n2, n3, not on n1, n2: the move was cancelled', move('n1', 'n2'), {}, {}],
  ['not on n1, n2', move('n1', 'n2'), {}, { hosts: { n1: 1, n2: 2, n3: null } }],
  ['is on n1, n2, n3, not on n1, n2, n4', move('n1', 'n2', 'n4'), {}, { hosts: { n1: 1, n2: 2, n3: 9 } }],
  ['not on n2, n3, n4', {}, { next: [moveView(1, { nodes: ['n2', 'n3', 'n4'], why: 'ordered' })] }, {}],
  ['1 shard does not have 5 copies: --replace-after 0', { copies: 5 }, {}, { copies: 5, replaceAfterMs: 0 }],
  ['a later change has set maxBytes to 2', { maxBytes: 1 }, {}, { maxBytes: 2 }],
  ['other preferred leaders', { preferLeaders: { zone: 'a' } }, {}, {}],
  ['other preferred leaders', { preferLeaders: null }, {}, { preferLeaders: { zone: 'a' } }],
  ['n4 is skipped', { undrain: ['n4'] }, {}, { nodes: [nodeView('n4', { skipped: { why: 'space' } })] }],
  ['shard 7 has no quorum', { undrain: ['n4'] }, {}, trouble],
])('an order fails with "%s"', (message, change, accepted, final) => {
  expect(left(change, accepted, final)).toContain(message)
})
