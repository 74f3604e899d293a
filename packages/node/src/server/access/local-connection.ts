// Tells connections from this machine from others. Where nobody needs a token, only programs here may change the cluster.
import { BlockList, isIP } from 'node:net'
import type { Connection } from '@quorate/runtime'

const loopback = new BlockList()
loopback.addSubnet('127.0.0.0', 8, 'ipv4')
loopback.addAddress('::1', 'ipv6')

/**
 * A program connects from loopback, or, where the port is open at one other address alone, from that address: no other machine has it. A port that
 * is open at all addresses can be reached by loopback, and its own address proves nothing there: port forwarders of containers without root
 * (RootlessKit) let strangers come from the container's own address.
 */
export function isLocalConnection({ remote, listensAt }: Pick<Connection, 'remote' | 'listensAt'>): boolean {
  // `remote` is `host:port`, with an IPv6 address in brackets.
  const host = remote.slice(0, remote.lastIndexOf(':')).replaceAll(/^\[|\]$/g, '')
  // A socket that listens for both families names IPv4 addresses so.
  const address = host.replace(/^::ffff:(?=\d+\.)/i, '')
  const family = isIP(address)
  if (family === 0) return false
  return address === listensAt || loopback.check(address, family === 4 ? 'ipv4' : 'ipv6')
}
