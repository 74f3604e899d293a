// Discovers the operator ports of a cluster's nodes. Each node reports its operator port in the status that it serves on its client port.
import { networkInterfaces, hostname } from 'node:os'
import { type ListedNode, listNodes } from '@quorate/inspection'
import { isLoopback, isWildcard } from '@quorate/transport'
import { type ClientOptions, openCache } from '../connection/client-options.ts'
import type { CliContext } from '../context.ts'

export interface OperatorPorts {
  readonly addresses: readonly string[]
  /** An explanation for each node that cannot be queried. */
  readonly missing: readonly string[]
}

export async function findOperatorPorts(context: CliContext, options: ClientOptions): Promise<OperatorPorts> {
  const call = { timeout: options.timeout, signal: context.signal }
  const cache = await openCache(context, options, call)
  try {
    const ports = listNodes(await cache.status(call)).map((node) => ({
      id: node.id,
      ...operatorPortOf(node),
    }))
    return {
      addresses: ports.flatMap((port) => ('address' in port ? [port.address] : [])),
      missing: ports.flatMap((port) => ('why' in port ? [`${port.id}: ${port.why}`] : [])),
    }
  } finally {
    await cache.close()
  }
}

export function operatorPortOf(node: ListedNode): { readonly address: string } | { readonly why: string } {
  if (node.state === 'unreachable') return { why: `no answer at ${node.clientAddress}` }
  const { clientAddress, httpAddress } = node
  if (httpAddress === null) return { why: 'it runs without --http' }
  const host = clientAddress.slice(0, clientAddress.lastIndexOf(':'))
  if (isWildcard(httpAddress)) return { address: host + httpAddress.slice(httpAddress.lastIndexOf(':')) }
  // Never connect to the loopback address that a remote node reports. On this machine, that port would belong to another node, or to an
  // unknown process that must not receive our token.
  if (isLoopback(httpAddress) && !isLoopback(clientAddress) && !isOwnHost(host))
    return { why: `its operator port ${httpAddress} is open only on its own machine` }
  return { address: httpAddress }
}

const isOwnHost = (host: string): boolean =>
  host === hostname() ||
  Object.values(networkInterfaces())
    .flat()
    .some((own) => own?.address === host.replace(/^\[(.*)\]$/, '$1'))
