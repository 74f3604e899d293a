// Copies of shards for backups, and the rise of versions before a restore, in a cluster of real nodes.
import type { CopiedEntry, CopyAnswer } from '@quorate/protocol'
import { expect, it, vi } from 'vitest'
import { COPIES_MAX } from '../../../src/replication/checkpoint/shard-copies.ts'
import { TestCluster } from '../../support/cluster.ts'
import type { Machine } from '../../support/machine.ts'
import { codeOf, type TestClient, written } from '../../support/test-client.ts'

// Virtual time costs real time, more of it on a busy machine.
vi.setConfig({ testTimeout: 60_000 })

const all = new Uint8Array(2048).fill(0xff)

async function started(): Promise<{ cluster: TestCluster; leader: Machine; client: TestClient }> {
  const cluster = new TestCluster()
  const leader = await cluster.formed({ allowAdmin: true })
  const client = await cluster.client(leader.name)
  await cluster.wait(client.open())
  return { cluster, leader, client }
}

async function begin(
  cluster: TestCluster,
  client: TestClient,
): Promise<Extract<CopyAnswer, { type: 'begun' }>> {
  const answer = await cluster.wait(client.copy({ type: 'begin', group: 1, slots: all }))
  if (answer.type !== 'begun') throw new Error(JSON.stringify(answer))
  return answer
}

async function readAll(cluster: TestCluster, client: TestClient, copy: number): Promise<CopiedEntry[]> {
  const entries: CopiedEntry[] = []
  for (;;) {
    const page = await cluster.wait(client.copy({ type: 'next', copy }))
    if (page.type !== 'entries') throw new Error(JSON.stringify(page))
    entries.push(...page.entries)
    if (page.isLast) return entries
  }
}

const textOf = ({ key, value }: CopiedEntry): string =>
  `${Buffer.from(key).toString()}=${Buffer.from(value.subarray(1)).toString()}`

const set = async (
  cluster: TestCluster,
  client: TestClient,
  key: string,
  value: string,
  ttl = 0,
): Promise<void> => {
  expect(written(await cluster.wait(client.set(key, value, 'always', ttl)))).toBe(true)
}

it('a backup copy holds every write acknowledged before it began, and no later write', async () => {
  const { cluster, client } = await started()
  for (let at = 0; at < 30; at += 1) await set(cluster, client, `k${at}`, 'before')
  // The largest value there is does not fit a page of 256 KiB.
  await set(cluster, client, 'large', 'x'.repeat(1_048_576))
  await set(cluster, client, 'passing', 'x', 60_000)
  await set(cluster, client, 'past', 'x', 5)
  await cluster.run(10)
  await set(cluster, client, 'last', 'before')
  const { copy, count, bytes, index, clock } = await begin(cluster, client)
  for (let at = 0; at < 30; at += 1) await set(cluster, client, `k${at}`, 'after')
  await set(cluster, client, 'new', 'after')
  await cluster.wait(client.del('last'))
  // Checkpoints go on beneath the copy.
  await cluster.run(1_500)
  const entries = await readAll(cluster, client, copy)
  const expected = Array.from({ length: 30 }, (_, at) => `k${at}=before`)
  expect(
    entries
      .map(textOf)
      .filter((text) => text.length < 100)
      .toSorted(),
  ).toEqual([...expected, 'last=before', 'passing=x'].toSorted())
  expect(entries.find(({ value }) => value.length === 1_048_577)).toBeDefined()
  expect(count).toBeGreaterThanOrEqual(entries.length)
  expect(bytes).toBeGreaterThan(1_048_576)
  expect(index).toBeGreaterThan(33)
  const passing = entries.find(({ expiresAt }) => expiresAt > 0)
  expect((passing?.expiresAt ?? 0) - clock).toBeGreaterThan(50_000)
  expect(await cluster.wait(client.copy({ type: 'end', copy }))).toEqual({ type: 'ended' })
  expect(await cluster.wait(client.copy({ type: 'next', copy }))).toMatchObject({ code: 'ARGUMENT_INVALID' })
})

it("only a confirmed leader begins a backup copy, and a follower refuses with the leader's address", async () => {
  const { cluster, leader, client } = await started()
  await set(cluster, client, 'k', 'v')
  const [follower] = cluster.followers()
  const other = await cluster.client(follower?.name ?? '')
  const refused = await cluster.wait(other.copy({ type: 'begin', group: 1, slots: all }))
  expect(refused).toMatchObject({ type: 'refused', code: 'NOT_LEADER', leader: `${leader.name}:7400` })
  expect(await cluster.wait(client.copy({ type: 'begin', group: 77, slots: all }))).toMatchObject({
    code: 'WRONG_SHARD',
  })
  cluster.isolate(leader.name)
  const late = client.copy({ type: 'begin', group: 1, slots: all })
  const raised = client.copy({ type: 'raise', group: 1, ahead: 0 })
  await cluster.until('another leads', () => cluster.leader() !== null && cluster.leader() !== leader)
  cluster.heal()
  expect(await cluster.wait(late)).toMatchObject({ type: 'refused', code: 'NOT_LEADER' })
  expect(await cluster.wait(raised)).toMatchObject({ type: 'refused', code: 'LEADERSHIP_LOST' })
})

it('a node limits its concurrent backup copies, and closes the copies of a client that disconnects', async () => {
  const { cluster, leader, client } = await started()
  await set(cluster, client, 'k', 'v')
  await begin(cluster, client)
  const gone = await cluster.client(leader.name)
  for (let count = 1; count < COPIES_MAX; count += 1) await begin(cluster, gone)
  const request = { type: 'begin', group: 1, slots: all } as const
  expect(await cluster.wait(client.copy(request))).toMatchObject({
    code: 'OVERLOADED',
    message: expect.stringContaining('(admin_limit); wait') as string,
  })
  gone.close()
  await cluster.run(10)
  await begin(cluster, client)
})

it('backup copies are ended and refused while a disk is low on space, because they keep old files', async () => {
  const { cluster, leader, client } = await started()
  await set(cluster, client, 'k', 'v')
  const { copy } = await begin(cluster, client)
  await cluster.fill(...cluster.machines.map(({ disk }) => disk))
  await cluster.until('space is short', () => leader.status()?.lowOnSpace === true)
  await cluster.run(1_100)
  expect(await cluster.wait(client.copy({ type: 'next', copy }))).toMatchObject({ code: 'DISK_FULL' })
  const present = await cluster.client((await cluster.served()).name)
  const request = { type: 'begin', group: 1, slots: all } as const
  expect(await cluster.wait(present.copy(request))).toMatchObject({ type: 'refused', code: 'DISK_FULL' })
})

it('a node with an open backup copy stops cleanly', async () => {
  const { cluster, leader, client } = await started()
  await set(cluster, client, 'k', 'v')
  await begin(cluster, client)
  await cluster.wait(leader.node?.stop() ?? Promise.resolve())
  expect(leader.events.filter(({ code }) => code === 'close_failed')).toEqual([])
  expect(leader.halted).toBeNull()
})

it('concurrent requests to raise versions raise them once, on all replicas, to 1,000 for each ms of the log clock', async () => {
  const { cluster, client } = await started()
  await set(cluster, client, 'k', 'v')
  const before = (await begin(cluster, client)).lastVersion
  const answers = await cluster.wait(
    Promise.all([0, 1, 2].map(() => client.copy({ type: 'raise', group: 1, ahead: 0 }))),
  )
  const raised = answers.map((answer) => {
    if (answer.type !== 'raised') throw new Error(JSON.stringify(answer))
    expect(answer.lastVersion).toBeGreaterThanOrEqual(answer.clock * 1_000)
    return answer
  })
  const after = await begin(cluster, client)
  expect(after.lastVersion).toBeGreaterThan(before)
  // Twice the rise would be far above.
  expect(after.lastVersion).toBeLessThan(((raised[0]?.clock ?? 0) + 1_000) * 1_000)
  const reply = await cluster.wait(client.set('k', 'w'))
  expect(codeOf(reply)).toBe('answers')
  const ahead = await cluster.wait(client.copy({ type: 'raise', group: 1, ahead: 5_000_000_000 }))
  expect(ahead.type === 'raised' && ahead.lastVersion - ahead.clock * 1_000).toBe(5_000_000_000)
  await cluster.converged()
})
