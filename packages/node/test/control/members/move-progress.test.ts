// The cluster view tells why a move runs and how far it is, whichever node leads the meta group.
import { type ClusterView, type MoveView, type Operation, type PlanChange, slotOf } from '@quorate/protocol'
import { expect, it, vi } from 'vitest'
import { TestCluster } from '../../support/cluster.ts'
import { isIn, isOpen, settled } from '../../support/members.ts'

// Virtual time costs real time where many share a machine.
vi.setConfig({ testTimeout: 120_000 })

const MIB = 1_048_576
const THREE = ['n1', 'n2', 'n3']

async function operate(cluster: TestCluster, operation: Operation): Promise<ClusterView | null> {
  const { node } = await cluster.served(0)
  const answer = node === null ? null : await cluster.wait(node.operate(operation))
  if (answer?.ok !== true) throw new Error(JSON.stringify(answer))
  return answer.view
}

const change = (cluster: TestCluster, wanted: PlanChange): Promise<ClusterView | null> =>
  operate(cluster, { do: 'change', change: wanted })

const running = async (cluster: TestCluster): Promise<MoveView | undefined> =>
  (await operate(cluster, { do: 'view' }))?.underWay[0]

/** Forms a cluster with 4 MiB in one shard, and a fourth node. Different nodes lead the two groups. */
async function filled(retainBytes: number, bytesPerSecond: number): Promise<TestCluster> {
  const cluster = new TestCluster({ settings: { retainBytes, replaceAfterMs: 300_000 } })
  const leader = await cluster.formed()
  const client = await cluster.client(leader.name)
  await cluster.wait(client.open())
  for (let at = 0; at < 64; at += 1) await cluster.wait(client.set(`key ${at}`, new Uint8Array(MIB / 16)))
  cluster.join('n4')
  await cluster.until('n4 has joined', () => isIn(cluster, 'n4'))
  await change(cluster, { bytesPerSecond })
  await leadMetaElsewhere(cluster, leader.name)
  return cluster
}

async function leadMetaElsewhere(cluster: TestCluster, not: string): Promise<void> {
  const to = THREE.find((name) => name !== not && name !== cluster.leader(0)?.name) ?? ''
  await operate(cluster, { do: 'transfer', group: 0, to })
  await cluster.until(`${to} leads the meta group`, () => cluster.leader(0)?.name === to)
}

/** Starts a move of the shard from a follower to n4. */
async function start(cluster: TestCluster, how: 'drain' | 'order'): Promise<string> {
  const from =
    THREE.find((name) => ![cluster.leader(0), cluster.leader(1)].includes(cluster.machine(name))) ?? ''
  const nodes = [...THREE.filter((name) => name !== from), 'n4']
  await change(cluster, how === 'drain' ? { drain: [from] } : { moves: [{ group: 1, nodes }] })
  await cluster.until('the move runs', () => isOpen(cluster, 1))
  return from
}

/** Returns the progress in every view, 100 ms apart, until no move is left. */
async function follow(
  cluster: TestCluster,
  moveIn: (view: ClusterView) => Pick<MoveView, 'bytes' | 'copiedBytes'> | undefined,
): Promise<{ sizes: unknown[]; copied: number[] }> {
  const sizes = new Set<unknown>()
  const copied: number[] = []
  for (let step = 0; step < 200; step += 1) {
    const view = await operate(cluster, { do: 'view' })
    const move = view === null ? undefined : moveIn(view)
    if (move === undefined && copied.length > 0) break
    if (move?.copiedBytes !== undefined) {
      sizes.add(move.bytes)
      copied.push(move.copiedBytes)
    }
    await cluster.run(100)
  }
  expect(copied).toEqual(copied.toSorted((one, other) => one - other))
  return { sizes: [...sizes], copied }
}

it('a copy keeps to the rate limit although the log has all entries, and its progress grows to its size', async () => {
  const cluster = await filled(64 * MIB, MIB)
  const { bytes = 0, firstIndex } = cluster.leader(1)?.shard(1) ?? {}
  expect(firstIndex).toBe(1)
  await start(cluster, 'order')
  const startedAt = cluster.time.nowMs
  const { sizes, copied } = await follow(cluster, ({ underWay }) => underWay[0])
  expect(cluster.time.nowMs - startedAt).toBeGreaterThan(3_500)
  expect(sizes).toEqual([bytes])
  expect(new Set(copied).size).toBeGreaterThan(10)
  expect(copied.at(-1)).toBe(bytes)
})

it('without a rate limit, a young shard is copied from its log, and the view shows that progress too', async () => {
  const cluster = await filled(64 * MIB, 0)
  const { bytes = 0 } = cluster.leader(1)?.shard(1) ?? {}
  await start(cluster, 'order')
  const copied = new Set<number | undefined>()
  for (let move = await running(cluster); move !== undefined; move = await running(cluster))
    copied.add(move.copiedBytes)
  expect([...copied].filter((one = 0) => one > 0 && one < bytes)).not.toEqual([])
  expect(cluster.machine('n4').shard(1)).toMatchObject({ bytes, snapshotsInstalled: 0 })
})

it.each([
  { how: 'drain', why: 'drain', cancelled: false },
  { how: 'order', why: 'ordered', cancelled: true },
] as const)(
  'a new meta leader knows that a move is $why, and a cancellation undoes it only if it was ordered',
  async ({ how, why, cancelled }) => {
    const cluster = await filled(MIB / 8, MIB)
    const from = await start(cluster, how)
    await leadMetaElsewhere(cluster, from)
    const move = (await operate(cluster, { do: 'view' }))?.underWay.find(({ group }) => group === 1)
    expect(move).toMatchObject({ coming: ['n4'], going: [from], why, bytes: expect.any(Number) as unknown })
    await change(cluster, { moves: [], paused: true })
    await settled(cluster, 1, cancelled ? THREE : (move?.nodes ?? []))
  },
)

it('a slot move keeps its size while its copied bytes grow', async () => {
  const cluster = await filled(MIB / 8, MIB)
  const { bytes = 0 } = cluster.leader(1)?.shard(1) ?? {}
  const slots = Array.from({ length: 64 }, (_, at) => slotOf(Buffer.from(`key ${at}`)))
  await change(cluster, { shards: { do: 'add', weight: 0.01 } })
  await follow(cluster, (view) => view.slots?.underWay[0])
  const left = cluster.leader(1)?.shard(1)?.bytes ?? bytes
  await change(cluster, { shards: { do: 'move', to: 2, slots } })
  const { sizes, copied } = await follow(cluster, (view) => view.slots?.underWay[0])
  expect(sizes).toEqual([left])
  expect(new Set(copied).size).toBeGreaterThan(5)
  expect(copied.at(-1)).toBe(left)
})
