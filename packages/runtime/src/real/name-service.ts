// Resolves host names with getaddrinfo, and probes the name server with c-ares.
//
// Dials share one query, so a lost packet or a name that returns would cost all of them five seconds. c-ares needs no thread, and can tell
// sooner that a second query would succeed. It does not supply the address, because it skips `/etc/hosts` and the system's other sources.
import dns from 'node:dns'
import { readFileSync } from 'node:fs'
import { isIP } from 'node:net'
import process from 'node:process'
import type { HostAddress, NameService } from '../name-service.ts'
import { clearTimeout, setTimeout } from './native-timers.ts'

/** A name server that needs longer is slow, so a second query would be slow too. */
const PROBE_TIMEOUT_MS = 500

export function createRealNameService(): NameService {
  return { query, probe: (host) => probe(host).catch(() => false) }
}

/** Returns the full names that the system's resolver tries for a host, in order (resolv.conf(5), `search` and `ndots`). */
export function searchedNames(host: string, resolvConf: string): string[] {
  // No name server is asked for these names (RFC 6761, 6.3).
  if (/(?:^|\.)localhost\.?$/.test(host)) return []
  if (host.endsWith('.')) return [host]
  const domains = [...resolvConf.matchAll(/^(?:search|domain)[ \t](.*)/gm)].at(-1)?.[1]?.match(/\w\S*/g) ?? []
  const dotsMin = Number(/^options.*\bndots:(\d+)/m.exec(resolvConf)?.[1] ?? 1)
  const completed = domains.map((domain) => `${host}.${domain}`)
  return host.split('.').length > dotsMin ? [host, ...completed] : [...completed, host]
}

/** Makes the same call as `net.connect`, so that an application's replacement of `dns.lookup` applies. */
function query(host: string): Promise<HostAddress[]> {
  const hints = process.platform === 'win32' ? 0 : dns.ADDRCONFIG
  return new Promise((resolve, reject) => {
    dns.lookup(host, { all: true, hints }, (error, found: HostAddress[] | string) => {
      if (error) return reject(error)
      // Older replacements ignore `all`, which sockets tolerate if `autoSelectFamily` is off.
      resolve(typeof found === 'string' ? [{ address: found, family: isIP(found) }] : found)
    })
  })
}

async function probe(host: string): Promise<boolean> {
  const resolver = new dns.promises.Resolver({ tries: 1 })
  const timer = setTimeout(() => resolver.cancel(), PROBE_TIMEOUT_MS)
  try {
    for (const name of searchedNames(host, readResolvConf())) {
      // The system's resolver waits for both families, and some name servers drop the queries for one.
      const queries = [resolver.resolve4(name), resolver.resolve6(name)]
      const answers = await Promise.all(queries.map((answer) => answer.catch(noneIfMissing)))
      if (answers.flat().length > 0) return true
    }
    return false
  } finally {
    clearTimeout(timer)
    resolver.cancel()
  }
}

function noneIfMissing(error: NodeJS.ErrnoException): string[] {
  if (error.code === dns.NOTFOUND || error.code === dns.NODATA) return []
  throw error
}

/** Reads synchronously, because libuv's threads may all be taken. */
function readResolvConf(): string {
  try {
    return readFileSync('/etc/resolv.conf', 'utf8')
  } catch {
    return ''
  }
}
