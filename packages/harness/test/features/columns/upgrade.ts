// A node of the last release restarts as today's, while the app stays connected. `upgrade.system.test.ts` mixes both in one cluster.
import { unpackLastRelease } from '../../../src/real/releases/released-build.ts'
import type { QuorateCluster } from '../../../src/real/store/quorate-cluster.ts'
import { launcher } from '../../../src/real/store/quorate-serve.ts'
import { TIMEOUT_MS } from '../app.ts'
import type { Column } from '../column.ts'
import type { Scenario } from '../scenario.ts'

export const upgrade: Column = {
  name: 'upgrade',
  // The last release cannot store these.
  rows: /^(?!.*expiring fields)/,
  outcome: 'kept',
  run: async (scenario) => {
    const cluster = await startLastRelease(scenario)
    const app = await scenario.connect(cluster)
    await scenario.write(() => app)
    await upgradeNodes(cluster)
    return () => app
  },
}

async function startLastRelease(scenario: Scenario): Promise<QuorateCluster> {
  const released = unpackLastRelease(scenario.file('release'))
  const cluster = await scenario.install({ launcher: released.launcher })
  await cluster.start(TIMEOUT_MS)
  return cluster
}

async function upgradeNodes(cluster: QuorateCluster): Promise<void> {
  for (const node of cluster.machines) {
    await node.stop()
    cluster.install(node, { launcher })
    await cluster.start(TIMEOUT_MS)
  }
}
