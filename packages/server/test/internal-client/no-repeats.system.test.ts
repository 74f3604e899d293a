// The Redis ports, the dashboard and the command line report a failed removal as it is, and do not repeat it.
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { resolveCodec } from '@quorate/client'
import { createNode } from '@quorate/node'
import { expect, onTestFinished, test } from 'vitest'
import { connectFromHere } from '../../../cli/src/connection/container-client.ts'
import { freePort } from '../../../cli/test/support/shell.ts'
import { connectInternalClient } from '../../src/internal-client/internal-client.ts'

test('the failed removals of the internal client and of the command line are not done', async () => {
  const dataDirectory = mkdtempSync(path.join(tmpdir(), 'quorate-no-repeats-'))
  onTestFinished(() => rmSync(dataDirectory, { recursive: true }))
  const flags = {
    name: 'n1',
    listen: `127.0.0.1:${await freePort()}`,
    peerListen: `127.0.0.1:${await freePort()}`,
  }
  const node = createNode({ ...flags, dataDirectory, shards: 1 })
  await node.start()
  onTestFinished(() => node.stop())
  const clients = await Promise.all([
    connectInternalClient(node, { ...flags, advertise: flags.listen }, null, resolveCodec('raw')),
    connectFromHere({}, [flags.listen], {}),
  ])
  await node.stop()
  onTestFinished(async () => void (await Promise.all(clients.map((cache) => cache.close()))))
  for (const cache of clients)
    for (const remove of [
      () => cache.del('k', { timeout: 50 }),
      () => cache.invalidate('t', { timeout: 50 }),
    ])
      await expect(remove()).rejects.toMatchObject({ outcome: 'not-done' })
})
