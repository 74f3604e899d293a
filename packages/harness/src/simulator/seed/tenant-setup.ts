// Gives a simulated cluster the tokens that the tenant of its run needs.
import { type AccessToken, tokenHash } from '@quorate/protocol'
import type { SimulatedCluster } from '../cluster/simulated-cluster.ts'
import { VirtualOperator } from '../cluster/virtual-operator.ts'
import { ALL_KEYS_TOKEN, PREFIX_TOKEN, type Tenant } from '../../shared/workload/tenant.ts'

const POLL_MS = 50

/** Resolves when every node has the tokens, because a node that is cut off earlier would refuse them. Call it before the first fault. */
export async function setUpTenant(
  cluster: SimulatedCluster,
  { hasPrefixToken }: Tenant,
  keyPrefixes: readonly string[],
): Promise<void> {
  if (!hasPrefixToken) return
  const add = [tokenOf('prefixes', PREFIX_TOKEN, keyPrefixes), tokenOf('all-keys', ALL_KEYS_TOKEN, [])]
  const operator = new VirtualOperator(cluster)
  const pause = (): Promise<void> =>
    new Promise((resolve) => void cluster.world.process.schedule(POLL_MS, 'tenant', resolve))
  for (const machine of cluster.machines.filter(({ running }) => running)) {
    while (machine.responsiveNode?.admits(PREFIX_TOKEN) !== true) {
      // The operator cannot insist, because the cluster refuses a token that an attempt without an answer has added.
      await operator.change({ tokens: { add } })
      await pause()
    }
  }
}

const tokenOf = (name: string, secret: string, prefixes: readonly string[]): AccessToken => ({
  name,
  hash: tokenHash(secret),
  rights: ['read', 'write'],
  prefixes,
})
