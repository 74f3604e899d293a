// A Redis primary with two replicas. All three sync each write, but the primary answers without waiting for its replicas.
import { type Server, singleRedis, startServers } from '@quorate/harness'
import { Redis } from 'ioredis'
import { BenchChild } from '../../bench-child.ts'
import { redisVersion, syncFlags } from '../../systems/redis.ts'
import { COPIES } from '../machines/emulated-cluster.ts'
import type { ClientsCommand, Report } from './clients.ts'
import { type Deployment, MAX_BYTES, type Site } from './deployment.ts'

const REPLICATION_TIMEOUT_MS = 30_000

export async function deployRedis({ directory, emulation, defer }: Site): Promise<Deployment> {
  const { ports, command } = singleRedis({
    ...syncFlags,
    maxmemory: MAX_BYTES,
    'maxmemory-policy': 'allkeys-lru',
    'repl-diskless-sync-delay': 0,
  })
  const server: Server = {
    ports,
    command: (...place) => ({ ...command(...place), environment: { ...emulation?.serverEnvironment } }),
  }
  emulation?.unthrottle()
  const servers = await startServers(server, COPIES, directory)
  defer(() => servers.kill())
  const [primary = '', ...replicas] = servers.endpoints
  for (const replica of replicas)
    await asOperator(replica, (redis) => redis.call('REPLICAOF', primary.split(':')))
  const online = await asOperator(primary, (redis) => redis.wait(replicas.length, REPLICATION_TIMEOUT_MS))
  if (online < replicas.length) throw new Error(`only ${online} replicas of Redis have connected`)
  const clients = new BenchChild<ClientsCommand, Report>('production', emulation?.clientEnvironment)
  defer(() => clients.kill())
  return {
    version: await redisVersion('redis-server'),
    machines: servers.machines,
    clientsPid: clients.pid,
    start: (workload, seed) =>
      clients.request({ do: 'start', destination: { redis: primary }, workload, seed }),
    step: (step) => clients.request({ do: step }),
  }
}

function asOperator<Answer>(address: string, work: (redis: Redis) => Promise<Answer>): Promise<Answer> {
  const redis = new Redis(`redis://${address}`)
  return work(redis).finally(() => redis.disconnect())
}
