// The settings of `quorate serve`.
import type { NodeSettings } from '@quorate/node'
import { type Command, Option } from 'commander'
import {
  integerBetween,
  parseAge,
  parsePatience,
  parseAddress,
  parseAddresses,
  parseBootstrap,
  parseBytes,
  parseDirectory,
  parseMemory,
  parseNodeName,
  parseOrigins,
  parseOwnLabels,
  parsePlace,
} from '../arguments.ts'
import { addSettings, type Setting } from '../config/setting.ts'
import { parseHostNames } from './host-guard.ts'
import { logFormats, logLevels } from './log-options.ts'
import { type TlsFlags, tlsSettings } from './tls-options.ts'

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

export const shardsMax = 1024

/** Settings of a node that tests make small. They have flags of the same name, which `--help` does not show. */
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
] as const

type TuningFlags = Partial<Pick<NodeSettings, (typeof settingNames)[number]>>

export const logSettings: readonly Setting[] = [
  {
    path: 'log.format',
    flags: '--log-format <format>',
    description: 'auto is pretty on a terminal, else JSON',
    variable: 'QUORATE_LOG_FORMAT',
    choices: logFormats,
    standard: 'auto',
  },
  {
    path: 'log.level',
    flags: '--log-level <level>',
    description: 'the least that is logged',
    variable: 'QUORATE_LOG_LEVEL',
    choices: logLevels,
    standard: 'info',
  },
]

const parseNames = (text: string): string[] => text.split(',').map((name) => parseNodeName(name.trim()))

const placeSettings: readonly Setting[] = [
  {
    path: 'id',
    flags: '--id <name>',
    description: 'name of this node, unique in the cluster',
    variable: 'QUORATE_ID',
    parse: parseNodeName,
    required: true,
  },
  {
    path: 'data',
    flags: '--data <dir>',
    description: 'its data directory',
    variable: 'QUORATE_DATA',
    parse: parseDirectory,
    required: true,
  },
  {
    path: 'listen',
    flags: '--listen <host:port>',
    description: 'where it listens for clients',
    variable: 'QUORATE_LISTEN',
    parse: parseAddress,
    required: true,
  },
  {
    path: 'peerListen',
    flags: '--peer-listen <host:port>',
    description: 'where it listens for other nodes',
    variable: 'QUORATE_PEER_LISTEN',
    parse: parseAddress,
    required: true,
  },
  {
    path: 'advertise',
    flags: '--advertise <host:port>',
    description:
      'what clients are told, where they reach it otherwise than it listens (0.0.0.0, a mapped port)',
    variable: 'QUORATE_ADVERTISE',
    parse: parsePlace,
  },
  {
    path: 'peerAdvertise',
    flags: '--peer-advertise <host:port>',
    description: 'the same for other nodes',
    variable: 'QUORATE_PEER_ADVERTISE',
    parse: parsePlace,
  },
  {
    path: 'http',
    flags: '--http <host:port>',
    description: 'where operators reach /healthz, /readyz and /metrics; off unless given',
    variable: 'QUORATE_HTTP',
    parse: parseAddress,
  },
  {
    path: 'redis',
    flags: '--redis <host:port>',
    description: 'where it listens for Redis clients; off unless given',
    variable: 'QUORATE_REDIS',
    parse: parseAddress,
  },
  {
    path: 'redisCluster',
    flags: '--redis-cluster <host:port>',
    description: 'the same for Redis clients in cluster mode, who ask each node for its own slots',
    variable: 'QUORATE_REDIS_CLUSTER',
    parse: parseAddress,
  },
  {
    path: 'redisAdvertise',
    flags: '--redis-advertise <nodes>',
    description: 'n1=host:port,...: what Redis clients in cluster mode are told, where ports are mapped',
    variable: 'QUORATE_REDIS_ADVERTISE',
    parse: parseBootstrap,
    inFile: 'mapping',
  },
  {
    path: 'redisSentinel',
    flags: '--redis-sentinel <names>',
    description: 'name,...: names of a server for which clients may ask as they ask Redis Sentinel',
    variable: 'QUORATE_REDIS_SENTINEL',
    parse: parseNames,
    inFile: 'list',
  },
  {
    path: 'insecureNetwork',
    flags: '--insecure-network',
    description:
      'listen on other than loopback addresses, though nothing is encrypted and nobody is asked who he is',
    variable: 'QUORATE_INSECURE_NETWORK',
  },
  {
    path: 'allowAdmin',
    flags: '--allow-admin',
    description: 'clients on other machines may change the cluster, too, though nobody is asked who he is',
    variable: 'QUORATE_ALLOW_ADMIN',
  },
]

/** The settings for web pages that may connect, and for names by which browsers may ask. */
export const webSettings: readonly Setting[] = [
  {
    path: 'allowOrigin',
    flags: '--allow-origin <origins>',
    description: 'https://host:port,...: web pages that may connect; no others may',
    variable: 'QUORATE_ALLOW_ORIGIN',
    parse: parseOrigins,
    inFile: 'list',
  },
  {
    path: 'allowHost',
    flags: '--allow-host <names>',
    description: 'name,.domain,...: further names for the port of --http; * is any',
    variable: 'QUORATE_ALLOW_HOST',
    parse: parseHostNames,
    inFile: 'list',
  },
]

const clusterSettings: readonly Setting[] = [
  {
    path: 'bootstrap',
    flags: '--bootstrap <nodes>',
    description:
      'n1=host:port,...: the first nodes, which form the cluster; later where members are looked for that have moved',
    variable: 'QUORATE_BOOTSTRAP',
    parse: parseBootstrap,
    inFile: 'mapping',
  },
  {
    path: 'join',
    flags: '--join <addresses>',
    description:
      'host:port,...: peers of a cluster to join; later where members are looked for that have moved',
    variable: 'QUORATE_JOIN',
    parse: parseAddresses,
    inFile: 'list',
  },
  {
    path: 'labels',
    flags: '--labels <labels>',
    description:
      'zone=a,host=h7: where this node stands, as copies are spread over zones and hosts; said at each start',
    variable: 'QUORATE_LABELS',
    parse: parseOwnLabels,
    inFile: 'mapping',
  },
  {
    path: 'shards',
    flags: '--shards <count>',
    description: 'how many shards a new cluster gets (default: 8, or as many as --max-bytes has room for)',
    variable: 'QUORATE_SHARDS',
    parse: integerBetween(1, shardsMax),
  },
  {
    path: 'maxBytes',
    flags: '--max-bytes <size>',
    description:
      'what a new cluster keeps, then it evicts: 4GiB (default: no limit); later: quorate rebalance set --max-bytes',
    variable: 'QUORATE_MAX_BYTES',
    parse: parseBytes,
  },
  {
    path: 'memory',
    flags: '--memory <size>',
    description:
      'memory for entries, which the shards of this node share; the rest stays on disk: 2GiB (default: 64MiB for each shard, less in a small container)',
    variable: 'QUORATE_MEMORY',
    parse: parseMemory,
  },
  {
    path: 'replaceAfter',
    flags: '--replace-after <duration>',
    description:
      'how long a node may be silent before others take its place; new nodes get their share, too; 0: replicas move only when ordered',
    variable: 'QUORATE_REPLACE_AFTER',
    parse: parsePatience,
    standard: 300_000,
    standardText: '5m',
  },
  {
    path: 'stopTimeout',
    flags: '--stop-timeout <duration>',
    description:
      'how long a node that is stopped may wait for copies that take the place of its own; 0: not at all',
    variable: 'QUORATE_STOP_TIMEOUT',
    parse: parseAge,
    standard: 120_000,
    standardText: '2m',
  },
]

const tuningSettings: readonly Setting[] = settingNames.map((name) => ({
  path: `tuning.${name}`,
  flags: `--${name.replaceAll(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)} <number>`,
  description: '',
  variable: null,
  parse: integerBetween(0, Number.MAX_SAFE_INTEGER),
  hidden: true,
}))

export const serveSettings: readonly Setting[] = [
  ...placeSettings,
  ...tlsSettings,
  ...webSettings,
  ...clusterSettings,
  ...logSettings,
  ...tuningSettings,
]

export function addServeOptions(command: Command): Command {
  return addSettings(command, serveSettings)
    .addOption(new Option('--stop-on-stdin-end').hideHelp())
    .addOption(
      new Option('--allow-test-admin', 'clients may change members: for fault tests only').hideHelp(),
    )
}
