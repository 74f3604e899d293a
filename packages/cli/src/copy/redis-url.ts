// Parses the two URLs of `quorate copy`. No message repeats a URL, because it may contain a password.
import { UsageError } from '../exit-code.ts'

export interface Address {
  readonly host: string
  readonly port: number
}

export interface RedisUrl extends Address {
  readonly isTls: boolean
  /** Empty for the default user. */
  readonly user: string
  readonly password: string | null
  /** Null if the URL names none. */
  readonly database: number | null
  /** The certificates to trust, in PEM. The default is Node's list. */
  readonly ca?: string
}

const PORT_DEFAULT = 6379

export function parseRedisUrl(text: string, name: 'FROM' | 'TO'): RedisUrl {
  const invalid = new UsageError(
    `${name} is not a URL of the form redis[s]://[USER:PASSWORD@]HOST[:PORT][/DATABASE]`,
    /^quorates?:/i.test(text)
      ? "name Quorate's Redis port, as in redis://127.0.0.1:7450"
      : 'percent-encode special characters in a password, or pass it in a file',
  )
  const url = URL.canParse(text) ? new URL(text) : null
  if (url === null || !/^rediss?:$/.test(url.protocol) || url.hostname === '') throw invalid
  if (!/^(?:\/\d{0,9})?$/.test(url.pathname + url.search + url.hash)) throw invalid
  try {
    return {
      host: url.hostname.replaceAll(/^\[|\]$/g, ''),
      port: url.port === '' ? PORT_DEFAULT : Number(url.port),
      isTls: url.protocol === 'rediss:',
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
