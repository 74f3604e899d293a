// Guards against DNS rebinding: the owner of a web page lets the page's own name point at this port. The browser then takes the
// port for the page's server and shows the page its answers. It still sends the page's name in `Host`, so the guard refuses
// unknown names.
import { isIP } from 'node:net'
import { onceForEach, sanitizeName } from '@quorate/transport'
import { InvalidArgumentError } from 'commander'

/**
 * Names that the owner of a web page cannot have. `.internal` is kept for private networks: clouds name their machines below it,
 * and containers their host.
 */
const ALWAYS_ALLOWED = ['localhost', '.internal']
const WILDCARD = '*'

/** Returns the host as a browser writes it, without the port: `127.1` is `127.0.0.1`. Null if the text is no host. */
function hostOf(authority: string): string | null {
  const host = /^([^\s/\\?#@]+?)\.?(?::\d+)?$/.exec(authority)?.[1]
  if (host === undefined) return null
  // No browser asks for `db.5`, but other programs do.
  return URL.canParse(`http://${host}`) ? new URL(`http://${host}`).hostname : host.toLowerCase()
}

/** Parses `cache1.example.com`, `.example.com` for every name below it, or `*` for every name; drops a port. */
function parseHostName(text: string): string {
  if (text === WILDCARD) return text
  const name = hostOf(text.replace(/^\*\./, '.'))
  if (name === null || !/^(?:\.?[\w-]+(?:\.[\w-]+)*|\[[\da-f:]+\])$/.test(name))
    throw new InvalidArgumentError(
      `"${text}" is not valid. Use a host name, .domain for all its subdomains, or *.`,
    )
  return name
}

export const parseHostNames = (text: string): string[] =>
  text.split(',').map((name) => parseHostName(name.trim()))

/** Refuses requests for names that this node does not have. `refused` is called once for each name. */
export class HostGuard {
  readonly #names: ReadonlySet<string>
  readonly #refused: (host: string) => void

  /** `own` are addresses or names of this node, `allowed` is the result of `parseHostNames`. */
  constructor(own: readonly string[], allowed: readonly string[], refused: (host: string) => void) {
    this.#names = new Set([...ALWAYS_ALLOWED, ...own.map(hostOf).filter((name) => name !== null), ...allowed])
    this.#refused = onceForEach(refused)
  }

  /** Returns the text of an answer with status 403; null if the request may pass. */
  refusalOf(host: string | undefined): string | null {
    // Browsers always send a host; old load balancers do not.
    if (!host || this.#isAllowed(hostOf(host))) return null
    const shown = sanitizeName(host)
    this.#refused(shown)
    return `the host name ${shown} is not allowed; add it with --allow-host\n`
  }

  #isAllowed(name: string | null): boolean {
    if (name === null) return false
    // A page cannot make an address point elsewhere, as it can a name.
    if (isIP(name.replace(/^\[(.*)\]$/, '$1')) !== 0) return true
    const domains = name.split('.').map((_, index, labels) => `.${labels.slice(index + 1).join('.')}`)
    return [name, ...domains, WILDCARD].some((one) => this.#names.has(one))
  }
}
