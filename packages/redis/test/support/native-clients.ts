// Native clients beside a plain Redis port, on real nodes in virtual time.
import { connect, type ConnectOptions } from '@quorate/client'
import { decodeServerFrame, encodeServerFrame } from '@quorate/protocol'
import { defaultCommandSettings } from '@quorate/redis-commands'
import { createSeededRandom, type Network } from '@quorate/runtime'
import type { NodeOptions } from '../../../node/src/index.ts'
import { clientAddress } from '../../../node/test/support/machine.ts'
import { startNodes } from './node-ports.ts'

export const ADMIN = 'first-admin-token'

export interface NativeOptions extends ConnectOptions {
  /** Sees the status document of each node before the client does, and may change it. */
  readonly onStatus?: (status: Record<string, unknown>) => void
}

function tapStatus(network: Network, onStatus: NonNullable<NativeOptions['onStatus']>): Network {
  return {
    listen: (address, accept) => network.listen(address, accept),
    dial: (address, handlers) => {
      const frame = (bytes: Uint8Array): void => {
        const decoded = decodeServerFrame(bytes)
        if (decoded.type !== 'status') return handlers.frame(bytes)
        const status = JSON.parse(decoded.json) as Record<string, unknown>
        onStatus(status)
        return handlers.frame(encodeServerFrame({ ...decoded, json: JSON.stringify(status) }))
      }
      return network.dial(address, { ...handlers, frame })
    },
  }
}

export async function startDatabases(options: Partial<NodeOptions> = {}, names = ['n1']) {
  const { cluster, open } = await startNodes(names, 1, { tokens: { admin: ADMIN }, ...options })
  const wait = cluster.wait.bind(cluster)
  const settings = () => ({ ...defaultCommandSettings, isStandalone: true })
  const { admin } = (await open({ token: ADMIN })).cache
  await wait(admin.apply({ redis: { standalone: true } }))
  let tokens = 0
  /** Connects to the port and to the cluster with one new token, which is no admin. */
  const connectBoth = async (
    { onStatus, ...given }: NativeOptions = {},
    prefixes: string[] = [],
    rights: ('read' | 'write')[] = ['read', 'write'],
  ) => {
    const token = await wait(admin.createToken(`t${(tokens += 1)}`, { rights, prefixes }))
    const { ask, host } = await open({ token, settings })
    const { clock, timers } = cluster.time
    const plain = cluster.hub.networkFor(host)
    const network = onStatus === undefined ? plain : tapStatus(plain, onStatus)
    const runtime = { clock, timers, random: createSeededRandom(tokens), network }
    return { ask, cache: await wait(connect(names.map(clientAddress), { ...given, runtime })) }
  }
  return { cluster, wait, admin, connectBoth }
}
