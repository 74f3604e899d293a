// A program with an embedded node, written as in the guide: its clients reach the node by calls.
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { Socket } from 'node:net'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { Worker } from 'node:worker_threads'
import { type Cache, connect, type ConnectOptions } from '@quorate/client'
import { createNode, type NodeOptions, type QuorateNode } from '@quorate/node'
import { afterEach, expect, test, vi } from 'vitest'

const ends: (() => unknown)[] = []
afterEach(async () => {
  vi.restoreAllMocks()
  for (const end of ends.splice(0).toReversed()) await end()
})

async function started(options: Partial<NodeOptions> = {}): Promise<QuorateNode> {
  const dataDirectory = mkdtempSync(path.join(tmpdir(), 'quorate-calls-'))
  const node = createNode({ name: 'n1', dataDirectory, shards: 1, ...options })
  ends.push(
    () => rmSync(dataDirectory, { recursive: true }),
    () => node.stop(),
  )
  await node.start()
  return node
}

async function clientOf(node: QuorateNode, options: ConnectOptions = {}): Promise<Cache> {
  const cache = await connect(node.endpoint, { timeout: 30_000, ...options })
  ends.push(() => cache.close())
  return cache
}

test('a client of an embedded node uses no socket, and its busy read loop does not starve a write', async () => {
  const node = await started()
  const writer = await clientOf(node)
  const reader = await clientOf(node, { nearCacheBytes: 2 ** 20, consistency: 'lease' })
  await writer.set('key', 0)
  await reader.get('key')
  const write = vi.spyOn(Socket.prototype, 'write')
  for (let value = 1; value <= 20; value += 1) {
    const progress = { isWritten: false }
    const written = writer.set('key', value).finally(() => (progress.isWritten = true))
    while (!progress.isWritten) await reader.get('key')
    await written
    expect(await reader.get('key')).toBe(value)
  }
  expect(write).not.toHaveBeenCalled()
})

test('an embedded node checks tokens, and revoking a token closes its connection', async () => {
  const node = await started({ tokens: { admin: 'secret-of-the-administrator' } })
  await expect(clientOf(node)).rejects.toMatchObject({ code: 'NOT_ALLOWED' })
  const { admin } = await clientOf(node, { token: 'secret-of-the-administrator' })
  const reader = await clientOf(node, { token: await admin.createToken('web', { rights: ['read'] }) })
  expect(await reader.get('key')).toBeUndefined()
  await expect(reader.set('key', 1)).rejects.toMatchObject({ code: 'NOT_ALLOWED' })
  await admin.revokeToken('web')
  await expect(reader.get('key')).rejects.toMatchObject({ code: 'NOT_ALLOWED' })
})

test('a worker thread can reach an embedded node, and a client notices when the node stops', async () => {
  const node = await started()
  const cache = await clientOf(node)
  const program = `const { workerData: { client, endpoint } } = require('node:worker_threads')
    import(client).then(({ connect }) => connect(endpoint, { timeout: 30_000 }))
      .then((cache) => cache.set('key', 1).then(() => cache.close()))`
  const client = new URL('../../../../dist/index.js', import.meta.url).href
  await once(new Worker(program, { eval: true, workerData: { client, endpoint: node.endpoint } }), 'exit')
  expect(await cache.get('key')).toBe(1)
  await node.stop()
  await expect(cache.get('key', { timeout: 200 })).rejects.toMatchObject({ outcome: 'not-done' })
})
