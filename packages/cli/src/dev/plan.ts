// Plans what `quorate dev` starts: names, addresses, directories and commands, before anything happens.
import path from 'node:path'
import { binPath, shellCommand } from '../bin-path.ts'
import { UsageError } from '../exit-code.ts'
import { pluralize } from '../operator/sizes.ts'
import type { LogLevel } from '../serve/log-options.ts'
import { tlsFlags } from './tls-flags.ts'

export interface DevOptions {
  readonly nodes: number
  readonly shards: number
  /** The first client port; each further node has the next one. */
  readonly port: number
  /** How much the cluster keeps, in bytes; 0 = no limit. */
  readonly maxBytes: number
}

/** The number of shards depends on `maxBytes`. */
export const devDefaults: Omit<DevOptions, 'shards'> = { nodes: 3, port: 7400, maxBytes: 268_435_456 }

/** Each node has three ports: for clients, for peers 100 above, for operators 200 above. More than 100 nodes would overlap. */
const peerPortOffset = 100
const httpPortOffset = 200
/** Redis clients come to ports of the same hundred as other clients, so that no cluster beside this one is in the way. */
const redisPortOffset = 50
/** Those in cluster mode have a port of their own, if there is room between the others. */
const redisClusterPortOffset = 75
export const nodesMax = 100
const host = '127.0.0.1'
export const portMax = 65_535

/** Returns where clients reach the nodes, in the order of the nodes. */
export function clientAddresses({ nodes, port }: Pick<DevOptions, 'nodes' | 'port'>): string[] {
  return Array.from({ length: nodes }, (_, index) => `${host}:${port + index}`)
}

/** Returns where operators reach the nodes, in the order of the nodes. */
export function httpAddresses({ nodes, port }: Pick<DevOptions, 'nodes' | 'port'>): string[] {
  return clientAddresses({ nodes, port: port + httpPortOffset })
}

export interface PlannedNode {
  readonly id: string
  readonly clientAddress: string
  readonly peerAddress: string
  readonly httpAddress: string
  /** Null if Redis clients are not served. */
  readonly redisAddress: string | null
  readonly directory: string
  readonly logFile: string
  /** Arguments of `quorate` that start the node. */
  readonly args: readonly string[]
  /** The whole command as a line for a shell. */
  readonly command: string
}

/** Options that may differ from run to run of the same cluster. */
export interface RunOptions {
  readonly logLevel?: LogLevel
  readonly allowOrigin?: readonly string[]
  readonly allowHost?: readonly string[]
  /** TLS on all ports, and nobody is let in without a token. */
  readonly tls?: boolean
  /** Serves Redis clients, too. */
  readonly redis?: boolean
}

export function planNodes(
  { nodes, shards, port, maxBytes }: DevOptions,
  data: string,
  { logLevel = 'info', allowOrigin, allowHost, tls = false, redis = false }: RunOptions = {},
): PlannedNode[] {
  if (port + httpPortOffset + nodes - 1 > portMax)
    throw new UsageError(
      `--port ${port} is too high for ${pluralize(nodes, 'node')}`,
      `operator ports are ${httpPortOffset} above client ports, and the highest port is ${portMax}`,
    )
  const names = clientAddresses({ nodes, port }).map((clientAddress, index) => ({
    id: `n${index + 1}`,
    clientAddress,
    peerAddress: `${host}:${port + peerPortOffset + index}`,
    httpAddress: `${host}:${port + httpPortOffset + index}`,
    redisAddress: redis ? `${host}:${port + redisPortOffset + index}` : null,
    redisClusterAddress:
      redis && hasRedisClusterPorts(nodes) ? `${host}:${port + redisClusterPortOffset + index}` : null,
  }))
  const bootstrap = names.map(({ id, peerAddress }) => `${id}=${peerAddress}`).join(',')
  const redisClusters = names.flatMap(({ id, redisClusterAddress: address }) =>
    address === null ? [] : `${id}=${address}`,
  )
  return names.map((name) => {
    const { id, clientAddress, peerAddress, httpAddress, redisAddress, redisClusterAddress } = name
    const directory = path.resolve(data, id)
    const addresses = ['--listen', clientAddress, '--peer-listen', peerAddress, '--http', httpAddress]
    const args = ['serve', '--id', id, '--data', directory, ...addresses, '--bootstrap', bootstrap]
    args.push('--shards', String(shards), '--max-bytes', String(maxBytes))
    args.push('--log-format', 'json', '--log-level', logLevel)
    if (allowOrigin !== undefined) args.push('--allow-origin', allowOrigin.join(','))
    if (allowHost !== undefined) args.push('--allow-host', allowHost.join(','))
    if (redisAddress !== null) args.push('--redis', redisAddress)
    if (redisClusterAddress !== null)
      args.push('--redis-cluster', redisClusterAddress, '--redis-advertise', redisClusters.join(','))
    if (tls) args.push(...tlsFlags(path.resolve(data), id))
    const command = shellCommand([process.execPath, binPath, ...args])
    return {
      id,
      clientAddress,
      peerAddress,
      httpAddress,
      redisAddress,
      args,
      command,
      directory,
      logFile: path.resolve(data, `${id}.log`),
    }
  })
}

/** Returns `7400-7402 for clients, 7500-7502 for peers, 7600-7602 for operators`. */
export function describePorts({ nodes, port }: Pick<DevOptions, 'nodes' | 'port'>): string {
  const kinds = { clients: port, peers: port + peerPortOffset, operators: port + httpPortOffset }
  return Object.entries(kinds)
    .map(([kind, first]) => `${first}${nodes === 1 ? '' : `-${first + nodes - 1}`} for ${kind}`)
    .join(', ')
}

const hasRedisClusterPorts = (nodes: number): boolean =>
  redisPortOffset + nodes <= redisClusterPortOffset && redisClusterPortOffset + nodes <= peerPortOffset

/** Returns the ports for Redis clients; none where the nodes take them for other clients, or there are none. */
export function redisPortsOf({ nodes, port }: Pick<DevOptions, 'nodes' | 'port'>): number[] {
  if (nodes > redisPortOffset || port + peerPortOffset > portMax) return []
  const offsets = hasRedisClusterPorts(nodes) ? [redisPortOffset, redisClusterPortOffset] : [redisPortOffset]
  return offsets.flatMap((offset) => Array.from({ length: nodes }, (_, index) => port + offset + index))
}

/**
 * Returns where the page is served: at the last port of those for operators, so that it is in the way of no cluster beside this one. Null if
 * a node has that port, or there is none.
 */
export function pageAddressOf({ nodes, port }: Pick<DevOptions, 'nodes' | 'port'>): string | null {
  const pagePort = port + httpPortOffset + nodesMax - 1
  return nodes === nodesMax || pagePort > portMax ? null : `${host}:${pagePort}`
}

/** Returns every port that the nodes need. */
export function portsOf({ nodes, port }: Pick<DevOptions, 'nodes' | 'port'>): number[] {
  return Array.from({ length: nodes }, (_, index) => index).flatMap((index) => [
    port + index,
    port + peerPortOffset + index,
    port + httpPortOffset + index,
  ])
}
