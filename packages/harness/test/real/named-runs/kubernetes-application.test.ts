// The run `kubernetes` needs root and a control plane, so GitHub never runs it. Its search for lost writes needs only a node.
import { expect, it, onTestFinished } from 'vitest'
import { WritingApplication } from '../../../src/real/named-runs/kubernetes/application.ts'
import { startWithClients } from '../../support/redis-test-server.ts'

it('reports the missing and changed writes of both clients as lost, and no others', async () => {
  const server = await startWithClients()
  onTestFinished(() => server.close())
  const { cache, redis, clientAddress, address } = server
  const application = await WritingApplication.start(`quorate://${clientAddress}`, `redis://${address}`)
  onTestFinished(() => application.close())
  await expect
    .poll(() => application.acknowledged.map(({ key }) => key), { timeout: 30_000 })
    .toEqual(expect.arrayContaining(['native-2', 'ioredis-2']))

  await Promise.all([cache.del('native-0'), cache.set('native-1', 'other')])
  await Promise.all([redis.del('ioredis-0'), redis.set('ioredis-1', 'other')])

  const lost = await application.finish()
  expect(lost.toSorted()).toEqual(['ioredis-0', 'ioredis-1', 'native-0', 'native-1'])
})
