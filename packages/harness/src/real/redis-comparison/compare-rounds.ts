// The rounds of `redis-compare`. Each draws a tenant from its seed, and gives the node that tenant's mode.
import { setTimeout as sleep } from 'node:timers/promises'
import { type Cache, connect } from '@quorate/client'
import { tokenHash } from '@quorate/protocol'
import { SeededRandom } from '../../shared/seeded-random.ts'
import { RespClient } from '../../shared/store/resp-client.ts'
import {
  describeTenant,
  drawTenant,
  PREFIX_TOKEN,
  type Tenant,
  type TenantOverrides,
} from '../../shared/workload/tenant.ts'
import { compareCollections } from './compare-collections.ts'
import { compareHyperLogLogs } from './compare-hyperloglogs.ts'
import { pipeline, TOKEN_PREFIX, withConnections } from './compared-connections.ts'
import { type ComparedPorts, sideBySide } from './side-by-side.ts'

const MODE_ATTEMPTS = 600
const MODE_POLL_MS = 50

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
        await setMode(operator, ports, tenant)
        const difference =
          (await withConnections(ports, tenant, (both) => compareCollections(seed, both))) ??
          (await withConnections(ports, tenant, (both) => compareHyperLogLogs(seed, both)))
        print(`${title}: ${difference === null ? 'equal' : 'DIFFERS'}`)
        if (difference !== null) differences.push(`${title}, ${difference}`)
      }
    } finally {
      await operator.close()
    }
    return differences
  })
}

/** Resolves when the port has the mode, and so closes no further connection for the change. */
async function setMode(operator: Cache, ports: ComparedPorts, { isStandalone }: Tenant): Promise<void> {
  await operator.admin.apply({ redis: { standalone: isStandalone } })
  for (let attempt = 0; attempt < MODE_ATTEMPTS; attempt += 1) {
    const client = await RespClient.open(ports.quorate)
    const [reply = ''] = await pipeline(client, [['CLUSTER', 'KEYSLOT', 'key']]).catch(() => [])
    client.close()
    if (reply.startsWith(isStandalone ? '-ERR' : ':')) return
    await sleep(MODE_POLL_MS)
  }
  throw new Error(`the port did not turn standalone mode ${isStandalone ? 'on' : 'off'}`)
}
