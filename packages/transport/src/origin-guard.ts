// Controls which web pages may connect to a port. Browsers let any page connect to any address, including loopback, but send the page's
// origin in the `Origin` header. A page cannot change or omit that header, and Quorate's own programs never send it.
import type { IncomingHttpHeaders } from 'node:http'
import { redactAddress } from '@quorate/runtime'

/** Limits how many distinct names, such as refused origins, `onceForEach` reports. A web page could use a new origin for every request. */
const REPORTED_MAX = 100
/** Reported names are truncated to this length. Real names are never longer, but a header may contain anything. */
const SANITIZED_LENGTH_MAX = 255

/**
 * Normalizes an origin to the form that browsers send: `https://host`, with the port only if it is not the scheme's default. Tolerates
 * uppercase letters, an explicit `:443` and a trailing slash.
 * @throws RangeError if the text does not identify a single origin. This includes `null`, which browsers send for every local file and
 * sandboxed frame.
 */
export function parseOrigin(text: string): string {
  const url = /^[a-z][\w+.-]*:\/\/[^/\\?#@*]+\/?$/i.test(text) && URL.canParse(text) ? new URL(text) : null
  if (url === null || ['file:', 'ftp:', 'ws:', 'wss:'].includes(url.protocol))
    throw new RangeError(
      `${JSON.stringify(redactAddress(text))} is not the origin of a web page: expected https://host:port`,
    )
  // Browser extensions and apps use custom schemes, for which the URL parser returns no origin.
  return url.origin === 'null' ? `${url.protocol}//${url.host.toLowerCase()}` : url.origin
}

/** Refuses requests of web pages whose origin is not allowed; `refused` is called once for each origin. */
export class OriginGuard {
  readonly #allowed: ReadonlySet<string>
  readonly #refused: (origin: string) => void

  /** @throws RangeError if an allowed origin is invalid (see `parseOrigin`). */
  constructor(allowed: readonly string[], refused: (origin: string) => void) {
    this.#allowed = new Set(allowed.map(parseOrigin))
    this.#refused = onceForEach(refused)
  }

  /** Returns the origin of an allowed page; null for any other request. */
  allowedOrigin({ origin }: IncomingHttpHeaders): string | null {
    return origin !== undefined && this.#allowed.has(origin) ? origin : null
  }

  /** Returns the body of a 403 response if the request is refused, or null if it is allowed. */
  refusalOf(headers: IncomingHttpHeaders): string | null {
    const origin = originOf(headers)
    if (origin === null || this.#allowed.has(origin)) return null
    const shown = sanitizeName(origin)
    this.#refused(shown)
    return `web pages may not connect from the origin ${shown}; to allow it, use --allow-origin (allowOrigins of createNode)\n`
  }
}

/** Returns the origin of the web page that sent the request, or null if the request did not come from a page. */
function originOf(headers: IncomingHttpHeaders): string | null {
  // Drafts of the WebSocket protocol used `Sec-WebSocket-Origin`, and `ws` still supports those drafts.
  const named = headers.origin ?? headers['sec-websocket-origin']
  if (named !== undefined) return String(named)
  // Browsers fetch images, scripts and frames without an `Origin` header, so detect those requests by their `Sec-Fetch-*` headers.
  // Following a link or typing an address is allowed.
  const site = headers['sec-fetch-site']
  const isEmbedded =
    (site === 'cross-site' || site === 'same-site') && headers['sec-fetch-dest'] !== 'document'
  return isEmbedded ? 'unnamed' : null
}

/** Returns a function that calls `report` once per distinct name, for at most `REPORTED_MAX` names. */
export function onceForEach(report: (name: string) => void): (name: string) => void {
  const reported = new Set<string>()
  return (name) => {
    if (reported.has(name) || reported.size >= REPORTED_MAX) return
    reported.add(name)
    report(name)
  }
}

/** Makes a name from an untrusted peer safe to print in logs and terminals. */
export const sanitizeName = (name: string): string =>
  name.slice(0, SANITIZED_LENGTH_MAX).replaceAll(/[^\x21-\x7E]/g, '?')

/** Like `sanitizeName`, but keeps spaces. */
export const sanitizeText = (text: string): string =>
  text.slice(0, SANITIZED_LENGTH_MAX).replaceAll(/[^\x20-\x7E]/g, '?')
