// Connects a command that runs in a node's container, as under `docker exec`, where the addresses for clients may lead nowhere. The
// command inherits the node's variables, and reaches the cluster as that node does.
import { accessSync, constants } from 'node:fs'
import { type Cache, connect, type ConnectOptions } from '@quorate/client'
import { createRealRuntime } from '@quorate/runtime'
import { createInternalNetwork, type NetworkFlags } from '@quorate/server'
import { canBeBearer, isLoopback, localAddressOf, normalizeAddress } from '@quorate/transport'
import { requiresTls } from './access.ts'
import type { KnownMembers } from '../context.ts'

type Environment = Readonly<Record<string, string | undefined>>
type OwnNode = NetworkFlags & { readonly advertise: string; readonly listen: string }

const TLS_VARIABLES = {
  tlsCert: 'QUORATE_TLS_CERT',
  tlsKey: 'QUORATE_TLS_KEY',
  tlsCa: 'QUORATE_TLS_CA',
  tlsPeerCert: 'QUORATE_TLS_PEER_CERT',
  tlsPeerKey: 'QUORATE_TLS_PEER_KEY',
  tlsPeerCa: 'QUORATE_TLS_PEER_CA',
} as const

/**
 * Connects as usual, unless the environment is that of a node with an advertised address, and the endpoints lead only to that node or are
 * those of `members`. A command never falls back from TLS, whatever the node's `tlsOptional` says.
 */
export async function connectFromHere(
  environment: Environment,
  endpoints: readonly string[],
  // Commands pass the options of their calls, but `connect` takes no signal and would refuse it.
  { members = [], signal: _signal, ...given }: ConnectOptions & KnownMembers & { readonly signal?: unknown },
): Promise<Cache> {
  // A command that has reported a failure must not remove anything afterwards.
  const options = { ...given, retryInvalidations: false }
  const { tls, token = null, ...others } = options
  const flags = ownNodeIn(environment)
  if (flags === null || (members.length === 0 && !leadOnlyTo(flags, endpoints)))
    return connect(endpoints, options)
  const wantsTls = typeof tls === 'object' || requiresTls(endpoints)
  const isUsable = wantsTls === (flags.tlsCert !== undefined) && (token === null || canBeBearer(token))
  if (!isUsable || !canRead(flags)) return connect(endpoints, options)
  let cache: Cache | null = null
  const network = createInternalNetwork({
    flags,
    token: (address) => (wantsTls || tls === false || isLoopback(address) ? token : null),
    nodes: () => cache?.shardMap().nodes ?? members,
  })
  const first = members.length === 0 ? [flags.advertise] : endpoints
  cache = await connect(first, { ...others, runtime: createRealRuntime({ network }) })
  return cache
}

function ownNodeIn(environment: Environment): OwnNode | null {
  const advertise = addressIn(environment['QUORATE_ADVERTISE'])
  const listen = addressIn(environment['QUORATE_LISTEN'])
  const peerListen = addressIn(environment['QUORATE_PEER_LISTEN'])
  if (advertise === null || listen === null || peerListen === null) return null
  const files = Object.entries(TLS_VARIABLES).filter(([, variable]) => variable in environment)
  return {
    ...Object.fromEntries(files.map(([flag, variable]) => [flag, environment[variable]])),
    advertise,
    listen,
    peerListen,
  }
}

function leadOnlyTo({ advertise, listen }: OwnNode, endpoints: readonly string[]): boolean {
  const own = [advertise, localAddressOf(listen)].map(withLoopbackIp)
  const given = endpoints.map((one) => withLoopbackIp(one.replace(/^quorates:\/\//, '')))
  // The default endpoints have further loopback addresses, which lead nowhere in a container.
  const others = given.filter((one) => !own.includes(one))
  return others.length < given.length && others.every(isLoopback)
}

/** Another user than the node's may lack the right to read its key. */
function canRead({ tlsKey, tlsPeerKey: key = tlsKey }: NetworkFlags): boolean {
  try {
    if (key !== undefined) accessSync(key, constants.R_OK)
    return true
  } catch {
    return false
  }
}

const withLoopbackIp = (address: string): string => address.replace(/^localhost:/, '127.0.0.1:')

/** An invalid address is for `serve` to report. */
function addressIn(text = ''): string | null {
  try {
    return normalizeAddress(text)
  } catch {
    return null
  }
}
