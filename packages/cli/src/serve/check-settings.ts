// Checks that the settings of `quorate serve` are consistent, before any file or port is opened.
import type { ServeFlags } from '@quorate/server'
import { isLoopback } from '@quorate/transport'
import { type EffectiveConfig, checkMutuallyExclusive } from '../config/effective.ts'
import { UsageError } from '../exit-code.ts'
import { checkTlsSettings } from './tls-options.ts'

/** @throws UsageError if settings conflict, or if an unprotected address is exposed to the network without the user's consent. */
export function checkServeSettings(effective: EffectiveConfig): void {
  checkMutuallyExclusive(effective, 'bootstrap', 'join')
  checkTlsSettings(effective)
  // The cast is safe because each setting's parser produces the matching type. Some settings may be unset.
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
 * Rejects non-loopback addresses unless `isAllowed`, which means that the node requires both TLS and tokens, or that the user has opted in.
 * `addresses` is keyed by flag, such as `--listen`.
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

/** @throws UsageError if two addresses are the same. Port 0 is exempt, because the OS assigns a different port each time. */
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
