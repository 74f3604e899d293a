// Parses the target of `connect`: `quorate://host:port,host:port` or a list of `host:port`. `quorates://` requires TLS, and a token may be
// given as the URL's password.
import { redactAddress } from '@quorate/runtime'
import { argumentInvalid } from '../api/argument-invalid.ts'

const SCHEME = /^quorate(?<secure>s?):\/\//i
const ADDRESS = /^(?:\[[0-9A-Fa-f:.%]+\]|[^\s:/@?#,[\]]+):\d{1,5}$/

export interface ConnectTarget {
  /** The client addresses, in the order given and without repetition. */
  readonly addresses: readonly string[]
  readonly isSecure: boolean
  readonly token: string | null
}

/** Error messages include no text that may be a token. @throws QuorateError `ARGUMENT_INVALID`, `not-done`. */
export function parseTarget(target: string | readonly string[], defaultPort?: number): ConnectTarget {
  const endpoints: unknown = typeof target === 'string' ? [target] : target
  if (!Array.isArray(endpoints) || !endpoints.every((endpoint) => typeof endpoint === 'string'))
    throw invalid('the target must be a string or a list of strings')
  const withPort = (address: string): string =>
    defaultPort === undefined || /:\d+$/.test(address) ? address : `${address}:${defaultPort}`
  const parts = endpoints.map(parseEndpoint)
  const addresses = parts.flatMap((part) => part.addresses).map((address) => withPort(address.trim()))
  if (addresses.length === 0) throw invalid('no endpoint was given')
  for (const address of addresses) if (!ADDRESS.test(address)) throw notAnEndpoint(address)
  const tokens = new Set(parts.flatMap(({ token }) => token ?? []))
  if (tokens.size > 1) throw invalid('the endpoints have different tokens: a client can use only one')
  const isSecure = parts.some((part) => part.isSecure)
  if (isSecure && parts.some((part) => part.isPlain))
    throw invalid('cannot mix quorates:// and quorate:// endpoints: use TLS for all or none')
  const [token = null] = tokens
  return { addresses: [...new Set(addresses)], isSecure, token }
}

interface ParsedEndpoint {
  readonly addresses: readonly string[]
  readonly isSecure: boolean
  readonly isPlain: boolean
  readonly token: string | null
}

function parseEndpoint(part: string): ParsedEndpoint {
  const scheme = SCHEME.exec(part.trim())
  const rest = part.trim().slice(scheme?.[0].length ?? 0)
  const other = /^[a-z][a-z0-9+.-]*:\/\//i.exec(rest)?.[0]
  if (other !== undefined) throw invalid(`unsupported URL scheme ${other}`)
  const at = rest.lastIndexOf('@')
  const secure = scheme?.groups?.['secure']
  return {
    addresses: rest
      .slice(at + 1)
      .replace(/\/$/, '')
      .split(','),
    isSecure: secure !== undefined && secure !== '',
    isPlain: secure === '',
    token: at === -1 ? null : tokenIn(rest.slice(0, at)),
  }
}

/** Accepts both the standard password position (`quorates://:TOKEN@host`) and the common shorthand `TOKEN@host`. */
function tokenIn(userInfo: string): string {
  const text = userInfo.slice(userInfo.indexOf(':') + 1)
  try {
    return decodeURIComponent(text)
  } catch {
    return text
  }
}

function notAnEndpoint(address: string): Error {
  const shown = redactAddress(address)
  const message = `${JSON.stringify(shown)} is not an endpoint of the form host:port`
  if (shown === address) return invalid(message)
  return argumentInvalid(
    message,
    'the URL takes no path or parameters: pass options, as in connect(url, { token })',
  )
}

const invalid = (message: string): ReturnType<typeof argumentInvalid> =>
  argumentInvalid(message, "connect('quorate://127.0.0.1:7400,127.0.0.1:7401'), or a list of host:port")
