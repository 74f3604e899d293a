// Requests between the Redis ports of real nodes, in virtual time.
import assert from 'node:assert/strict'
import type { PortLink } from '@quorate/protocol'
import { expect, test } from 'vitest'
import { nodeNumberOf } from '../../src/pubsub/port-requests.ts'
import { TestCluster } from '../support/cluster.ts'

async function startLinks() {
  const cluster = new TestCluster({ names: ['n1', 'n2', 'n3'], shards: 1 })
  await cluster.formed()
  const linkOf = (name: string): PortLink =>
    cluster.machine(name).node?.portLink() ?? assert.fail(`${name} does not run`)
  const answer = (name: string): void =>
    linkOf(name).listen(async (request) => Buffer.from(`${Buffer.from(request).toString()} ${name}`))
  const ask = async (wanted: 'all' | 'first' = 'all') => {
    const before = cluster.time.nowMs
    const responses = await cluster.wait(linkOf('n1').ask(Buffer.from('hi'), wanted))
    const texts = responses
      .map((response) => Buffer.from(response).toString())
      .toSorted((left, right) => left.localeCompare(right))
    return { texts, hasWaited: cluster.time.nowMs - before > 500 }
  }
  return { cluster, linkOf, answer, ask }
}

test('a request gets the responses of the peers, without waiting for a node that has no port, fails or is down', async () => {
  const { cluster, linkOf, answer, ask } = await startLinks()
  answer('n2')
  expect(await ask()).toEqual({ texts: ['hi n2'], hasWaited: false })
  linkOf('n3').listen(() => Promise.reject(new Error('a fault of the port')))
  expect(await ask()).toEqual({ texts: ['hi n2'], hasWaited: false })
  answer('n3')
  expect(await ask()).toEqual({ texts: ['hi n2', 'hi n3'], hasWaited: false })
  cluster.machine('n3').crash({ powerLoss: false })
  expect((await ask()).texts).toEqual(['hi n2'])
  expect(await ask()).toEqual({ texts: ['hi n2'], hasWaited: false })
})

test('a silent peer delays one request, and is awaited again once it has responded', async () => {
  const { cluster, linkOf, answer, ask } = await startLinks()
  answer('n2')
  linkOf('n3').listen(() => new Promise(() => {}))
  expect(await ask('first')).toEqual({ texts: ['hi n2'], hasWaited: false })
  expect(await ask()).toEqual({ texts: ['hi n2'], hasWaited: true })
  expect(await ask()).toEqual({ texts: ['hi n2'], hasWaited: false })
  answer('n3')
  await ask()
  await cluster.run(100)
  expect((await ask()).texts).toEqual(['hi n2', 'hi n3'])
})

test('members whose ids begin alike get different numbers', () => {
  const members = ['ffff1', '00012', 'ffff3', '00004']
  expect(members.map((self) => nodeNumberOf(self, members))).toEqual([65_535, 1, 2, 3])
})
