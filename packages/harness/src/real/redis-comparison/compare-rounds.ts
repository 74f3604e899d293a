// The rounds of `redis-compare`. Each draws a tenant from its seed.
import { connect } from '@quorate/client'
import { tokenHash } from '@quorate/protocol'
import { SeededRandom } from '../../shared/seeded-random.ts'
import {
  describeTenant,
  drawTenant,
  PREFIX_TOKEN,
  type TenantOverrides,
} from '../../shared/workload/tenant.ts'
import { compareCollections } from './compare-collections.ts'
import { compareEvents } from './compare-events.ts'
import { compareHyperLogLogs } from './compare-hyperloglogs.ts'
import { TOKEN_PREFIX, withConnections } from './compared-connections.ts'
import { sideBySide } from './side-by-side.ts'

export interface Round extends TenantOverrides {
  readonly seed: number
}

/** Resolves with the first difference of each round that has one. `print` gets a line for each round. */
export function compareRounds(
  directory: string,
  rounds: readonly Round[],
  print: (line: string) => void,
): Promise<string[]> {
  return sideBySide(directory, async (ports) => {
    const operator = await connect(ports.clientAddress)
    const differences: string[] = []
    try {
      const hash = tokenHash(PREFIX_TOKEN)
      await operator.admin.apply({
        tokens: { add: [{ name: 'prefix', hash, rights: ['read', 'write'], prefixes: [TOKEN_PREFIX] }] },
      })
      for (const { seed, ...overrides } of rounds) {
        const tenant = drawTenant(new SeededRandom(seed, 'tenant'), overrides)
        const title = `seed ${seed}, ${describeTenant(tenant)}`
        const difference =
          (await withConnections(ports, tenant, (both) => compareCollections(seed, both))) ??
          (await withConnections(ports, tenant, (both) => compareCollections(seed, both, 'field expiry'))) ??
          (await withConnections(ports, tenant, (both) => compareHyperLogLogs(seed, both))) ??
          (await withConnections(ports, tenant, (both) => compareEvents(seed, both)))
        print(`${title}: ${difference === null ? 'equal' : 'DIFFERS'}`)
        if (difference !== null) differences.push(`${title}, ${difference}`)
      }
    } finally {
      await operator.close()
    }
    return differences
  })
}
