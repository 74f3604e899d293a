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
  /** True for `redis://NAME@HOST`, in which redis-cli takes the name for a password, and most libraries for a user. */
  readonly hasLoneName: boolean
  /** Null if the URL names none. */
  readonly database: number | null
  /** False for `ssl_cert_reqs=none`, which Heroku's self-signed certificates need. */
  readonly verifiesServer: boolean
  /** The PEM files that the URL's parameters name. */
  readonly tlsFiles: Readonly<Record<'ca' | 'cert' | 'key', string | null>>
  /** The certificates to trust, and the client's own. The default is Node's list of authorities. */
  readonly secureContext?: SecureContext
  /** For a node of a cluster, the host in the user's URL. */
  readonly clusterHost?: string
}

const PORT_DEFAULT = 6379
const SCHEME = /^(?:redis|valkey)s?:\/\//i
/** `NAME@HOST` without a colon, which `URL` does not tell from `NAME:@HOST`. */
const LONE_NAME = /^\w+:\/\/[^:/?#]+@[^@/?#]*(?:[/?#]|$)/
/** `db` and `password` are in IANA's registration of the scheme. The others are those of redis-py and Celery. */
const PARAMETERS = ['db', 'password', 'ssl_cert_reqs', 'ssl_ca_certs', 'ssl_certfile', 'ssl_keyfile']

export function parseRedisUrl(text: string, end: End): RedisUrl {
  const invalid = new UsageError(
    `${end.toUpperCase()} is not a URL of the form redis[s]://[[USER:]PASSWORD@]HOST[:PORT][/DATABASE]`,
    /^quorates?:/i.test(text)
      ? "name Quorate's Redis port, as in redis://127.0.0.1:7450"
      : SCHEME.test(text)
        ? 'percent-encode special characters in a password, or pass it in a file'
        : 'begin it with redis:// or valkey://, or for TLS with rediss:// or valkeys://',
  )
  const url = URL.canParse(text) ? new URL(text) : null
  if (url === null || !SCHEME.test(`${url.protocol}//`) || url.hostname === '') throw invalid
  const query = url.searchParams
  // An @ in the name of a parameter means that a ? in the password has begun the query.
  if (url.hash !== '' || [...query.keys()].some((name) => name.includes('@'))) throw invalid
  const database = query.get('db') ?? url.pathname.slice(1)
  if (!/^\d{0,9}$/.test(database) || !/^\/?\d*$/.test(url.pathname)) throw invalid
  const isTls = ['rediss:', 'valkeys:'].includes(url.protocol)
  checkParameters(query, end, isTls)
  const decode = (encoded: string): string => {
    try {
      return decodeURIComponent(encoded)
    } catch {
      throw invalid
    }
  }
  return {
    end,
    host: url.hostname.replaceAll(/^\[|\]$/g, ''),
    port: url.port === '' ? PORT_DEFAULT : Number(url.port),
    isTls,
    user: decode(url.username),
    password: url.password === '' ? query.get('password') : decode(url.password),
    hasLoneName: LONE_NAME.test(text),
    database: database === '' ? null : Number(database),
    verifiesServer: !/none$/i.test(query.get('ssl_cert_reqs') ?? ''),
    tlsFiles: {
      ca: query.get('ssl_ca_certs'),
      cert: query.get('ssl_certfile'),
      key: query.get('ssl_keyfile'),
    },
  }
}

/** An unknown parameter is refused, because ignoring one such as `ssl=true` would send the password in the clear. */
function checkParameters(query: URLSearchParams, end: End, isTls: boolean): void {
  const names = [...query.keys()]
  if (names.some((name) => !PARAMETERS.includes(name)))
    throw new UsageError(
      `${end.toUpperCase()} has an unknown parameter after its "?"`,
      `remove all but ${PARAMETERS.join(', ')}`,
    )
  const tlsName = names.find((name) => name.startsWith('ssl_'))
  if (tlsName !== undefined && !isTls)
    throw new UsageError(`${tlsName} needs a rediss:// URL as ${end.toUpperCase()}`)
  if (!/^(?:cert_)?(?:none|optional|required)$/i.test(query.get('ssl_cert_reqs') ?? 'required'))
    throw new UsageError(`ssl_cert_reqs in ${end.toUpperCase()} must be none, optional or required`)
}

export const formatAddress = ({ host, port }: Address): string =>
  `${host.includes(':') ? `[${host}]` : host}:${port}`
