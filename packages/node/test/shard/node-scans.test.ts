// Scans of a shard in a cluster of real nodes: what a page must and must not show.
import {
  type Answer,
  type ClientReply,
  FEATURE_PINNED_IN_PAGES,
  type Page,
  FEATURE_LONG_KEYS,
  slotOf,
} from '@quorate/protocol'
import { expect, it } from 'vitest'
import { TestCluster } from '../support/cluster.ts'
import type { Machine } from '../support/machine.ts'
import { codeOf, type TestClient, written } from '../support/test-client.ts'

async function started(): Promise<{ cluster: TestCluster; leader: Machine; client: TestClient }> {
  const cluster = new TestCluster()
  const leader = await cluster.formed()
  const client = await cluster.client(leader.name)
  await cluster.wait(client.open())
  return { cluster, leader, client }
}

function answerOf(reply: ClientReply): Extract<Answer, { type: 'applied' }> & { readonly result: Page } {
  const [answer] = reply.type === 'answers' ? reply.answers : []
  if (answer?.type !== 'applied' || answer.result.type !== 'page') throw new Error(JSON.stringify(reply))
  return { ...answer, result: answer.result }
}

const keysIn = (reply: ClientReply): string[] =>
  answerOf(reply).result.entries.map(({ key }) => Buffer.from(key).toString())

async function setAll(cluster: TestCluster, client: TestClient, count: number): Promise<string[]> {
  const keys = Array.from({ length: count }, (_, at) => `k${String(at).padStart(3, '0')}`)
  for (const key of keys) expect(written(await cluster.wait(client.set(key, key)))).toBe(true)
  return keys
}

it('a scan sees every write acknowledged before it, both in memory and in the store', async () => {
  const { cluster, leader, client } = await started()
  const keys = await setAll(cluster, client, 60)
  await cluster.run(1_500)
  expect(leader.shard(1)?.checkpointIndex).toBeGreaterThan(30)
  await cluster.wait(client.del('k007'))
  await cluster.wait(client.set('k060', 'new'))
  const left = [...keys.filter((key) => key !== 'k007'), 'k060']
  expect(keysIn(await cluster.wait(client.scan('k'))).toSorted()).toEqual(left)
  expect(keysIn(await cluster.wait(client.scan('k00'))).toSorted()).toEqual(left.slice(0, 9))
  const first = answerOf(await cluster.wait(client.scan('k', { limit: 7 })))
  expect(first.result.entries).toHaveLength(7)
  expect(first.result.next).toMatchObject({ after: first.result.entries.at(-1)?.key })
})

it('a scan marks entries with evict: false only for clients that support the mark', async () => {
  const { cluster, leader, client } = await started()
  const pinned = { key: Uint8Array.of(1), value: { type: 'integer', integer: 1 }, evict: false } as const
  const rest = { op: 'set', notAfter: Infinity, condition: { type: 'always' }, ttl: 0 } as const
  await cluster.wait(client.commands((sequence) => [{ ...pinned, ...rest, sequence }]))
  await cluster.wait(client.set('plain', 'value'))
  const marksFor = async (reader: TestClient) =>
    answerOf(await cluster.wait(reader.scan(''))).result.entries.map((entry) => entry.pinned ?? false)
  expect(await marksFor(client)).toEqual([false, false])
  const newer = await cluster.client(leader.name, FEATURE_PINNED_IN_PAGES)
  expect(new Set(await marksFor(newer))).toEqual(new Set([true, false]))
})

it("a scan shows an entry exactly while the scan's time is before the entry's deadline", async () => {
  const { cluster, client } = await started()
  const reply = await cluster.wait(client.set('k', 'value', 'always', 400))
  const [set] = reply.type === 'answers' ? reply.answers : []
  const deadline = (set?.position.t ?? 0) + 400
  const pages: Promise<ClientReply>[] = []
  for (let at = 0; at < 300; at += 1) {
    pages.push(client.scan(''))
    await cluster.run(2)
  }
  const answers = (await cluster.wait(Promise.all(pages))).map(answerOf)
  for (const { position, result } of answers)
    expect(result.entries.length).toBe(position.t < deadline ? 1 : 0)
  expect(new Set(answers.map(({ result }) => result.entries.length)).size).toBe(2)
})

it('a scan is served only by the current leader, not by a follower or a deposed leader', async () => {
  const { cluster, leader, client } = await started()
  await setAll(cluster, client, 5)
  const [follower] = cluster.followers()
  const other = await cluster.client(follower?.name ?? '')
  expect(codeOf(await cluster.wait(other.scan('')))).toBe('refused NOT_LEADER')
  cluster.isolate(leader.name)
  const late = client.scan('')
  await cluster.until('another leads', () => cluster.leader() !== null && cluster.leader() !== leader)
  cluster.heal()
  expect(codeOf(await cluster.wait(late))).toBe('refused NOT_LEADER')
  expect(client.notAnsweredOnce()).toEqual([])
})

it('hundreds of concurrent scans and gets are each answered exactly once', async () => {
  const { cluster, client } = await started()
  await setAll(cluster, client, 20)
  await cluster.run(1_500)
  const pages = Array.from({ length: 600 }, (_, at) =>
    at % 10 === 0 ? client.get('k001') : client.scan('k'),
  )
  const replies = await cluster.wait(Promise.all(pages))
  expect(new Set(replies.map((reply) => reply.type))).toEqual(new Set(['answers']))
  expect(client.notAnsweredOnce()).toEqual([])
})

it('a scan page ends before a slot that the shard does not own, and a scan starting there is refused as MOVED', async () => {
  const cluster = new TestCluster({ shards: 2 })
  await cluster.formed()
  const firstAnswers = new Map<string, Answer>()
  for (const group of [1, 2]) {
    const client = await cluster.client((await cluster.served(group)).name)
    const reply = await cluster.wait(client.scan('', { group }))
    const [answer] = reply.type === 'answers' ? reply.answers : []
    if (answer !== undefined) firstAnswers.set(answer.type, answer)
  }
  expect(firstAnswers.get('refused')).toMatchObject({ code: 'MOVED' })
  const page = firstAnswers.get('applied')
  expect(page).toMatchObject({ result: { type: 'page', entries: [], next: { after: new Uint8Array(0) } } })
})

it('the scans of an older client omit long keys and end, and its copy fails', async () => {
  const { cluster, leader, client } = await started()
  const stem = '{a}'.padEnd(1_024, 'k')
  const short = [stem.slice(0, -1), stem, `${stem.slice(0, -1)}l`, '{a}z']
  const long = ['a', 'b', 'c', 'd', 'e'].flatMap((end) => [stem + end, '{a}m'.padEnd(16_383, 'm') + end])
  for (const key of [...short, ...long]) expect(written(await cluster.wait(client.set(key, 'v')))).toBe(true)
  const scanAll = async (reader: TestClient, limit: number, bytesMax: number): Promise<string[]> => {
    const keys: string[] = []
    let after = new Uint8Array(0)
    for (let pages = 0; pages < 20; pages += 1) {
      const slots = new Uint8Array(2048)
      slots[slotOf(Buffer.from('a')) >> 3] = 1 << (slotOf(Buffer.from('a')) & 7)
      const reply = await cluster.wait(reader.scan('{a}', { slots, after, limit }))
      keys.push(...keysIn(reply))
      const { next } = answerOf(reply).result
      if (next === null) return keys
      expect(next.after.length).toBeLessThanOrEqual(bytesMax)
      after = new Uint8Array(next.after)
    }
    return expect.unreachable('the scan does not end')
  }
  const newer = await cluster.client(leader.name, FEATURE_LONG_KEYS)
  for (const limit of [1, 2, 3, 1_000]) {
    expect(await scanAll(client, limit, 1_024)).toEqual(short)
    expect(await scanAll(newer, limit, 16_384)).toEqual([...short, ...long].toSorted())
  }
  const firstPage = async (reader: TestClient) => {
    const begun = await cluster.wait(
      reader.copy({ type: 'begin', group: 1, slots: new Uint8Array(2048).fill(0xff) }),
    )
    return cluster.wait(reader.copy({ type: 'next', copy: begun.type === 'begun' ? begun.copy : 0 }))
  }
  expect(await firstPage(client)).toMatchObject({ type: 'refused', code: 'MIXED_VERSIONS' })
  expect(await firstPage(newer)).toMatchObject({ type: 'entries', entries: { length: 14 } })
})
