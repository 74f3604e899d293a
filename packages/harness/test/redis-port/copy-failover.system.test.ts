// `quorate copy` while a Redis Cluster of Debian's redis-server replaces a primary.
import assert from 'node:assert/strict'
import { Redis } from 'ioredis'
import { beforeEach, expect, test, vi } from 'vitest'
import { freePort } from '../../../cli/test/support/shell.ts'
import { redisPackage } from '../../src/real/redis-comparison/redis-server.ts'
import { send, startRedis, WAIT } from '../support/copy-servers.ts'
import { runCopy } from '../support/run-copy.ts'
import { INSTALL_MS_MAX, skipWithout } from '../support/skip.ts'

beforeEach((context) => skipWithout(context, redisPackage), INSTALL_MS_MAX)

/** More than the copy has under way at once, so its scan goes on after the failover. */
const KEYS = 6_000

test.each(['steps down', 'dies'])('a copy gets all keys if the primary in its URL %s', async (fate) => {
  const [bus, target] = [await freePort(), await startRedis()]
  const flags = ['--cluster-enabled', 'yes', '--repl-diskless-sync-delay', '0', '--cluster-port']
  const primary = await startRedis(...flags, String(bus))
  const replica = await startRedis(...flags, String(await freePort()))
  const id = await primary.redis.cluster('MYID')
  await send(primary.redis, 'CLUSTER ADDSLOTSRANGE 0 16383')
  await send(replica.redis, `CLUSTER MEET 127.0.0.1 ${primary.port} ${bus}`)
  await vi.waitFor(() => send(replica.redis, `CLUSTER REPLICATE ${id}`), WAIT)
  await vi.waitFor(() => primary.redis.set('{a}0', 1), WAIT)
  await primary.redis.mset(...Array.from({ length: KEYS }, (_, at) => [`{a}${at}`, 1]).flat())
  await vi.waitFor(async () => {
    expect(await replica.redis.dbsize()).toBe(KEYS)
    expect(JSON.stringify(await primary.redis.cluster('SLOTS'))).toContain(`,${replica.port},`)
  }, WAIT)

  await send(target.redis, 'CLIENT PAUSE 60000 WRITE')
  const result = runCopy(primary.url, target.url, '--timeout', '60s')
  await vi.waitFor(async () => expect(await target.redis.info()).toContain('blocked_clients:1'), WAIT)
  if (fate === 'dies') {
    primary.redis.disconnect()
    const last = new Redis(primary.port, { retryStrategy: null })
    await assert.rejects(last.shutdown('NOSAVE', 'NOW'), /closed/)
  }
  await send(replica.redis, 'CLUSTER FAILOVER TAKEOVER')
  if (fate !== 'dies')
    await vi.waitFor(async () => assert.match(await primary.redis.info(), /role:slave/), WAIT)
  await send(target.redis, 'CLIENT UNPAUSE')
  expect(await result).toMatchObject({ code: 0, copied: KEYS })
  expect(await target.redis.dbsize()).toBe(KEYS)
})
