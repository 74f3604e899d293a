// Computes the names, addresses, directories and command lines of the `quorate dev` nodes before any of them starts.
import path from 'node:path'
import { pluralize } from '@quorate/inspection'
import type { LogLevel } from '@quorate/server'
import { binPath, shellCommand } from '../bin-path.ts'
import { UsageError } from '../exit-code.ts'
import { tlsFlags } from './tls-flags.ts'
import {
  type DevOptions,
  peerPortOffset,
  httpPortOffset,
  redisPortOffset,
  redisClusterPortOffset,
  host,
} from '../connection/dev-addresses.ts'

export const nodesMax = 100
export const portMax = 65_535

export type PortLayout = Pick<DevOptions, 'nodes' | 'members' | 'port'>

export const numbersOf = ({ nodes, members }: PortLayout): readonly number[] =>
  members?.numbers ?? Array.from({ length: nodes }, (_, index) => index + 1)

export const lastNumberOf = ({ nodes, members }: PortLayout): number => members?.lastNumber ?? nodes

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
  /** The full command line, quoted for a shell. */
  readonly command: string
}

/** Options that may differ from run to run of the same cluster. */
export interface RunOptions {
  readonly logLevel?: LogLevel
  readonly allowOrigin?: readonly string[]
  readonly allowHost?: readonly string[]
  /** Enables TLS on all ports and requires a token for access. */
  readonly tls?: boolean
  /** Enables the Redis ports. */
  readonly redis?: boolean
  /** The peer addresses of the members, if the cluster has formed. */
  readonly peers?: readonly string[]
}

export function planNodes(
  options: DevOptions,
  data: string,
  { logLevel = 'info', allowOrigin, allowHost, tls = false, redis = false, peers = [] }: RunOptions = {},
): PlannedNode[] {
  const { nodes, members, shards, port, maxBytes } = options
  if (port + httpPortOffset + lastNumberOf(options) - 1 > portMax)
    throw new UsageError(
      `--port ${port} is too high for ${pluralize(nodes, 'node')}`,
      `operator ports are ${httpPortOffset} above client ports, and the highest port is ${portMax}`,
    )
  const indexes = numbersOf(options).map((number) => number - 1)
  const names = indexes.map((index) => ({
    id: `n${index + 1}`,
    clientAddress: `${host}:${port + index}`,
    peerAddress: `${host}:${port + peerPortOffset + index}`,
    httpAddress: `${host}:${port + httpPortOffset + index}`,
    redisAddress: redis ? `${host}:${port + redisPortOffset + index}` : null,
    redisClusterAddress:
      redis && hasRedisClusterPorts(lastNumberOf(options))
        ? `${host}:${port + redisClusterPortOffset + index}`
        : null,
  }))
  const bootstrap = names.map(({ id, peerAddress }) => `${id}=${peerAddress}`).join(',')
  const redisClusters = names.flatMap(({ id, redisClusterAddress: address }) =>
    address === null ? [] : `${id}=${address}`,
  )
  return names.map((name) => {
    const { id, clientAddress, peerAddress, httpAddress, redisAddress, redisClusterAddress } = name
    const directory = path.resolve(data, id)
    const addresses = ['--listen', clientAddress, '--peer-listen', peerAddress, '--http', httpAddress]
    const seeds = members === undefined ? [] : peers.filter((address) => address !== peerAddress)
    const discovery = seeds.length > 0 ? ['--join', seeds.join(',')] : ['--bootstrap', bootstrap]
    const args = ['serve', '--id', id, '--data', directory, ...addresses, ...discovery]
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

/** Returns a description such as `7400-7402 for clients, 7500-7502 for peers, 7600-7602 for operators`. */
export function describePorts(layout: PortLayout): string {
  const { port } = layout
  const nodes = lastNumberOf(layout)
  const kinds = { clients: port, peers: port + peerPortOffset, operators: port + httpPortOffset }
  return Object.entries(kinds)
    .map(([kind, first]) => `${first}${nodes === 1 ? '' : `-${first + nodes - 1}`} for ${kind}`)
    .join(', ')
}

const hasRedisClusterPorts = (nodes: number): boolean =>
  redisPortOffset + nodes <= redisClusterPortOffset && redisClusterPortOffset + nodes <= peerPortOffset

/** Returns the Redis ports, or an empty list if they would overlap the client ports or exceed the highest port number. */
export function redisPortsOf(layout: PortLayout): number[] {
  const { port } = layout
  const nodes = lastNumberOf(layout)
  if (nodes > redisPortOffset || port + peerPortOffset > portMax) return []
  const offsets = hasRedisClusterPorts(nodes) ? [redisPortOffset, redisClusterPortOffset] : [redisPortOffset]
  return offsets.flatMap((offset) => numbersOf(layout).map((number) => port + offset + number - 1))
}

/**
 * Returns the dashboard's address. It uses the last port of the operator range, so that it does not collide with a neighbouring cluster.
 * Returns null if a node needs that port or the number is out of range.
 */
export function pageAddressOf(layout: PortLayout): string | null {
  const { port } = layout
  const nodes = lastNumberOf(layout)
  const pagePort = port + httpPortOffset + nodesMax - 1
  return nodes === nodesMax || pagePort > portMax ? null : `${host}:${pagePort}`
}

/** Returns every port that the nodes need. */
export function portsOf(layout: PortLayout): number[] {
  return numbersOf(layout).flatMap((number) =>
    [0, peerPortOffset, httpPortOffset].map((offset) => layout.port + offset + number - 1),
  )
}
