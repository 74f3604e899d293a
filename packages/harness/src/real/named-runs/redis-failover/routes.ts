// The three ways in which a Redis client finds a working node, set up as the guide advises (docs/guide/redis-connections.md, "When a node fails").
import { spawn } from 'node:child_process'
import { openSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { Cluster, Redis } from 'ioredis'
import type { Machine } from '../../../shared/lab/machine.ts'
import { freePorts } from '../../processes/free-ports.ts'
import { killAtExit } from '../../../shared/os/restartable-process.ts'
import { portOf } from '../../store/redis.ts'

export const MASTER_NAME = 'cache'

export interface Route {
  /** Opens a connection that uses the first machine, for keys whose slots that machine serves. */
  open(): Redis | Cluster
  close(): void
}

/** A client gives up on a connection that has been silent for this long. It must exceed the longest wait of a blocking command. */
const timeouts = { socketTimeout: 8_000, connectTimeout: 2_000, maxRetriesPerRequest: null }

export const routes: Readonly<
  Record<string, (machines: readonly Machine[], directory: string) => Promise<Route>>
> = {
  haproxy: async (machines, directory) => {
    const [port = 0] = await freePorts(1)
    const file = path.join(directory, 'haproxy.cfg')
    writeFileSync(file, haproxyConfiguration(machines, port))
    const log = openSync(haproxyLog(directory), 'w')
    const haproxy = spawn('haproxy', ['-db', '-f', file], { stdio: ['ignore', log, log] })
    killAtExit(haproxy)
    return {
      open: () => new Redis({ host: '127.0.0.1', port, ...timeouts }),
      close: () => void haproxy.kill(),
    }
  },
  sentinel: (machines) => {
    const options = { name: MASTER_NAME, failoverDetector: true, sentinelCommandTimeout: 2_000, ...timeouts }
    // ioredis reorders the list that it is given.
    const open = (): Redis => new Redis({ sentinels: machines.map(redisAddressOf), ...options })
    return Promise.resolve({ open, close: () => undefined })
  },
  cluster: (machines) => {
    const { maxRetriesPerRequest: _, ...redisOptions } = timeouts
    const open = (): Cluster =>
      new Cluster(
        machines.map((machine) => portOf(machine, 'redis-cluster')),
        { redisOptions },
      )
    return Promise.resolve({ open, close: () => undefined })
  },
}

const redisAddressOf = (machine: Machine): { host: string; port: number } => portOf(machine, 'redis')

export const haproxyLog = (directory: string): string => path.join(directory, 'haproxy.log')

/** The check is the example for Redis in HAProxy's manual. `balance first` sends all clients to the first machine while it is up. */
const haproxyConfiguration = (machines: readonly Machine[], port: number): string =>
  String.raw`global
  maxconn 100
  log stdout format raw local0
listen redis
  bind 127.0.0.1:${port}
  mode tcp
  log global
  balance first
  timeout connect 2s
  timeout client 1h
  timeout server 1h
  option log-health-checks
  option tcp-check
  tcp-check send PING\r\n
  tcp-check expect string +PONG
  tcp-check send info\ replication\r\n
  tcp-check expect string role:master
  tcp-check send QUIT\r\n
  tcp-check expect string +OK
  default-server check inter 1s on-marked-down shutdown-sessions
${machines.map((machine) => `  server ${machine.name} ${machine.address('redis').listen}`).join('\n')}
`
