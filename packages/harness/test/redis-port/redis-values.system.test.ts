// Keys are there for Redis clients whatever their values are.
import { connect } from '@quorate/client'
import { afterAll, expect, it } from 'vitest'
import { startWithClients } from '../support/redis-test-server.ts'

const server = await startWithClients({ clientsAt: 'cluster' })
const { redis, clientAddress } = server
const json = await connect(clientAddress, { codec: 'json' })
const raw = await connect(clientAddress, { codec: 'raw' })
afterAll(async () => {
  await Promise.all([json.close(), raw.close()])
  await server.close()
})

it('a Redis client can list, count, read, copy and delete keys that were written with other codecs', async () => {
  const session = { cookie: { path: '/' }, user: 'é' }
  const bytes = Uint8Array.of(0xc1, 0xff, 0x00)
  await Promise.all([json.set('{v}session', session), raw.set('{v}raw', bytes), redis.set('{v}text', 'one')])
  expect((await redis.keys('*')).toSorted()).toEqual(['{v}raw', '{v}session', '{v}text'])
  expect((await redis.scan(0))[1].length).toBe(3)
  expect(await redis.dbsize()).toBe(3)
  expect(await redis.randomkey()).toMatch(/^\{v\}/)
  expect(await redis.get('{v}session')).toBe(JSON.stringify(session))
  expect(await redis.getBuffer('{v}raw')).toEqual(Buffer.from(bytes))
  await redis.rename('{v}session', '{v}moved')
  expect(await json.get('{v}moved')).toEqual(session)
  expect(await redis.expire('{v}moved', 100)).toBe(1)
  expect(await redis.del('{v}moved')).toBe(1)
  await redis.flushdb()
  expect(await redis.dbsize()).toBe(0)
})
