// Slots move between the shards of a real cluster, with leaders, disks and checkpoints.
import { slotOf } from '@quorate/protocol'
import { expect, it } from 'vitest'
import { TestCluster, type ClusterOptions } from '../../support/cluster.ts'
import { type TestClient, valueIn } from '../../support/test-client.ts'

/** Forms a cluster in which slots may move, with some entries in its first shard. Returns their keys. */
async function filled(options: Partial<ClusterOptions> = {}): Promise<{
  readonly cluster: TestCluster
  readonly client: TestClient
  readonly keys: readonly string[]
}> {
  const { settings = {} } = options
  const cluster = new TestCluster({ shards: 2, ...options, settings })
  const leader = await cluster.formed()
  const client = await cluster.client(leader.name)
  await cluster.wait(client.open())
  const slots = client.maps.at(-1)?.map?.slots ?? new Uint32Array(0)
  const isFirst = (key: string): boolean => slots[slotOf(new TextEncoder().encode(key))] === 1
  const keys = Array.from({ length: 150 }, (_, at) => `key ${at}`).filter(isFirst)
  for (const key of keys) await cluster.wait(client.set(key, `value of ${key}`))
  return { cluster, client, keys }
}

const slotsOf = (cluster: TestCluster, group: number): number =>
  cluster.leader(group)?.shard(group)?.slots ?? -1

/** Moves so many slots, and waits until that is done. */
async function move(cluster: TestCluster, from: number, to: number, slots: number): Promise<void> {
  const before = slotsOf(cluster, to)
  const node = cluster.leader(0)?.node
  if (node == null) throw new Error('nobody leads the meta group')
  const change = { shards: { do: 'move' as const, from, to, slots } }
  expect(await cluster.wait(node.operate({ do: 'change', change }))).toMatchObject({ ok: true })
  const isDone = (): boolean => slotsOf(cluster, to) === before + slots
  // To ask nodes for their status costs more than what they do here.
  expect(await cluster.time.run(30_000, isDone, 50)).toBe(true)
}

it('H4: slots keep every entry when they move to another shard and back', async () => {
  const { cluster, keys } = await filled()
  const read = async (key: string): Promise<string | null> => {
    for (const group of [1, 2]) {
      const client = await cluster.client(cluster.leader(group)?.name ?? '')
      const section = { group, keys: [new TextEncoder().encode(key)] }
      const reply = await cluster.wait(client.request((requestId) => ({ type: 'read', requestId, section })))
      if (reply.type === 'answers' && reply.answers[0]?.type === 'applied') return valueIn(reply)
    }
    throw new Error(`no shard has the slot of ${key}`)
  }
  for (const [from, to] of [
    [1, 2],
    [2, 1],
  ] as const) {
    await move(cluster, from, to, 500)
    for (const key of keys) expect(await read(key)).toBe(`value of ${key}`)
    await cluster.converged(1)
    await cluster.converged(2)
  }
})

it('a shard whose slots have all moved away writes no more log entries', async () => {
  const { cluster } = await filled()
  await move(cluster, 1, 2, slotsOf(cluster, 1))
  const isTidy = (): boolean => cluster.leader(0)?.node?.slotMoves().length === 0
  expect(await cluster.time.run(30_000, isTidy, 50)).toBe(true)
  const lastIndex = (): number => cluster.leader(1)?.shard(1)?.lastIndex ?? 0
  const before = lastIndex()
  await cluster.run(2_000)
  expect(slotsOf(cluster, 1)).toBe(0)
  expect(lastIndex()).toBe(before)
})

it('a slot of 6 MiB moves while clients write to it, and keeps every acknowledged write', async () => {
  const { cluster, client } = await filled()
  const slot = slotOf(new TextEncoder().encode('{big}'))
  const owner = client.maps.at(-1)?.map?.slots[slot] ?? 0
  const writer = await cluster.client(cluster.leader(owner)?.name ?? '')
  await cluster.wait(writer.open(owner))
  const names = Array.from({ length: 30 }, (_, at) => `{big}${at}`)
  const last = new Map<string, number>()
  let refused = 0
  const write = async (name: string, byte: number): Promise<void> => {
    const value = { type: 'bytes' as const, bytes: new Uint8Array(200_000).fill(byte) }
    const reply = await writer.commands(
      (sequence) => [
        {
          op: 'set',
          sequence,
          notAfter: writer.notAfter(),
          key: new TextEncoder().encode(name),
          value,
          condition: { type: 'always' },
          ttl: 0,
        },
      ],
      owner,
    )
    if (reply.type === 'answers' && reply.answers[0]?.type === 'applied') last.set(name, byte)
    else refused += 1
  }
  for (const name of names) await cluster.wait(write(name, 1))
  const to = owner === 1 ? 2 : 1
  const change = { shards: { do: 'move' as const, to, slots: [slot] } }
  const node = cluster.leader(0)?.node
  if (node == null) throw new Error('nobody leads the meta group')
  expect(await cluster.wait(node.operate({ do: 'change', change }))).toMatchObject({ ok: true })
  const isThere = (): boolean => cluster.leader(to)?.node?.slotOwner(to, slot)?.state === 'owned'
  for (let byte = 2; byte < 120 && !isThere(); byte += 1)
    await cluster.wait(write(names[byte % names.length] ?? '', byte))
  await cluster.until('the slot has moved', isThere)
  await cluster.wait(write('{big}0', 121))
  expect(refused).toBeGreaterThan(0)
  const reader = await cluster.client(cluster.leader(to)?.name ?? '')
  for (const name of names) {
    const section = { group: to, keys: [new TextEncoder().encode(name)] }
    const reply = await cluster.wait(reader.request((requestId) => ({ type: 'read', requestId, section })))
    expect(valueIn(reply)?.charCodeAt(0)).toBe(last.get(name))
  }
  const given = cluster.machines.flatMap((machine) => machine.saw('slots_given_back'))
  expect(given).toEqual([])
})
