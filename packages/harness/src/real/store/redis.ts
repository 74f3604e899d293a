// Debian's Redis in a typical deployment: replicas, plus a Sentinel next to each server for failover. Replication is asynchronous, so
// acknowledged writes can be lost, and the harness must detect that.
import { Redis } from 'ioredis'
import type { Machine } from '../../shared/lab/machine.ts'
import type { StoreClient } from '../../shared/store/client.ts'
import { type Flags, flagsOf } from './flags.ts'
import type { Server } from './servers.ts'
import type { Store } from '../../shared/store/store.ts'
import type { GroupLeader } from '../../shared/history/run-events.ts'

const SENTINEL_TIMEOUT_MS = 500

export const portOf = (machine: Machine, port: string): { host: string; port: number } => {
  const { hostname, port: number } = new URL(`redis://${machine.address(port).listen}`)
  return { host: hostname, port: Number(number) }
}

/**
 * Queries the machine's own Sentinel to see whether its server is the primary. A partitioned former primary is still reported, because its
 * clients still treat it as the primary.
 */
async function primaryOn(machine: Machine): Promise<readonly GroupLeader[]> {
  const sentinel = new Redis({
    ...portOf(machine, 'sentinel'),
    commandTimeout: SENTINEL_TIMEOUT_MS,
    connectTimeout: SENTINEL_TIMEOUT_MS,
    retryStrategy: () => null,
    lazyConnect: true,
  })
  sentinel.on('error', () => {})
  try {
    await sentinel.connect()
    const fields = (await sentinel.call('SENTINEL', 'MASTER', 'main')) as readonly string[]
    const valueOf = (field: string): string => fields[fields.indexOf(field) + 1] ?? ''
    if (`${valueOf('ip')}:${valueOf('port')}` !== machine.address('client').advertise) return []
    return [{ machine: machine.name, group: 'main', term: Number(valueOf('config-epoch')) }]
  } catch {
    return []
  } finally {
    sentinel.disconnect()
  }
}

/** Implements a workload's operations with a Redis client. */
export const callsOf = (
  clientNow: () => Promise<Redis>,
): Required<Pick<StoreClient, 'get' | 'set' | 'del' | 'incr'>> => ({
  get: async (key) => {
    const text = await (await clientNow()).get(key)
    return text === null ? null : { text }
  },
  set: async (key, text) => (await clientNow()).set(key, text),
  del: async (key) => (await clientNow()).del(key),
  incr: async (key, step) => (await clientNow()).incrby(key, step),
})

/** Returns a single server without replicas. It persists nothing unless `flags` enables persistence. */
export const singleRedis = (flags: Flags = {}, program: string = 'redis-server'): Server => ({
  ports: ['client'],
  command: (machine) => {
    const { host, port } = portOf(machine, 'client')
    return { program, arguments: flagsOf({ bind: host, port, save: '', ...flags }) }
  },
})

export const redis: Store = {
  name: 'redis',
  about: 'Redis from Debian, with replicas and Sentinel: can lose acknowledged writes',
  features: ['counters'],
  packages: { 'redis-server': 'redis-server' },
  ports: ['client', 'sentinel'],
  command: (machine, machines) => {
    const primary = machines[0]?.address('client').advertise.replace(':', ' ')
    const own = (port: string): string =>
      machine.address(port).listen.replace(/(.*):(.*)/, 'bind $1\nport $2\nprotected-mode no')
    return {
      program: 'redis-server',
      arguments: ['redis.conf'],
      beside: { program: 'redis-server', arguments: ['sentinel.conf', '--sentinel'] },
      files: {
        'redis.conf': [
          own('client'),
          'appendonly yes',
          ...(machine === machines[0] ? [] : [`replicaof ${primary}`]),
        ],
        'sentinel.conf': [
          own('sentinel'),
          `sentinel monitor main ${primary} ${Math.floor(machines.length / 2) + 1}`,
          // Shorter than in production, because a fault of a few seconds must trigger a failover.
          'sentinel down-after-milliseconds main 1000',
          'sentinel failover-timeout main 2000',
        ],
      },
    }
  },
  connect: async (machines) => {
    const client = new Redis({
      sentinels: machines.map((one) => portOf(one, 'sentinel')),
      name: 'main',
      commandTimeout: 3_000,
      // Send each command at most once, because a retried write could be applied twice.
      maxRetriesPerRequest: 0,
      autoResendUnfulfilledCommands: false,
      enableOfflineQueue: false,
      lazyConnect: true,
      // A demoted primary responds with READONLY. Reconnecting makes the client query Sentinel for the new primary.
      reconnectOnError: ({ message }) => message.startsWith('READONLY'),
    })
    // Ignore error events, because each operation reports its own error.
    client.on('error', () => {})
    await client.connect()
    return {
      ...callsOf(async () => client),
      // A command was refused if Redis replied with an error or there was no connection to send it on. After any other error, it may have
      // been executed.
      isRefused: ({ name, message }) => name === 'ReplyError' || message.includes("isn't writeable"),
      close: () => client.disconnect(),
    }
  },
  leaders: async (machines) => (await Promise.all(machines.map(primaryOn))).flat(),
}
