// Native clients beside a plain Redis port, on real nodes in virtual time.
import { connect, type ConnectOptions } from '@quorate/client'
import { defaultCommandSettings } from '@quorate/protocol'
import { createSeededRandom } from '@quorate/runtime'
import type { NodeOptions } from '../../../node/src/index.ts'
import { clientAddress } from '../../../node/test/support/machine.ts'
import { startNodes } from './node-ports.ts'

export const ADMIN = 'first-admin-token'

export async function startDatabases(options: Partial<NodeOptions> = {}, names = ['n1']) {
  const { cluster, open } = await startNodes(names, 1, { tokens: { admin: ADMIN }, ...options })
  const wait = cluster.wait.bind(cluster)
  const settings = () => ({ ...defaultCommandSettings, isCluster: false })
  const { admin } = (await open({ token: ADMIN })).cache
  await wait(admin.apply({ redis: { standalone: true } }))
  let tokens = 0
  /** Connects to the port and to the cluster with one new token, which is no admin. */
  const connectBoth = async (
    given: ConnectOptions = {},
    prefixes: string[] = [],
    rights: ('read' | 'write')[] = ['read', 'write'],
  ) => {
    const token = await wait(admin.createToken(`t${(tokens += 1)}`, { rights, prefixes }))
    const { ask, host } = await open({ token, settings })
    const { clock, timers } = cluster.time
    const network = cluster.hub.networkFor(host)
    const runtime = { clock, timers, random: createSeededRandom(tokens), network }
    return { ask, cache: await wait(connect(names.map(clientAddress), { ...given, runtime })) }
  }
  return { cluster, wait, admin, connectBoth }
}
