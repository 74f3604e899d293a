// Each command with `--wait` meets each event, on real nodes in virtual time. Its exit code must agree with the state of the shards.
import type { Admin, ClusterView } from '@quorate/client'
import { expect, test } from 'vitest'
import type { TestCluster } from '../../../node/test/support/cluster.ts'
import { peerAddress } from '../../../node/test/support/machine.ts'
import type { Unfinished } from '../../src/operator/order.ts'
import type { MoveProgress } from '../../src/operator/progress.ts'
import type { AdvisedOperator } from '../../../inspection/test/support/advised-operator.ts'
import { formed } from '../../../inspection/test/support/doctor-scenarios.ts'

type Event = 'nothing' | 'a cancellation' | 'a rollback' | 'a new meta leader'

interface Row {
  readonly line: string
  /** Replicas move in a cluster with shard 1 on n1, n2 and n3, beside an empty n4. Slots move between two shards. */
  readonly moves: 'replicas' | 'slots'
  readonly before?: readonly string[]
  /** Whether the change has happened, according to the shards' leaders. */
  readonly isDone: (cluster: TestCluster, slotsBefore: readonly number[]) => boolean
  /** Whether the setting of the command still holds. A copy that has begun may finish although the setting was taken back. */
  readonly holds?: (view: ClusterView) => boolean
  /** How a second operator calls the change off. Default: `rebalance cancel`. */
  readonly cancel?: (admin: Admin) => Promise<unknown>
  /** The events that leave the change unfinished. Default: a cancellation, and a rollback of replicas, as slots are tried again. */
  readonly failsAfter?: readonly Event[]
}

const shardOf = (cluster: TestCluster, shard: number) => cluster.leader(shard)?.shard(shard)
const hostsOf = (cluster: TestCluster): string[] => shardOf(cluster, 1)?.voters.toSorted() ?? []
const slotsOf = (cluster: TestCluster, shard: number): number => shardOf(cluster, shard)?.slots ?? 0

const nodeIn = ({ nodes }: ClusterView, node: string) => nodes.find(({ name }) => name === node)

const MOVE = 'rebalance apply --move 1=n1,n2,n4'
const toN4 = {
  moves: 'replicas',
  isDone: (cluster) => hostsOf(cluster).join() === 'n1,n2,n4',
} satisfies Partial<Row>
const untilSlots = (shard: number, count: (before: number) => number): Pick<Row, 'moves' | 'isDone'> => ({
  moves: 'slots',
  isDone: (cluster, slotsBefore) => slotsOf(cluster, shard) === count(slotsBefore[shard - 1] ?? 0),
})
const slotCounts = (cluster: TestCluster): number[] => [1, 2, 3].map((shard) => slotsOf(cluster, shard))

const rows: readonly Row[] = [
  {
    ...toN4,
    line: 'node drain n3',
    holds: (view) => nodeIn(view, 'n3')?.drained === true,
    cancel: (admin) => admin.undrain('n3'),
  },
  {
    ...toN4,
    line: 'node undrain n4',
    holds: (view) => nodeIn(view, 'n4')?.drained === false,
    before: ['node drain n3 n4'],
    cancel: (admin) => admin.drain('n4'),
  },
  {
    line: 'node label n3 zone=n2',
    holds: (view) => nodeIn(view, 'n3')?.labels['zone'] === 'n2',
    moves: 'replicas',
    isDone: (cluster) => hostsOf(cluster).includes('n4'),
    cancel: (admin) => admin.label('n3', { zone: 'n3' }),
  },
  { ...toN4, line: MOVE },
  { ...toN4, line: 'rebalance resume', before: ['rebalance pause', MOVE] },
  {
    line: 'rebalance set --copies 3',
    moves: 'replicas',
    before: ['rebalance set --copies 1 --wait', 'node drain n3 --wait'],
    isDone: (cluster) => hostsOf(cluster).length === 3,
    cancel: (admin) => admin.apply({ copies: 1 }),
  },
  {
    line: 'rebalance pause',
    moves: 'replicas',
    before: [MOVE],
    isDone: (cluster) => !isMoving(cluster),
    failsAfter: [],
  },
  {
    line: 'rebalance cancel',
    moves: 'replicas',
    before: [MOVE],
    isDone: (cluster) => !isMoving(cluster) && !hostsOf(cluster).includes('n4'),
    failsAfter: [],
  },
  { line: 'shard add', ...untilSlots(3, () => Math.round(16_384 / 3)) },
  {
    line: 'shard split 2',
    moves: 'slots',
    isDone: (cluster, [, slots = 0]) => slotsOf(cluster, 3) === Math.floor(slots / 2),
  },
  { line: 'shard remove 2', ...untilSlots(2, () => 0) },
  { line: 'shard merge 1 2', ...untilSlots(1, () => 0) },
  { line: 'shard weight 2 0.6', ...untilSlots(2, () => Math.round((16_384 * 0.6) / 1.6)) },
  { line: 'shard move --from 1 --to 2 --count 1500', ...untilSlots(2, (before) => before + 1_500) },
]

const isMoving = ({ machines }: TestCluster): boolean =>
  machines.some((machine) => {
    const { changes = [], slotMoves = [] } = machine.status() ?? {}
    return changes.some(({ group }) => group !== 0) || slotMoves.length > 0
  })

function setSyncMs(cluster: TestCluster, names: readonly string[], ms: number): void {
  for (const name of names) cluster.machine(name).disk.syncLatencyMs = [ms, ms]
}

/** Adds n4, with a disk so slow that a copy lasts until the event has had its effect. */
async function addSlowNode(operator: AdvisedOperator, admin: Admin): Promise<void> {
  const { cluster } = operator
  cluster.machines.push(cluster.extra('n4'))
  operator.options.set('n4', { bootstrap: [], join: [peerAddress('n1')], labels: { zone: 'n4' } })
  operator.start('n4')
  await untilView(cluster, admin, ({ nodes }) => nodes.some(({ labels }) => labels['zone'] === 'n4'))
  setSyncMs(cluster, ['n4'], 200)
}

async function untilView(
  cluster: TestCluster,
  admin: Admin,
  holds: (view: ClusterView) => boolean,
): Promise<void> {
  for (let looks = 0; !holds(await cluster.wait(admin.view())); looks += 1) {
    expect(looks, `no view meets ${String(holds)}`).toBeLessThan(200)
    await cluster.run(100)
  }
}

const events: Readonly<
  Record<Event, (row: Row, operator: AdvisedOperator, admin: Admin) => Promise<unknown>>
> = {
  nothing: async () => undefined,
  'a cancellation': ({ cancel = (admin) => admin.cancel() }, { cluster }, admin) =>
    cluster.wait(cancel(admin)),
  'a rollback': async ({ moves }, operator, admin) => {
    const { cluster } = operator
    if (moves === 'replicas') return operator.kill('n4')
    // With slow disks, slots stay frozen for longer than `--max-pause`.
    setSyncMs(cluster, cluster.options.names, 60)
    await untilView(cluster, admin, ({ slots }) => slots?.waits?.includes('rolled back') === true)
    setSyncMs(cluster, cluster.options.names, 1)
    return cluster.wait(admin.apply({ maxPauseMs: 1_000 }))
  },
  'a new meta leader': async (_, operator) => {
    const { cluster } = operator
    const { name } = await cluster.served(0)
    operator.kill(name)
    await cluster.served(0)
    operator.start(name)
  },
}

const cases = rows.flatMap((row) =>
  (Object.keys(events) as Event[]).map((event) => [row.line, event, row] as const),
)

test.each(cases)('"%s --wait" tells the truth if it meets %s', async (line, event, row) => {
  const { moves, before = [], isDone } = row
  const { failsAfter = moves === 'slots' ? ['a cancellation'] : ['a cancellation', 'a rollback'] } = row
  const operator = await formed({
    shards: moves === 'slots' ? 2 : 1,
    settings: { replaceAfterMs: 5_000 },
    options: (name) => ({ labels: { zone: name } }),
  })
  const { cluster } = operator
  const call = { timeout: 10_000, signal: new AbortController().signal }
  const other = await cluster.wait(operator.connect(operator.endpoints, call))
  if (moves === 'replicas') await addSlowNode(operator, other.admin)
  for (const step of before) await operator.succeed(`quorate ${step}`)
  const slotsBefore = slotCounts(cluster)
  const hostsBefore = hostsOf(cluster)
  const flags = moves === 'slots' && event === 'a rollback' ? '--max-pause 50ms --wait' : '--wait'
  let hasMet = false
  const { code, out } = await operator.type(`quorate ${line} ${flags} -o jsonl`, async (printed) => {
    if (hasMet || printed === '' || !isMoving(cluster)) return
    hasMet = true
    await events[event](row, operator, other.admin)
  })
  const holds = row.holds?.(await cluster.wait(other.admin.view())) ?? true
  await cluster.wait(other.close())
  const last = JSON.parse(out.trimEnd().split('\n').at(-1) ?? '') as MoveProgress & {
    unfinished?: Unfinished[]
  }
  const fails = failsAfter.includes(event)
  const story = `${operator.transcript}\n${out}`
  expect(
    { hasMet, code, isDone: holds && isDone(cluster, slotsBefore), isListed: last.unfinished !== undefined },
    story,
  ).toEqual({
    hasMet: true,
    code: fails ? 1 : 0,
    isDone: !fails,
    isListed: fails,
  })
  const gains = slotsBefore.map((slots, at) => Math.max(0, slotsOf(cluster, at + 1) - slots))
  expect([last.bytesDone > 0, last.slotsDone ?? 0, last.slotsCancelled], story).toEqual([
    hostsOf(cluster).some((name) => !hostsBefore.includes(name)),
    gains.reduce((sum, gain) => sum + gain),
    last.unfinished?.find(({ kind }) => kind === 'slots')?.left,
  ])
})
