// Decides which web pages may talk to a port. A browser lets any page connect to any address, loopback included, and names the page's
// origin in the header `Origin`. A page can neither change nor leave out that header, and Quorate's own programs never send it.
import type { IncomingHttpHeaders } from 'node:http'

/** A refused page can make up new names as fast as it can ask. */
const REPORTED_MAX = 100
/** No real name is longer, but a header may hold anything. */
const SANITIZED_LENGTH_MAX = 255

/**
 * Returns the origin as browsers write it: `https://host`, with the port only if it is not the scheme's own. Accepts what people copy:
 * capitals, `:443`, a slash at the end.
 * @throws RangeError for text that names no single origin. `null` is such a text: it stands for every file and sandboxed frame.
 */
export function parseOrigin(text: string): string {
  const url = /^[a-z][\w+.-]*:\/\/[^/\\?#@*]+\/?$/i.test(text) && URL.canParse(text) ? new URL(text) : null
  if (url === null || ['file:', 'ftp:', 'ws:', 'wss:'].includes(url.protocol))
    throw new RangeError(
      `${JSON.stringify(text)} is not the origin of a web page: expected https://host:port`,
    )
  // Pages of extensions and applications have schemes of their own, for which the parser returns no origin.
  return url.origin === 'null' ? `${url.protocol}//${url.host.toLowerCase()}` : url.origin
}

/** Refuses requests of web pages whose origin is not allowed; `refused` is called once for each origin. */
export class OriginGuard {
  readonly #allowed: ReadonlySet<string>
  readonly #refused: (origin: string) => void

  /** @throws RangeError as `parseOrigin`. */
  constructor(allowed: readonly string[], refused: (origin: string) => void) {
    this.#allowed = new Set(allowed.map(parseOrigin))
    this.#refused = onceForEach(refused)
  }

  /** Returns the origin of an allowed page; null for any other request. */
  allowedOrigin({ origin }: IncomingHttpHeaders): string | null {
    return origin !== undefined && this.#allowed.has(origin) ? origin : null
  }

  /** Returns the text of an answer with status 403; null if the request may pass. */
  refusalOf(headers: IncomingHttpHeaders): string | null {
    const origin = originOf(headers)
    if (origin === null || this.#allowed.has(origin)) return null
    const shown = sanitizeName(origin)
    this.#refused(shown)
    return `web pages may not connect from the origin ${shown}; to allow it, use --allow-origin (allowOrigins of createNode)\n`
  }
}

/** Returns null for a request that no web page sent. */
function originOf(headers: IncomingHttpHeaders): string | null {
  // Drafts of the protocol had the second name, and `ws` still speaks them.
  const named = headers.origin ?? headers['sec-websocket-origin']
  if (named !== undefined) return String(named)
  // A page's pictures, scripts and frames are fetched without an origin. A followed link or a typed address is no request of a page.
  const site = headers['sec-fetch-site']
  const isEmbedded =
    (site === 'cross-site' || site === 'same-site') && headers['sec-fetch-dest'] !== 'document'
  return isEmbedded ? 'unnamed' : null
}

/** Returns a function that calls `report` once for each name, up to a number of names. */
export function onceForEach(report: (name: string) => void): (name: string) => void {
  const reported = new Set<string>()
  return (name) => {
    if (reported.has(name) || reported.size >= REPORTED_MAX) return
    reported.add(name)
    report(name)
  }
}

/** Makes a name that a stranger gave fit for a log and a terminal. */
export const sanitizeName = (name: string): string =>
  name.slice(0, SANITIZED_LENGTH_MAX).replaceAll(/[^\x21-\x7E]/g, '?')

/** Does the same for words, which have spaces. */
export const sanitizeText = (text: string): string =>
  text.slice(0, SANITIZED_LENGTH_MAX).replaceAll(/[^\x20-\x7E]/g, '?')
