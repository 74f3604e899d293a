// Fills in the defaults of an embedded node's options: the real disk, clock and network, and a single-node cluster.
import process from 'node:process'
import { parseKeyspaceEvents } from '@quorate/protocol'
import { createRealRuntime, redactAddress, runtimeRefusal } from '@quorate/runtime'
import { openLevelStateStore } from '@quorate/storage'
import { normalizeAddress } from '@quorate/transport'
import type { NodeCertificate } from './certificate-monitor.ts'
import { rejectExposedAddresses } from './exposed-addresses.ts'
import { realNetworks } from './real-networks.ts'
import type { NodeOptions, QuorateNode } from '../node.ts'

const ANY_LOOPBACK_PORT = '127.0.0.1:0'
/** The `statfs` of Node 26.0 lacks `frsize`, without which a node cannot know its free space. */
const NODE_MIN = '26.1'

type Defaulted = 'listen' | 'peerListen' | 'bootstrap' | 'join' | 'runtime' | 'openStateStore'

export type ResolvedNodeOptions = NodeOptions &
  Required<Pick<NodeOptions, Defaulted>> & {
    /** Whether the node is a single-node cluster, because neither `bootstrap` nor `join` was given. */
    readonly isStandalone: boolean
    /** `redisNotify`, parsed into a bit mask. */
    readonly events: number
    readonly certificates: readonly NodeCertificate[]
    readonly credentials: QuorateNode['credentials']
  }

export function resolveNodeOptions(options: NodeOptions): ResolvedNodeOptions {
  const refusal = runtimeRefusal(process.versions, NODE_MIN)
  if (refusal !== null) throw new Error(refusal)
  const { name, advertise, peerAdvertise, bootstrap, join } = options
  const listen = written(options.listen ?? ANY_LOOPBACK_PORT)
  const peerListen = written(options.peerListen ?? ANY_LOOPBACK_PORT)
  for (const one of ['allowOrigins', 'tls'] as const)
    if (options.runtime !== undefined && options[one] !== undefined)
      throw new RangeError(
        `${one} cannot be combined with a custom runtime: it only applies to the default network`,
      )
  // The network of a custom runtime is simulated, or lies within the process.
  if (options.runtime === undefined) rejectExposedAddresses({ ...options, listen, peerListen })
  const events = parseKeyspaceEvents(options.redisNotify ?? '')
  if (events === null)
    throw new RangeError(
      "invalid keyspace notification flags: use those of Redis's notify-keyspace-events, for example KEA or Ex",
    )
  const isStandalone = bootstrap === undefined && join === undefined
  const first = isStandalone ? [{ name, address: peerListen }] : (bootstrap ?? [])
  return {
    ...options,
    isStandalone,
    events,
    listen,
    peerListen,
    ...(advertise === undefined ? {} : { advertise: written(advertise) }),
    ...(peerAdvertise === undefined ? {} : { peerAdvertise: written(peerAdvertise) }),
    bootstrap: first.map((one) => ({ ...one, address: written(one.address) })),
    join: (join ?? []).map(written),
    ...(options.runtime === undefined
      ? realDeps(options)
      : { runtime: options.runtime, certificates: [], credentials: null }),
    openStateStore: options.openStateStore ?? openLevelStateStore,
  }
}

function realDeps(
  options: NodeOptions,
): Pick<ResolvedNodeOptions, 'runtime' | 'peerNetwork' | 'certificates' | 'credentials'> {
  const { clients, peers, certificates, credentials } = realNetworks(options)
  return {
    certificates,
    credentials,
    runtime: createRealRuntime({ network: clients }),
    peerNetwork: options.peerNetwork ?? peers,
  }
}

/**
 * Normalizes an address so that addresses can be compared. An invalid address is rejected later when it is used. Events
 * repeat it, so its secrets are removed here.
 */
function written(address: string): string {
  try {
    return normalizeAddress(address)
  } catch {
    return redactAddress(address)
  }
}
