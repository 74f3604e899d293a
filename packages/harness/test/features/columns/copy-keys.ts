// Redis clients write to the plain port of the last release, whose databases 0 to 15 were spread over all shards. The operator copies
// their keys with today's command, and upgrades the node.
import type { Column } from '../column.ts'
import { startLastRelease, upgradeNodes } from './upgrade.ts'

export const copyKeys: Column = {
  name: 'redis --copy-keys',
  // The command refuses a target that has other keys.
  rows: /^Redis (?!database (?:16|31))/,
  outcome: 'kept',
  run: async (scenario) => {
    const cluster = await startLastRelease(scenario)
    const app = await scenario.connect(cluster)
    app.usesOnlyPlainPort = true
    await scenario.write(() => app)
    await app.quorate('redis', '--standalone', 'on', '--copy-keys', '--yes')
    await upgradeNodes(cluster)
    return () => app
  },
}
