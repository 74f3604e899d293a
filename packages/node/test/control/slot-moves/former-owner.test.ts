// The leader of a shard sleeps, or is cut off, while its slots go to another shard. It still has their old entries, and clients that ask it.
import { type ClientReply, type RelaxedRead, slotOf } from '@quorate/protocol'
import { expect, it, vi } from 'vitest'
import { TestCluster } from '../../support/cluster.ts'
import type { Machine } from '../../support/machine.ts'
import { codeOf, type TestClient } from '../../support/test-client.ts'

// Virtual time costs real time, more of it on a busy machine.
vi.setConfig({ testTimeout: 60_000 })

const name = 'k'
const key = new TextEncoder().encode(name)
const slot = slotOf(key)

interface World {
  readonly cluster: TestCluster
  /** The leader of the slot's shard, and a client of it. */
  readonly former: Machine
  readonly client: TestClient
  readonly from: number
  readonly to: number
}

async function started(): Promise<World> {
  const cluster = new TestCluster({ shards: 2 })
  const any = await cluster.client((await cluster.formed()).name)
  const from = any.maps.at(-1)?.map?.slots[slot] ?? 0
  const former = await cluster.served(from)
  const client = await cluster.client(former.name)
  await cluster.wait(client.open(from))
  expect(await set(cluster, client, from, 'old')).toBe('answers')
  await cluster.run(200)
  return { cluster, former, client, from, to: from === 1 ? 2 : 1 }
}

const writeOf = (client: TestClient, group: number, value: string): Promise<ClientReply> =>
  client.commands(
    (sequence) => [
      {
        op: 'set',
        sequence,
        notAfter: client.notAfter(),
        key,
        value: { type: 'bytes', bytes: new TextEncoder().encode(value) },
        condition: { type: 'always' },
        ttl: 0,
      },
    ],
    group,
  )

async function set(cluster: TestCluster, client: TestClient, group: number, value: string): Promise<string> {
  return codeOf(await cluster.wait(writeOf(client, group, value)))
}

/** Moves the slot while its former leader is away, and writes to it where it is then. */
async function moved({ cluster, former, from, to }: World): Promise<void> {
  const leads = (group: number): Machine | null => {
    const leader = cluster.leader(group)
    return leader === former ? null : leader
  }
  await cluster.until('others lead', () => [0, from, to].every((group) => leads(group) !== null))
  const change = { shards: { do: 'move' as const, to, slots: [slot] } }
  const ordered = (): boolean => (leads(0)?.node?.slotOwner(to, slot) ?? null) !== null
  await cluster.until('the meta group knows its shards', ordered)
  expect(await cluster.wait(leads(0)?.node?.operate({ do: 'change', change }) ?? fail())).toMatchObject({
    ok: true,
  })
  await cluster.until('the slot has moved', () => leads(to)?.node?.slotOwner(to, slot)?.state === 'owned')
  const client = await cluster.client(leads(to)?.name ?? '')
  await cluster.wait(client.open(to))
  expect(await set(cluster, client, to, 'new')).toBe('answers')
}

const fail = (): never => {
  throw new Error('nobody leads')
}

/** Asks the former leader in each way for the value, and for a write: four requests. */
const queryAll = (client: TestClient, group: number): Promise<ClientReply>[] => {
  const section = { group, keys: [key] }
  const read = (how?: RelaxedRead): Promise<ClientReply> =>
    client.request((requestId) => ({ type: 'read', requestId, section, ...(how && { how }) }))
  return [
    read(),
    read({ consistency: 'lease' }),
    read({ consistency: 'stale', maxAge: 100 }),
    writeOf(client, group, 'lost'),
  ]
}

/** Returns what came within a second: codes of refusals, `answers` or nothing. */
async function heard(cluster: TestCluster, replies: readonly Promise<ClientReply>[]): Promise<string[]> {
  const all = replies.map(() => 'nothing')
  for (const [at, reply] of replies.entries())
    void reply.then((given) => {
      const [answer] = given.type === 'answers' ? given.answers : []
      all[at] = answer?.type === 'refused' ? `refused ${answer.code}` : codeOf(given)
    })
  await cluster.run(1_000)
  return all
}

const expectRefused = (answers: readonly string[]): void => {
  for (const answer of answers) expect(answer).toMatch(/^(refused|open) /)
}

it('D7, H3: a leader that was paused while its slot moved serves no old value and accepts no write', async () => {
  const world = await started()
  const { cluster, former, client, from } = world
  former.process.pause()
  // They arrive while it sleeps, and are what it handles first.
  const early = queryAll(client, from)
  await moved(world)
  former.process.resume()
  expectRefused(await heard(cluster, [...early, ...queryAll(client, from)]))
})

it('D7, H3: a leader that was isolated while its slot moved refuses reads and writes, before and after healing', async () => {
  const world = await started()
  const { cluster, former, client, from } = world
  cluster.isolate(former.name)
  await moved(world)
  expectRefused(await heard(cluster, queryAll(client, from)))
  cluster.heal()
  expectRefused(await heard(cluster, queryAll(client, from)))
})
