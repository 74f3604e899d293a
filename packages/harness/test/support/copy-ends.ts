// Two nodes in memory for the tests of `quorate copy`. Both are empty when a test begins.
import assert from 'node:assert/strict'
import type { Cache } from '@quorate/client'
import { Redis } from 'ioredis'
import { afterAll, beforeAll, beforeEach } from 'vitest'
import { TestTime } from '../../../testing/src/test-time.ts'
import { startMemoryServer } from './redis-test-server.ts'

export interface CopyEnd {
  /** The plain port's. */
  readonly url: string
  readonly port: number
  readonly clusterPort: number
  /** The client that the Redis port itself uses. */
  readonly cache: Cache
  /** Returns a client of the database. The default port is the plain one. */
  db(number: number, port?: number): Redis
  close(): Promise<void>
}

async function startEnd(time: TestTime): Promise<CopyEnd> {
  let cache: Cache | undefined
  const server = await startMemoryServer({ time, withSnapshot: (opened) => (cache = opened) })
  const clients = new Map<string, Redis>()
  const db = (number: number, port = server.port): Redis => {
    const name = `${port}/${number}`
    const client = clients.get(name) ?? new Redis(port, { db: number })
    clients.set(name, client)
    return client
  }
  await db(0).get('key')
  return {
    url: `redis://127.0.0.1:${server.port}`,
    port: server.port,
    clusterPort: server.clusterPort,
    cache: cache ?? assert.fail('the port has no client'),
    db,
    close: async () => {
      for (const client of clients.values()) client.disconnect()
      await server.close()
    },
  }
}

export function useCopyEnds(onStart: (source: CopyEnd, target: CopyEnd) => void): void {
  const ends: CopyEnd[] = []
  beforeAll(async () => {
    const time = new TestTime()
    const [source, target] = [await startEnd(time), await startEnd(time)]
    ends.push(source, target)
    onStart(source, target)
  })
  beforeEach(
    async () =>
      void (await Promise.all(
        ends.flatMap((end) => [end.db(0).flushall(), end.db(0, end.clusterPort).flushall()]),
      )),
  )
  afterAll(async () => void (await Promise.all(ends.map((end) => end.close()))))
}
