// The settings of a server, as the command line has parsed them.
import type { ExposureOptions, NodeTls, NodeSettings } from '@quorate/node'
import type { logFormats, logLevels } from './log/log-options.ts'

export interface TlsFlags {
  readonly tlsCert?: string
  readonly tlsKey?: string
  readonly tlsCa?: string
  readonly tlsPeerCert?: string
  readonly tlsPeerKey?: string
  readonly tlsPeerCa?: string
  readonly tlsOptional?: boolean
  readonly tokens?: boolean
}

/** Returns null for a node without TLS. */
export function tlsOf(flags: TlsFlags): NodeTls | null {
  const { tlsCert: cert, tlsKey: key, tlsCa: ca, tlsOptional: optional = false } = flags
  const { tlsPeerCert, tlsPeerKey, tlsPeerCa } = flags
  if (cert === undefined || key === undefined) return null
  const isOther = tlsPeerCert !== undefined && tlsPeerKey !== undefined && tlsPeerCa !== undefined
  const peers = isOther ? { peers: { cert: tlsPeerCert, key: tlsPeerKey, ca: tlsPeerCa } } : {}
  return { cert, key, ...(ca === undefined ? {} : { ca }), ...peers, optional }
}

/** Returns the addresses on which the server listens, by their flags. */
export const listenAddressesOf = (flags: Partial<ServeFlags>): Record<string, string | undefined> => ({
  '--listen': flags.listen,
  '--peer-listen': flags.peerListen,
  '--http': flags.http,
  '--redis': flags.redis,
  '--redis-cluster': flags.redisCluster,
})

/** Returns the options by which the node judges who can reach the server. */
export function exposureOf(flags: Partial<ServeFlags>): ExposureOptions {
  const tls = tlsOf(flags)
  return {
    processAddresses: listenAddressesOf(flags),
    insecureNetwork: flags.insecureNetwork === true,
    ...(tls === null ? {} : { tls }),
    ...(flags.tokens === true ? { tokens: {} } : {}),
  }
}

export interface ServeFlags extends TlsFlags, TuningFlags {
  readonly id: string
  readonly data: string
  readonly listen: string
  readonly peerListen: string
  readonly advertise?: string
  readonly peerAdvertise?: string
  readonly http?: string
  readonly redis?: string
  readonly redisCluster?: string
  readonly redisAdvertise?: readonly { name: string; address: string }[]
  readonly redisSentinel?: readonly string[]
  readonly redisNotify?: string
  readonly insecureNetwork?: boolean
  readonly allowAdmin?: boolean
  readonly allowOrigin?: readonly string[]
  readonly allowHost?: readonly string[]
  readonly bootstrap?: readonly { name: string; address: string }[]
  readonly join?: readonly string[]
  readonly labels?: Readonly<Record<string, string>>
  readonly shards?: number
  readonly maxBytes?: number
  readonly memory?: number
  readonly replaceAfter?: number
  readonly stopTimeout: number
  readonly logFormat: (typeof logFormats)[number]
  readonly logLevel: (typeof logLevels)[number]
  readonly stopOnStdinEnd?: true
  readonly allowTestAdmin?: true
}

/** Tuning settings that tests set to small values. Each has a flag of the same name that is hidden from `--help`. */
export const settingNames = [
  'segmentBytes',
  'retainBytes',
  'checkpointLogBytes',
  'checkpointMsMin',
  'checkpointMsMax',
  'snapshotChunkBytes',
  'stateHashEvery',
  'balanceLeadersMs',
  'scrubMs',
  'pageBytes',
  'finalizeAfterMs',
] as const

type TuningFlags = Partial<Pick<NodeSettings, (typeof settingNames)[number]>>
