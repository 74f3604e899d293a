// The settings of `quorate dev`.
//
// `dev` passes no `QUORATE_` variable to its nodes, which get their settings as flags. It ignores, with a notice, the
// `QUORATE_PORT=tcp://...` that Kubernetes sets for a service named `quorate`.
//
// The size limit must be at least 12 MiB per shard. For example, `--max-bytes 64MiB` creates five shards, and is refused with
// `--shards 8`. Above 21 shards, `dev` raises its default to 12 MiB per shard.
import { formatBytes, integerBetween, parseBytes, parseDirectory } from '../usage/arguments.ts'
import type { Setting } from '../config/setting.ts'
import {
  lockPrefixesDescription,
  parseLockPrefixes,
  parsePolicies,
  policyDescription,
} from '../operator/redis-settings.ts'
import { logSettings, shardsMax, webSettings } from '../serve/options.ts'
import { nodesMax } from './plan.ts'
import { devDefaults } from '../connection/dev-addresses.ts'

/** `nodes`, `shards`, `port` and `maxBytes` have no `defaultValue`, because they fall back to the values stored in the data directory. */
export const devSettings: readonly Setting[] = [
  {
    path: 'nodes',
    flags: '--nodes <count>',
    description: `number of nodes; a higher count than at the last start adds nodes (default: ${devDefaults.nodes})`,
    variable: 'QUORATE_NODES',
    parse: integerBetween(1, nodesMax),
    newClusterDefault: String(devDefaults.nodes),
  },
  {
    path: 'shards',
    flags: '--shards <count>',
    description: 'number of shards (default: 8, or fewer if --max-bytes is small)',
    variable: 'QUORATE_SHARDS',
    parse: integerBetween(1, shardsMax),
  },
  {
    path: 'maxBytes',
    flags: '--max-bytes <size>',
    description: `size above which the cluster evicts entries; 0: no limit (default: ${formatBytes(devDefaults.maxBytes)})`,
    variable: 'QUORATE_MAX_BYTES',
    parse: parseBytes,
    newClusterDefault: formatBytes(devDefaults.maxBytes),
  },
  {
    path: 'port',
    flags: '--port <port>',
    description: `client port of the first node; peer ports start 100 higher, operator ports 200 higher (default: ${devDefaults.port})`,
    variable: 'QUORATE_PORT',
    parse: integerBetween(1, 65_535),
    newClusterDefault: String(devDefaults.port),
  },
  {
    path: 'data',
    flags: '--data <dir>',
    description: 'directory for the data of all nodes',
    variable: 'QUORATE_DATA',
    parse: parseDirectory,
    defaultValue: '.quorate',
  },
  {
    path: 'tls',
    flags: '--tls',
    description: 'turn on TLS and tokens, with generated certificates',
    variable: 'QUORATE_TLS',
  },
  {
    path: 'standalone',
    flags: '--standalone',
    description: 'open the Redis port of an older cluster that holds no keys; a new cluster needs no flag',
    variable: 'QUORATE_STANDALONE',
  },
  {
    path: 'holdUpgrade',
    flags: '--hold-upgrade',
    description: 'keep the way back to the previous release, until you run `quorate finalize-upgrade`',
    variable: 'QUORATE_HOLD_UPGRADE',
  },
  {
    path: 'evictionPolicy',
    flags: '--eviction-policy <policy>',
    description: policyDescription,
    variable: 'QUORATE_EVICTION_POLICY',
    parse: parsePolicies,
    inFile: 'list',
  },
  {
    path: 'lockPrefixes',
    flags: '--lock-prefixes <prefixes>',
    description: lockPrefixesDescription,
    variable: 'QUORATE_LOCK_PREFIXES',
    parse: parseLockPrefixes,
    inFile: 'list',
  },
  ...webSettings,
  // The nodes always log JSON to files, so the log format is not configurable.
  ...logSettings.filter(({ path }) => path === 'log.level'),
]
