// Changes of several keys at once, in clusters of real nodes.
import type { TransactionChange, ClientReply } from '@quorate/protocol'
import { expect, it, vi } from 'vitest'
import { TestCluster } from '../support/cluster.ts'
import { type TestClient, valueIn } from '../support/test-client.ts'

// Virtual time costs real time, more of it on a busy machine.
vi.setConfig({ testTimeout: 60_000 })

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text)
const names = ['{t}a', '{t}b', '{t}c'] as const

const set = (name: string, value: string): TransactionChange => ({
  op: 'set',
  key: bytes(name),
  value: { type: 'bytes', bytes: bytes(value) },
  condition: { type: 'always' },
  ttl: 0,
})

const transact = (client: TestClient, changes: readonly TransactionChange[]): Promise<ClientReply> =>
  client.commands((sequence) => [
    {
      op: 'transact',
      sequence,
      notAfter: client.notAfter(),
      key: changes[0]?.key ?? bytes(''),
      changes,
    },
  ])

it('a read of several keys sees all changes of a transaction or none, even across crashes', async () => {
  const cluster = new TestCluster()
  const leader = await cluster.formed()
  let client = await cluster.client(leader.name)
  await cluster.wait(client.open())
  await cluster.wait(
    transact(
      client,
      names.map((name) => set(name, '0')),
    ),
  )
  let seen = 0
  for (let round = 1; round <= 12; round += 1) {
    const replies = Array.from({ length: 5 }, (_, at) =>
      transact(
        client,
        names.map((name) => set(name, `${round}.${at}`)),
      ),
    )
    for (const reply of replies) reply.catch(() => {})
    await cluster.run(round % 4)
    const machine = cluster.leader() ?? leader
    if (round % 3 === 0) {
      machine.crash({ powerLoss: true })
      await cluster.run(5)
      machine.start()
    }
    const serving = await cluster.served()
    client = await cluster.client(serving.name)
    const reply = await cluster.wait(client.get(...names))
    const values = new Set(names.map((_, at) => valueIn(reply, at)))
    expect(values.size).toBe(1)
    if (!values.has('0')) seen += 1
    await cluster.wait(client.open())
  }
  expect(seen).toBeGreaterThan(6)
  await cluster.converged()
})
