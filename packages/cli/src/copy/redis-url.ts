// Parses the two URLs of `quorate copy`. No message repeats a URL, because it may contain a password.
import type { SecureContext } from 'node:tls'
import { UsageError } from '../exit-code.ts'

export interface Address {
  readonly host: string
  readonly port: number
}

export type End = 'from' | 'to'

export interface RedisUrl extends Address {
  /** The start of the names of this server's flags. */
  readonly end: End
  readonly isTls: boolean
  /** Empty for the default user. */
  readonly user: string
  readonly password: string | null
  /** Null if the URL names none. */
  readonly database: number | null
  /** The certificates to trust, and the client's own. The default is Node's list of authorities. */
  readonly secureContext?: SecureContext
  /** For a node of a cluster, the host in the user's URL. */
  readonly clusterHost?: string
}

const PORT_DEFAULT = 6379
const SCHEME = /^(?:redis|valkey)s?:\/\//i

export function parseRedisUrl(text: string, end: End): RedisUrl {
  const invalid = new UsageError(
    `${end.toUpperCase()} is not a URL of the form redis[s]://[USER:PASSWORD@]HOST[:PORT][/DATABASE]`,
    /^quorates?:/i.test(text)
      ? "name Quorate's Redis port, as in redis://127.0.0.1:7450"
      : SCHEME.test(text)
        ? 'percent-encode special characters in a password, or pass it in a file'
        : 'begin it with redis:// or valkey://, or for TLS with rediss:// or valkeys://',
  )
  const url = URL.canParse(text) ? new URL(text) : null
  if (url === null || !SCHEME.test(`${url.protocol}//`) || url.hostname === '') throw invalid
  if (!/^(?:\/\d{0,9})?$/.test(url.pathname + url.search + url.hash)) throw invalid
  try {
    return {
      end,
      host: url.hostname.replaceAll(/^\[|\]$/g, ''),
      port: url.port === '' ? PORT_DEFAULT : Number(url.port),
      isTls: ['rediss:', 'valkeys:'].includes(url.protocol),
      user: decodeURIComponent(url.username),
      password: url.password === '' ? null : decodeURIComponent(url.password),
      database: url.pathname.length > 1 ? Number(url.pathname.slice(1)) : null,
    }
  } catch {
    throw invalid
  }
}

export const formatAddress = ({ host, port }: Address): string =>
  `${host.includes(':') ? `[${host}]` : host}:${port}`
