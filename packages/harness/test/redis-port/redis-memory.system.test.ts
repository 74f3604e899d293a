// `used_memory` reaches `maxmemory` where writes begin to fail, because alerts compare the two.
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { connect } from '@quorate/client'
import { Redis } from 'ioredis'
import { expect, it, onTestFinished, vi } from 'vitest'
import { portOf } from '../../src/real/store/redis.ts'
import { startWithRedisPorts } from '../../src/real/store/redis-port-cluster.ts'

const MAX_BYTES = 16 * 2 ** 20

it('every node shows a full database, also one that does not host it', async () => {
  const directory = mkdtempSync(path.join(tmpdir(), 'quorate-redis-memory-'))
  const cluster = await startWithRedisPorts({ nodes: 4, shards: 1, directory }, { 'max-bytes': MAX_BYTES })
  onTestFinished(async () => {
    await cluster.kill()
    rmSync(directory, { recursive: true, force: true })
  })
  const clients = cluster.machines.map((machine) => new Redis(portOf(machine, 'redis')).on('error', () => {}))
  onTestFinished(() => clients.forEach((client) => client.disconnect()))

  // An exporter stays in database 0.
  const producer = clients[0].duplicate({ db: 3 }).on('error', () => {})
  onTestFinished(() => producer.disconnect())
  const fill = async () => {
    for (let at = 0; at < 100; at += 1) await producer.rpush(`jobs:${at}`, 'x'.repeat(200_000))
  }
  await expect(fill()).rejects.toThrow(/^OOM /)

  for (const client of clients) {
    expect(await client.config('GET', 'maxmemory')).toEqual(['maxmemory', String(MAX_BYTES / 2)])
    const ratio = async () => {
      const info = await client.info()
      const [used, max] = ['used_memory', 'maxmemory'].map(
        (name) => new RegExp(`^${name}:(\\d+)`, 'm').exec(info)[1],
      )
      return used / max
    }
    await vi.waitFor(async () => expect(await ratio()).toBeGreaterThan(0.95), 30_000)
    expect(await ratio()).toBeLessThanOrEqual(1)
  }

  const hosts = (await cluster.statuses()).filter(({ shards }) => shards.some(({ group }) => group === 1))
  const other = clients[cluster.machines.findIndex(({ name }) => hosts.every(({ id }) => id !== name))]
  for (const { id } of hosts) await cluster.machine(id).kill()
  // The node isolates itself only after several seconds, so its earlier answers have expired by then.
  await vi.waitFor(async () => expect(await other.info('replication')).toContain('role:slave'), 30_000)
  expect(await other.info('memory')).toMatch(/^used_memory:8\d{6}\r$/m)
})

it('an open connection follows a changed size limit', async () => {
  const directory = mkdtempSync(path.join(tmpdir(), 'quorate-redis-memory-'))
  const cluster = await startWithRedisPorts({ nodes: 1, shards: 1, directory }, { 'max-bytes': 2 ** 30 })
  onTestFinished(async () => {
    await cluster.kill()
    rmSync(directory, { recursive: true, force: true })
  })
  const client = new Redis(portOf(cluster.machines[0], 'redis')).on('error', () => {})
  onTestFinished(() => client.disconnect())
  const cache = await connect(cluster.endpoints, { timeout: 30_000 })
  onTestFinished(() => cache.close())
  await client.set('small', 1)

  for (const maxBytes of [2 ** 31, 0, MAX_BYTES]) {
    await cache.admin.apply({ maxBytes })
    await expect
      .poll(() => client.config('GET', 'maxmemory'), { timeout: 10_000 })
      .toEqual(['maxmemory', String(maxBytes / 2)])
    expect(await client.info('memory')).toContain(`\r\nmaxmemory:${maxBytes / 2}\r\n`)
  }
})
