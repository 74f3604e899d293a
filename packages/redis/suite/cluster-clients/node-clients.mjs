// ioredis or node-redis for the run `redis-growth`. The arguments are the library and a port.
import { createInterface } from 'node:readline'
import { Readable } from 'node:stream'
import { setTimeout as sleep } from 'node:timers/promises'
import { Cluster } from 'ioredis'
import { createCluster } from 'redis'

const [library, port] = process.argv.slice(2)
const seed = { host: '127.0.0.1', port: Number(port) }
const print = (line) => process.stdout.write(`${line}\n`)
const failed = (error) => print(`error ${error.message}`)
const heard = (message) => print(`message ${message}`)

function openIoredis() {
  const cluster = new Cluster([seed], { shardedSubscribers: true })
  cluster.on('error', () => undefined).on('smessage', (_, message) => heard(message))
  return {
    get: (key) => cluster.get(key),
    subscribe: (channel) => cluster.ssubscribe(channel),
    scans: () => cluster.nodes('master').map((node) => node.scanStream({ count: 1_000 }).toArray()),
  }
}

async function openNodeRedis() {
  const cluster = createCluster({ rootNodes: [{ socket: seed }] })
  await cluster.on('error', () => undefined).connect()
  const scan = async (node) =>
    Readable.from((await cluster.nodeClient(node)).scanIterator({ COUNT: 1_000 })).toArray()
  return {
    get: (key) => cluster.get(key),
    subscribe: (channel) => cluster.sSubscribe(channel, heard),
    scans: () => cluster.masters.map(scan),
  }
}

const client = library === 'ioredis' ? openIoredis() : await openNodeRedis()

/** Both libraries close their connection to a node that has left their map, which fails a scan that is under way. */
function scanAgain(error) {
  if (!['Connection is closed.', 'Disconnects client'].includes(error.message)) throw error
  process.stderr.write(`  ${library} scans again: ${error.message}\n`)
  return Promise.all(client.scans())
}

async function list() {
  const pages = await Promise.all(client.scans())
    .catch(scanAgain)
    .catch((error) => (failed(error), []))
  print(`keys ${pages.flat(2).join(' ')}`)
}

await client.get('key:0')
for (let at = 0; at < 30; at += 1) await client.subscribe(`room:${at}`)
createInterface({ input: process.stdin }).on('line', () => void list())
for (let at = 0; ; at += 1) {
  await client.get(`key:${at % 20}`).catch(failed)
  await sleep(50)
}
