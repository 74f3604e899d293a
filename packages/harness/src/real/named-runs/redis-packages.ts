// Runs npm packages that depend on Redis pub/sub against three nodes. The test programs are in packages/redis/suite/packages.
import { cpSync } from 'node:fs'
import path from 'node:path'
import { messageOf } from '@quorate/runtime'
import { checkRun } from '../command-line/check-run.ts'
import type { NamedRun } from '../../shared/command-line/named-run.ts'
import { checkout, installInto } from '../install/package.ts'
import type { Machine } from '../../shared/lab/machine.ts'
import { printLine, progress } from '../../shared/command-line/output.ts'
import { outputOf } from '../../shared/os/restartable-process.ts'
import { QuorateCluster } from '../store/quorate-cluster.ts'
import { REDIS_PORTS, redisPortFlags } from '../store/redis-port-cluster.ts'

const PACKAGES = [
  '@nestjs/common@12.6.3',
  '@nestjs/core@12.6.3',
  '@nestjs/microservices@12.6.3',
  '@socket.io/redis-adapter@8.3.0',
  '@socket.io/redis-emitter@5.1.0',
  'bentocache@1.6.1',
  'graphql@16.15.0',
  'graphql-redis-subscriptions@2.7.0',
  'graphql-subscriptions@3.1.0',
  'ioredis@5.11.1',
  'redis@6.4.0',
  'reflect-metadata@0.2.2',
  'rxjs@7.8.2',
  'socket.io@4.8.4',
  'socket.io-client@4.8.4',
]
const PROGRAMS = ['socket-io', 'graphql', 'nestjs', 'bentocache', 'notifications']
const SERVED_TIMEOUT_MS = 30_000
const PROGRAM_TIMEOUT_MS = 40_000

export const redisPackages: NamedRun = checkRun({
  name: 'redis-packages',
  about: 'test pub/sub on three nodes with socket.io, graphql-redis-subscriptions, NestJS and Bentocache',
  flags: {},
  check: async (_, directory) => {
    const project = path.join(directory, 'project')
    progress(`installing ${PACKAGES.join(' ')}`)
    await installInto(project, '--ignore-scripts', ...PACKAGES)
    cpSync(path.join(checkout, 'packages/redis/suite/packages'), project, { recursive: true })
    const cluster = await startCluster(directory)
    const ports = REDIS_PORTS.map((name) =>
      cluster.machines.map((machine) => machine.address(name).listen.split(':').at(-1)).join(),
    )
    const violations: string[] = []
    for (const name of PROGRAMS)
      try {
        const options = { cwd: project, timeout: PROGRAM_TIMEOUT_MS }
        const output = await outputOf(process.execPath, [`${name}.mjs`, ...ports], options)
        printLine(`${name}: ok (${output.trim().replaceAll('\n', ', ')})`)
      } catch (error) {
        violations.push(
          `${name} failed, or did not finish within ${PROGRAM_TIMEOUT_MS} ms: ${messageOf(error)}`,
        )
      }
    await cluster.stop()
    return violations
  },
})

const forClusters = (machine: Machine): string => machine.address('redis-cluster').listen

async function startCluster(directory: string): Promise<QuorateCluster> {
  const cluster = await QuorateCluster.open({ nodes: 3, shards: 3, directory, extraPorts: REDIS_PORTS })
  const advertised = cluster.machines.map((machine) => `${machine.name}=${forClusters(machine)}`).join()
  for (const machine of cluster.machines)
    cluster.install(machine, { flags: { ...redisPortFlags(machine), 'redis-advertise': advertised } })
  await cluster.start(SERVED_TIMEOUT_MS)
  return cluster
}
