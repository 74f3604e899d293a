// Checks that the settings of `quorate serve` are consistent, before any file or port is opened.
import { listenAddressesOf, type ServeFlags } from '@quorate/server'
import { type EffectiveConfig, checkMutuallyExclusive } from '../config/effective.ts'
import { UsageError } from '../exit-code.ts'
import { checkTlsSettings } from './tls-options.ts'

/** @throws UsageError if settings conflict. */
export function checkServeSettings(effective: EffectiveConfig): void {
  checkMutuallyExclusive(effective, 'bootstrap', 'join')
  checkTlsSettings(effective)
  // The cast is safe because each setting's parser produces the matching type. Some settings may be unset.
  const flags = effective.values as Partial<ServeFlags>
  const { id, bootstrap, peerListen, advertise, peerAdvertise } = flags
  const own = bootstrap?.find(({ address }) => address === (peerAdvertise ?? peerListen))
  if (id !== undefined && own !== undefined && own.name !== id)
    throw new UsageError(
      `--bootstrap lists ${own.address} as ${own.name}, but --id is ${id}`,
      "use the same name in --id and in every node's --bootstrap",
    )
  rejectDuplicateAddresses(listenAddressesOf(flags))
  rejectDuplicateAddresses({ '--advertise': advertise, '--peer-advertise': peerAdvertise })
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
