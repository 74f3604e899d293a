// The settings of `quorate serve`.
import { parseKeyspaceEvents } from '@quorate/protocol'
import { type Command, InvalidArgumentError, Option } from 'commander'
import { logFormats, logLevels, settingNames } from '@quorate/server'
import {
  integerBetween,
  parseDurationOrZero,
  parseReplaceAfter,
  parseAddressArgument,
  parseAddresses,
  parseBootstrap,
  parseBytes,
  parseDirectory,
  parseMemory,
  parseNodeName,
  parseOrigins,
  parseNodeLabels,
  parseAdvertiseAddress,
} from '../usage/arguments.ts'
import { addSettings, type Setting } from '../config/setting.ts'
import { parseHostNames } from './host-names.ts'
import { tlsSettings } from './tls-options.ts'

export const shardsMax = 1024

export const logSettings: readonly Setting[] = [
  {
    path: 'log.format',
    flags: '--log-format <format>',
    description: 'log format; auto: pretty on a terminal, otherwise JSON',
    variable: 'QUORATE_LOG_FORMAT',
    choices: logFormats,
    defaultValue: 'auto',
  },
  {
    path: 'log.level',
    flags: '--log-level <level>',
    description: 'lowest level to log',
    variable: 'QUORATE_LOG_LEVEL',
    choices: logLevels,
    defaultValue: 'info',
  },
]

function parseEvents(text: string): string {
  if (parseKeyspaceEvents(text) === null)
    throw new InvalidArgumentError('Expected Redis notify-keyspace-events flags, for example KEA or Ex.')
  return text
}

const parseNames = (text: string): string[] => text.split(',').map((name) => parseNodeName(name.trim()))

const nodeSettings: readonly Setting[] = [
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
    description: 'data directory',
    variable: 'QUORATE_DATA',
    parse: parseDirectory,
    required: true,
  },
  {
    path: 'listen',
    flags: '--listen <host:port>',
    description: 'client port',
    variable: 'QUORATE_LISTEN',
    parse: parseAddressArgument,
    required: true,
  },
  {
    path: 'peerListen',
    flags: '--peer-listen <host:port>',
    description: 'peer port, for other nodes',
    variable: 'QUORATE_PEER_LISTEN',
    parse: parseAddressArgument,
    required: true,
  },
  {
    path: 'advertise',
    flags: '--advertise <host:port>',
    description: 'address that clients dial, if it differs from --listen',
    variable: 'QUORATE_ADVERTISE',
    parse: parseAdvertiseAddress,
  },
  {
    path: 'peerAdvertise',
    flags: '--peer-advertise <host:port>',
    description: 'address that other nodes dial, if it differs from --peer-listen',
    variable: 'QUORATE_PEER_ADVERTISE',
    parse: parseAdvertiseAddress,
  },
  {
    path: 'http',
    flags: '--http <host:port>',
    description: 'operator port, for health checks, metrics, reports and the dashboard (default: off)',
    variable: 'QUORATE_HTTP',
    parse: parseAddressArgument,
  },
  {
    path: 'redis',
    flags: '--redis <host:port>',
    description: 'port for Redis clients (default: off)',
    variable: 'QUORATE_REDIS',
    parse: parseAddressArgument,
  },
  {
    path: 'redisCluster',
    flags: '--redis-cluster <host:port>',
    description:
      'port for Redis clients in cluster mode, where each node counts and scans only its own slots',
    variable: 'QUORATE_REDIS_CLUSTER',
    parse: parseAddressArgument,
  },
  {
    path: 'redisAdvertise',
    flags: '--redis-advertise <nodes>',
    description: 'addresses that Redis clients in cluster mode dial if ports are mapped, as n1=host:port,...',
    variable: 'QUORATE_REDIS_ADVERTISE',
    parse: parseBootstrap,
    inFile: 'mapping',
  },
  {
    path: 'redisSentinel',
    flags: '--redis-sentinel <names>',
    description: 'master names for clients that use Redis Sentinel, as name,...',
    variable: 'QUORATE_REDIS_SENTINEL',
    parse: parseNames,
    inFile: 'list',
  },
  {
    path: 'redisNotify',
    flags: '--redis-notify <events>',
    description: 'keyspace notifications for Redis clients, such as KEA or Ex (default: off)',
    variable: 'QUORATE_REDIS_NOTIFY',
    parse: parseEvents,
  },
  {
    path: 'insecureNetwork',
    flags: '--insecure-network',
    description: 'allow addresses other than loopback without TLS and tokens',
    variable: 'QUORATE_INSECURE_NETWORK',
  },
  {
    path: 'allowAdmin',
    flags: '--allow-admin',
    description: 'without --tokens, let clients on other machines change the cluster too',
    variable: 'QUORATE_ALLOW_ADMIN',
  },
]

/** The settings for the allowed web origins and `Host` names. */
export const webSettings: readonly Setting[] = [
  {
    path: 'allowOrigin',
    flags: '--allow-origin <origins>',
    description: 'origins of the web pages that may connect, as https://host:port,...',
    variable: 'QUORATE_ALLOW_ORIGIN',
    parse: parseOrigins,
    inFile: 'list',
  },
  {
    path: 'allowHost',
    flags: '--allow-host <names>',
    description: 'additional host names accepted on the operator port, as name,.domain,...; * allows any',
    variable: 'QUORATE_ALLOW_HOST',
    parse: parseHostNames,
    inFile: 'list',
  },
]

const clusterSettings: readonly Setting[] = [
  {
    path: 'bootstrap',
    flags: '--bootstrap <nodes>',
    description: 'all initial nodes of the cluster with their peer addresses, as n1=host:port,...',
    variable: 'QUORATE_BOOTSTRAP',
    parse: parseBootstrap,
    inFile: 'mapping',
  },
  {
    path: 'join',
    flags: '--join <addresses>',
    description: 'peer addresses of the cluster to join, as host:port,...',
    variable: 'QUORATE_JOIN',
    parse: parseAddresses,
    inFile: 'list',
  },
  {
    path: 'labels',
    flags: '--labels <labels>',
    description: 'location of this node, for example zone=a,host=h7',
    variable: 'QUORATE_LABELS',
    parse: parseNodeLabels,
    inFile: 'mapping',
  },
  {
    path: 'shards',
    flags: '--shards <count>',
    description: 'number of shards in a new cluster (default: 8, or fewer if --max-bytes is small)',
    variable: 'QUORATE_SHARDS',
    parse: integerBetween(1, shardsMax),
  },
  {
    path: 'maxBytes',
    flags: '--max-bytes <size>',
    description:
      'size above which a new cluster evicts entries, for example 4GiB; "quorate rebalance set" changes it later (default: no limit)',
    variable: 'QUORATE_MAX_BYTES',
    parse: parseBytes,
  },
  {
    path: 'memory',
    flags: '--memory <size>',
    description:
      'memory for entries on this node, for example 2GiB (default: as much as the machine or container can spare)',
    variable: 'QUORATE_MEMORY',
    parse: parseMemory,
  },
  {
    path: 'replaceAfter',
    flags: '--replace-after <duration>',
    description:
      'how long a node may be unreachable before its replicas are replaced; at least 10s, the same on all nodes; 0: no automatic moves at all',
    variable: 'QUORATE_REPLACE_AFTER',
    parse: parseReplaceAfter,
    defaultValue: 300_000,
    defaultText: '5m',
  },
  {
    path: 'stopTimeout',
    flags: '--stop-timeout <duration>',
    description:
      "how long a stopping node may wait until other nodes have replaced its copies; set the service manager's timeout 10s higher; 0: do not wait",
    variable: 'QUORATE_STOP_TIMEOUT',
    parse: parseDurationOrZero,
    defaultValue: 120_000,
    defaultText: '2m',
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
  ...nodeSettings,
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
      new Option('--allow-test-admin', 'let clients change Raft membership; for fault tests only').hideHelp(),
    )
}
