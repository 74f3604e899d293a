// The cluster client of node-redis at a frozen node (docs/guide/redis-connections.md, "Timeouts and resending").
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { createCluster, TimeoutReadError } from 'redis'
import { expect, it, onTestFinished } from 'vitest'
import { QuorateCluster } from '../../src/real/store/quorate-cluster.ts'
import { REDIS_PORTS, redisPortFlags } from '../../src/real/store/redis-port-cluster.ts'
import { portOf } from '../../src/real/store/redis.ts'

/** As the guide advises. */
const TIMEOUT_MS = 8_000

async function startCluster(): Promise<QuorateCluster> {
  const folder = mkdtempDisposableSync(path.join(tmpdir(), 'quorate-node-redis-'))
  const cluster = await QuorateCluster.open({
    nodes: 3,
    shards: 1,
    directory: folder.path,
    extraPorts: REDIS_PORTS,
  })
  onTestFinished(() => cluster.kill().then(() => folder.remove()))
  const advertised = cluster.machines
    .map((one) => `${one.name}=${one.address('redis-cluster').listen}`)
    .join()
  for (const machine of cluster.machines)
    cluster.install(machine, { flags: { ...redisPortFlags(machine), 'redis-advertise': advertised } })
  await cluster.start(60_000)
  return cluster
}

async function open(socket: { host: string; port: number }, rejectInFlight: boolean) {
  const client = createCluster({
    rootNodes: [{ socket }],
    commandOptions: { timeout: TIMEOUT_MS, rejectInFlight },
  })
  onTestFinished(() => client.destroy())
  return client.on('error', () => undefined).connect()
}

it('only rejectInFlight ends a command at a frozen node, and only a new client leaves that node', async () => {
  const cluster = await startCluster()
  const sockets = cluster.machines.map((machine) => portOf(machine, 'redis-cluster'))
  const [waiting, rejecting] = await Promise.all([open(sockets[0], false), open(sockets[0], true)])
  await waiting.set('key', 'value')
  expect(await rejecting.get('key')).toBe('value')
  const { master } = rejecting.slots[await rejecting.clusterKeySlot('key')]
  const frozen = sockets.findIndex(({ port }) => port === master.port)
  cluster.machines[frozen].signal('SIGSTOP')

  const unanswered = waiting.get('key').catch(String)
  await expect(rejecting.get('key')).rejects.toBeInstanceOf(TimeoutReadError)
  const replacement = await open(sockets[(frozen + 1) % sockets.length], true)
  expect(await replacement.get('key')).toBe('value')
  await expect(rejecting.get('key')).rejects.toBeInstanceOf(TimeoutReadError)
  expect(await Promise.race([unanswered, Promise.resolve('waiting')])).toBe('waiting')
})
