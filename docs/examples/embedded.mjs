// An embedded cache that survives a restart: one node, and no server.
import { connect } from 'quorate'
import { createNode } from 'quorate/node'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'

const dataDirectory = await mkdtemp(path.join(tmpdir(), 'embedded-'))

async function open() {
  const node = createNode({ name: 'n1', dataDirectory, maxBytes: 64 * 2 ** 20 })
  await node.start()
  // If the node cannot keep its guarantees, for example after a failed disk write, it halts and this process continues.
  void node.halted.then((reason) => console.error('the cache has halted:', reason))
  return { node, cache: await connect(node.endpoint) }
}

async function close({ node, cache }) {
  await cache.close()
  await node.stop()
}

const first = await open()
await first.cache.set('greeting', { text: 'hello' }, { ttl: 3_600_000 })
await close(first)

// The application restarts.
const second = await open()
console.log(await second.cache.get('greeting'))
await close(second)
await rm(dataDirectory, { recursive: true })

// Prints:
// { text: 'hello' }
