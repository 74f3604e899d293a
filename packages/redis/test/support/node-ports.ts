// Connections of the port to a cluster of real nodes in virtual time.
import { createSeededRandom } from '@quorate/runtime'
import { onTestFinished } from 'vitest'
import { TestCluster } from '../../../node/test/support/cluster.ts'
import { clientAddress } from '../../../node/test/support/machine.ts'
import { connectFake } from './fake-port.ts'

export async function startNodes(names: readonly string[], shards = 1) {
  const cluster = new TestCluster({ names, shards })
  await cluster.formed({ allowAdmin: true })
  const { time, hub } = cluster
  let ports = 0
  /** Each connection has a client of its own, as if it went to another node's port. */
  const open = async (deps: Parameters<typeof connectFake>[1] = {}) => {
    ports += 1
    const network = hub.networkFor(`client-port${ports}`)
    const runtime = { clock: time.clock, timers: time.timers, random: createSeededRandom(ports), network }
    const port = await connectFake({ time, runtime, addresses: names.map(clientAddress) }, deps)
    onTestFinished(() => void port.socket.destroy())
    const ask = (...commands: string[]): Promise<string[]> => {
      port.send(commands)
      return port.answers()
    }
    return { ...port, ask }
  }
  return { cluster, open }
}
