// Addresses as text: `host:port`, with an IPv6 host in brackets.
import { NetworkError, redactAddress } from '@quorate/runtime'

export interface HostAndPort {
  /** The host without brackets. */
  readonly host: string
  readonly port: number
}

/** Parses an address. Throws `NetworkError` `EINVAL` unless it is `host:port` with a port of 0 to 65535. */
export function parseAddress(address: string): HostAndPort {
  const match = /^(?:\[(?<six>[0-9A-Fa-f:.%]+)\]|(?<name>[^\s:/@?#[\]]+)):(?<port>\d{1,5})$/.exec(address)
  const host = match?.groups?.['six'] ?? match?.groups?.['name']
  const port = Number(match?.groups?.['port'])
  if (host === undefined || !(port <= 65_535)) {
    throw new NetworkError(
      'EINVAL',
      `not an address of the form host:port: ${JSON.stringify(redactAddress(address))}`,
    )
  }
  return { host, port }
}

export function formatAddress(host: string, port: number): string {
  return host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`
}

/**
 * Returns the canonical form of an address, which is used for comparing and advertising it. Normalization trims whitespace, lowercases the
 * host, shortens IPv6 addresses, and expands a bare `:7400` to the wildcard address. Throws the same errors as `parseAddress`.
 */
export function normalizeAddress(text: string): string {
  const { host, port } = parseAddress(text.trim().replace(/^(?=:\d+$)/, '[::]'))
  const written = formatAddress(host, 0).slice(0, -':0'.length)
  // The URL parser refuses some names, such as `db.5`; those stay as they are written.
  const known = URL.canParse(`http://${written}`) ? new URL(`http://${written}`).hostname : ''
  return `${known || written.toLowerCase()}:${port}`
}

/** Returns true if the address is reachable only from this machine. */
export function isLoopback(address: string): boolean {
  const host = address.slice(0, address.lastIndexOf(':'))
  return host === 'localhost' || host === '[::1]' || /^127(?:\.\d{1,3}){3}$/.test(host)
}

/** Returns true if a normalized address means all local interfaces. Other machines cannot connect to such an address. */
export function isWildcard(address: string): boolean {
  return /^(?:0\.0\.0\.0|\[::(?:ffff:0:0)?\]):/.test(address)
}

/** Returns the address at which this machine reaches a port that listens on this normalized address. */
export const localAddressOf = (listens: string): string =>
  listens.replace(/^0\.0\.0\.0:/, '127.0.0.1:').replace(/^\[::\]:/, 'localhost:')
