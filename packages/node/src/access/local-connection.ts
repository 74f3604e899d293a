// Detects whether a connection comes from this machine. When tokens are not required, only local programs may change the cluster.
import { BlockList, isIP } from 'node:net'
import type { Connection } from '@quorate/runtime'

const loopback = new BlockList()
loopback.addSubnet('127.0.0.0', 8, 'ipv4')
loopback.addAddress('::1', 'ipv6')

/**
 * A connection is local if it comes from loopback, or from the specific address to which the port is bound.
 *
 * If the port is bound to all addresses, only loopback qualifies. Port forwarders of rootless containers (RootlessKit) make remote clients
 * appear to come from the container's own address.
 */
export function isLocalConnection({ remote, listensAt }: Pick<Connection, 'remote' | 'listensAt'>): boolean {
  // `remote` is `host:port`, with an IPv6 address in brackets.
  const host = remote.slice(0, remote.lastIndexOf(':')).replaceAll(/^\[|\]$/g, '')
  // A dual-stack socket reports IPv4 addresses with the `::ffff:` prefix.
  const address = host.replace(/^::ffff:(?=\d+\.)/i, '')
  const family = isIP(address)
  if (family === 0) return false
  return address === listensAt || loopback.check(address, family === 4 ? 'ipv4' : 'ipv6')
}
