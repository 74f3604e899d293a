// The systems of `--systems`: how each is started, what it needs, and which lines it runs.
import path from 'node:path'
import type { BenchOptions } from './arguments.ts'
import { clientsOf, isFleet, isPlain, usesRedisProtocol } from './lines.ts'
import { etcdPackages } from './load/etcd-loader.ts'
import type { LoadSpec, SystemName } from './measurement.ts'
import { thisBuild } from './quorate/build.ts'
import { BenchCredentials } from './quorate/credentials.ts'
import { startCeiling } from './systems/ceiling.ts'
import { startEtcd } from './systems/etcd.ts'
import { type QuorateSystem, startCluster } from './systems/quorate.ts'
import { redisPackages, RedisSystem, syncFlags } from './systems/redis.ts'
import { prepared, type System } from './systems/system.ts'

interface Starter {
  readonly start: (directory: string, options: BenchOptions, name: SystemName) => Promise<System>
  /** The required Debian packages, each mapped to a program or file that shows whether it is installed. */
  readonly packages?: Readonly<Record<string, string>>
  /** Returns whether the system supports a workload. By default it supports all of them. */
  readonly runs?: (work: LoadSpec) => boolean
}

const startRedis: Starter['start'] = (directory, { delays }, name) =>
  RedisSystem.start(name === 'valkey' ? 'valkey' : 'redis', directory, { flags: syncFlags, delays })

export const starters: Readonly<Record<SystemName, Starter>> = {
  quorate: { start: startQuorate },
  'quorate-even': { start: startQuorate },
  'quorate-tls': { start: startQuorate, runs: (work) => !usesRedisProtocol(work) },
  baseline: { start: startQuorate },
  ceiling: {
    start: (directory, { delays }) => startCeiling(directory, delays),
    runs: (work) => isPlain(work) || isFleet(work),
  },
  etcd: {
    start: (directory, { delays }) => startEtcd(directory, delays),
    packages: etcdPackages,
    runs: (work) => isFleet(work) || (clientsOf(work) === 1 && !usesRedisProtocol(work)),
  },
  redis: { start: startRedis, packages: redisPackages },
  'redis-benchmark': {
    start: startRedis,
    packages: redisPackages,
    runs: (work) => isPlain(work) && work.rate === undefined,
  },
  valkey: { start: startRedis },
  external: {
    start: (_, { external = '' }) => Promise.resolve(RedisSystem.external(external)),
    runs: usesRedisProtocol,
  },
}

export async function startQuorate(
  directory: string,
  options: BenchOptions,
  name: SystemName = 'quorate',
): Promise<QuorateSystem> {
  const baseline = name === 'baseline' ? options.against : undefined
  const credentials = name === 'quorate-tls' ? new BenchCredentials(path.join(directory, 'certs')) : undefined
  const needsRedisPort = options.loadSpecs.some(usesRedisProtocol)
  const system = await startCluster({
    build: baseline?.build ?? thisBuild(),
    directory,
    shards: baseline?.shards ?? options.shards,
    credentials,
    delays: options.delays,
    ports: needsRedisPort ? ['redis'] : [],
    probe: 'samples',
  })
  return prepared(system, async () => {
    if (name === 'quorate-even') await system.setLeaders('even')
    if (credentials !== undefined) system.access = await credentials.createClientAccess(system.endpoints)
  })
}
