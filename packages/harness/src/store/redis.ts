// Redis of Debian as teams run it: replicas, and a Sentinel beside each server, which together make a replica the primary. Nobody
// waits for replicas, so acknowledged writes can be lost: the harness has to find that.
import { Redis } from 'ioredis'
import type { Machine } from '../lab/machine.ts'
import type { StoreClient } from './client.ts'
import { type Flags, flagsOf } from './flags.ts'
import type { Server } from './servers.ts'
import type { GroupLeader, Store } from './store.ts'

const SENTINEL_TIMEOUT_MS = 500

const portOf = (machine: Machine, port: string): { host: string; port: number } => {
  const { hostname, port: number } = new URL(`redis://${machine.address(port).listen}`)
  return { host: hostname, port: Number(number) }
}

/** Asks the Sentinel beside a server whether that is the primary: one that is cut off says so, too, as its clients believe it. */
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

/** Returns the calls of a workload, as a Redis client makes them. */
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

/** Returns one server without replicas, which stores nothing on its disk unless the flags say so. */
export const singleRedis = (flags: Flags = {}): Server => ({
  ports: ['client'],
  command: (machine) => {
    const { host, port } = portOf(machine, 'client')
    return { program: 'redis-server', arguments: flagsOf({ bind: host, port, save: '', ...flags }) }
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
          // Teams wait longer. Here a fault of a few seconds has to lead to a new primary.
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
      // Each command is sent once at most: a write that is repeated could happen twice.
      maxRetriesPerRequest: 0,
      autoResendUnfulfilledCommands: false,
      enableOfflineQueue: false,
      lazyConnect: true,
      // A primary that became a replica says so. The client then asks Sentinel for the new one.
      reconnectOnError: ({ message }) => message.startsWith('READONLY'),
    })
    // Operations tell of their errors themselves.
    client.on('error', () => {})
    await client.connect()
    return {
      ...callsOf(async () => client),
      // Redis answered with an error, or there was no connection to send it on. Any other error may come behind it.
      isRefused: ({ name, message }) => name === 'ReplyError' || message.includes("isn't writeable"),
      close: () => client.disconnect(),
    }
  },
  leaders: async (machines) => (await Promise.all(machines.map(primaryOn))).flat(),
}
