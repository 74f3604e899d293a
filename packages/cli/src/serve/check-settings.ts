// Checks the settings of `quorate serve` against each other, before anything is opened.
import { isLoopback } from '@quorate/transport'
import { type EffectiveConfig, checkMutuallyExclusive } from '../config/effective.ts'
import { UsageError } from '../exit-code.ts'
import type { ServeFlags } from './options.ts'
import { checkTlsSettings } from './tls-options.ts'

/** @throws UsageError for settings that contradict each other, and for addresses that others may reach without consent. */
export function checkServeSettings(effective: EffectiveConfig): void {
  checkMutuallyExclusive(effective, 'bootstrap', 'join')
  checkTlsSettings(effective)
  // The parser of each setting has made its value of this type; some settings are missing.
  const { id, bootstrap, listen, peerListen, advertise, peerAdvertise, http, redis, ...access } =
    effective.values as Partial<ServeFlags>
  const { redisCluster, insecureNetwork, tlsCert, tlsOptional, tokens } = access
  const own = bootstrap?.find(({ address }) => address === (peerAdvertise ?? peerListen))
  if (id !== undefined && own !== undefined && own.name !== id)
    throw new UsageError(
      `--bootstrap lists ${own.address} as ${own.name}, but --id is ${id}`,
      "use the same name in --id and in every node's --bootstrap",
    )
  const addresses = {
    '--listen': listen,
    '--peer-listen': peerListen,
    '--http': http,
    '--redis': redis,
    '--redis-cluster': redisCluster,
  }
  rejectDuplicateAddresses(addresses)
  rejectDuplicateAddresses({ '--advertise': advertise, '--peer-advertise': peerAdvertise })
  const isProtected = tlsCert !== undefined && tlsOptional !== true && tokens === true
  rejectExposedAddresses(addresses, insecureNetwork === true || isProtected)
}

/**
 * Refuses addresses that other machines may reach, unless `isAllowed`: the node asks everybody for a token over TLS, or the user consents.
 * Addresses are keyed by flag: `--listen`.
 * @throws UsageError
 */
function rejectExposedAddresses(
  addresses: Readonly<Record<string, string | undefined>>,
  isAllowed: boolean,
): void {
  if (isAllowed) return
  for (const [flag, address] of Object.entries(addresses))
    if (address !== undefined && !isLoopback(address))
      throw new UsageError(
        `${flag} ${address} is not a loopback address, so anyone who can reach it could read and write all data`,
        'secure the node with TLS and tokens (docs/operations/security.md), or on a network that you trust add --insecure-network (QUORATE_INSECURE_NETWORK=true, or insecureNetwork: true in the file); otherwise listen on 127.0.0.1',
      )
}

/** @throws UsageError if two addresses are the same; port 0 is a different port each time. */
function rejectDuplicateAddresses(addresses: Readonly<Record<string, string | undefined>>): void {
  const seen = new Map<string, string>()
  for (const [flag, address] of Object.entries(addresses)) {
    if (address === undefined || address.endsWith(':0')) continue
    const other = seen.get(address)
    if (other !== undefined)
      throw new UsageError(`${other} and ${flag} are both ${address}`, 'use a different port for each')
    seen.set(address, flag)
  }
}
