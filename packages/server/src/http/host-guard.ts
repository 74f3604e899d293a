// Guards against DNS rebinding, in which a malicious site points its own host name at this port so that the browser lets the site read the
// responses. The browser still sends the site's name in `Host`, so the guard rejects unknown names.
import { isIP } from 'node:net'
import { onceForEach, sanitizeName } from '@quorate/transport'

/**
 * Names that a malicious site cannot own. `.internal` is reserved for private networks: cloud providers use it for their machines, and
 * container runtimes for the host.
 */
const ALWAYS_ALLOWED = ['localhost', '.internal']
export const WILDCARD = '*'

/** Normalizes a host as a browser would and drops the port, so `127.1` becomes `127.0.0.1`. Returns null if the text is not a host. */
export function hostOf(authority: string): string | null {
  const host = /^([^\s/\\?#@]+?)\.?(?::\d+)?$/.exec(authority)?.[1]
  if (host === undefined) return null
  // Accept names that are invalid in a URL, such as `db.5`. Browsers never send them, but other programs do.
  return URL.canParse(`http://${host}`) ? new URL(`http://${host}`).hostname : host.toLowerCase()
}

/** Rejects requests whose `Host` is not one of this node's names. `refused` is called once per rejected name. */
export class HostGuard {
  readonly #names: ReadonlySet<string>
  readonly #refused: (host: string) => void

  /** `own` lists this node's addresses and names. `allowed` is the result of `parseHostNames`. */
  constructor(own: readonly string[], allowed: readonly string[], refused: (host: string) => void) {
    this.#names = new Set([...ALWAYS_ALLOWED, ...own.map(hostOf).filter((name) => name !== null), ...allowed])
    this.#refused = onceForEach(refused)
  }

  /** Returns the body of a 403 response, or null if the request is allowed. */
  refusalOf(host: string | undefined): string | null {
    // Allow a missing `Host` header, because browsers always send one but old load balancers do not.
    if (!host || this.#isAllowed(hostOf(host))) return null
    const shown = sanitizeName(host)
    this.#refused(shown)
    return `the host name ${shown} is not allowed; add it with --allow-host\n`
  }

  #isAllowed(name: string | null): boolean {
    if (name === null) return false
    // IP addresses are always allowed, because only names can be rebound.
    if (isIP(name.replace(/^\[(.*)\]$/, '$1')) !== 0) return true
    const domains = name.split('.').map((_, index, labels) => `.${labels.slice(index + 1).join('.')}`)
    return [name, ...domains, WILDCARD].some((one) => this.#names.has(one))
  }
}
