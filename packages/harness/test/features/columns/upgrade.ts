// A node of the last release restarts as today's, while the app stays connected. `upgrade.system.test.ts` mixes both in one cluster.
import { unpackLastRelease } from '../../../src/real/releases/released-build.ts'
import { launcher } from '../../../src/real/store/quorate-serve.ts'
import { TIMEOUT_MS } from '../app.ts'
import type { Column } from '../column.ts'

export const upgrade: Column = {
  name: 'upgrade',
  outcome: 'kept',
  run: async (scenario) => {
    const released = unpackLastRelease(scenario.file('release'))
    const cluster = await scenario.install({ launcher: released.launcher })
    await cluster.start(TIMEOUT_MS)
    const app = await scenario.connect(cluster)
    await scenario.write(() => app)
    for (const node of cluster.machines) {
      await node.stop()
      cluster.install(node, { launcher })
      await cluster.start(TIMEOUT_MS)
    }
    return () => app
  },
}
