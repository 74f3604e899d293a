// Connections of the port to a cluster of real nodes in virtual time.
import { createSeededRandom, type Network } from '@quorate/runtime'
import { expect, onTestFinished } from 'vitest'
import type { NodeOptions } from '../../../node/src/index.ts'
import { TestCluster } from '../../../node/test/support/cluster.ts'
import { clientAddress } from '../../../node/test/support/machine.ts'
import { connectFake, type FakePortOptions } from './fake-port.ts'

/** The network in memory carries no tokens. The nodes get the token of each host from the returned map instead. */
function presentTokens(hub: TestCluster['hub']): Map<string, string | undefined> {
  const tokens = new Map<string, string | undefined>()
  const networkFor = hub.networkFor.bind(hub)
  hub.networkFor = (host): Network => {
    const network = networkFor(host)
    return {
      dial: (address, handlers) => network.dial(address, handlers),
      listen: (address, accept) =>
        network.listen(address, (connection) =>
          accept(Object.assign(connection, { token: tokens.get(connection.remote.split(':')[0] ?? '') })),
        ),
    }
  }
  return tokens
}

export interface NodePortOptions extends FakePortOptions {
  readonly token?: string
}

export async function startNodes(names: readonly string[], shards = 1, options: Partial<NodeOptions> = {}) {
  const cluster = new TestCluster({ names, shards })
  const tokens = presentTokens(cluster.hub)
  await cluster.formed({ allowAdmin: true, ...options })
  const { time, hub } = cluster
  let ports = 0
  const liveNode = () => cluster.machines.find(({ process }) => process.alive)?.node ?? expect.unreachable()
  /** Without `cache`, a connection has a client of its own, as if it went to another node's port. */
  const open = async ({ token, ...deps }: NodePortOptions = {}) => {
    ports += 1
    const host = `client-port${ports}`
    tokens.set(host, token)
    const network = hub.networkFor(host)
    const runtime = { clock: time.clock, timers: time.timers, random: createSeededRandom(ports), network }
    const port = await connectFake(
      { time, runtime, addresses: names.map(clientAddress) },
      {
        openMessages: (_, listener) =>
          (cluster.machines[0]?.node ?? expect.unreachable()).openMessages(_, listener),
        writesAllKeys: () => liveNode().admits(token, 'write'),
        ...deps,
      },
    )
    onTestFinished(() => void port.socket.destroy())
    const ask = (...commands: string[]): Promise<string[]> => {
      port.send(commands)
      return port.answers()
    }
    return { ...port, host, ask }
  }
  return { cluster, open }
}

export type NodePort = Awaited<ReturnType<Awaited<ReturnType<typeof startNodes>>['open']>>
