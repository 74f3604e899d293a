// A real client behind a slow link to a simulated cluster. A test can stall the link, refuse its dials, and count its connections.
import assert from 'node:assert/strict'
import { connect, type ConnectOptions } from '@quorate/client'
import type { Network } from '@quorate/runtime'
import { type Bandwidth, Bottleneck } from '../../src/simulator/cluster/bottleneck.ts'
import type { NearWorld } from './near-world.ts'

export async function behindSlowLink(near: NearWorld, options: ConnectOptions = {}, open = connect) {
  const { world, cluster } = near
  const host = near.nextProgram
  const [up, down] = [new Bottleneck(world.process.timers), new Bottleneck(world.process.timers)]
  world.bottlenecks.set(host, { up, down })
  const link = {
    down,
    refusesDials: false,
    dials: 0,
    /** The connections that have not reported their close. */
    open: 0,
    /** The reasons of the client's `reconnecting` events. */
    reconnects: [] as string[],
    carriedBytes: () => up.carriedBytes + down.carriedBytes,
    limit: (bandwidth: { up: Bandwidth; down: Bandwidth }, latencyMs = 0) => {
      up.bandwidth = bandwidth.up
      down.bandwidth = bandwidth.down
      const names = cluster.machines.map(({ name }) => name)
      world.linkDelays = {
        [host]: Object.fromEntries(names.map((name) => [name, latencyMs])),
        ...Object.fromEntries(names.map((name) => [name, { [host]: latencyMs }])),
      }
    },
    stall: (which: Parameters<Bottleneck['stall']>[0]) => {
      up.stall(which)
      down.stall(which)
    },
  }
  const program = await near.program(options, (endpoints, given = {}) => {
    const { runtime } = given
    assert(runtime !== undefined)
    const dial: Network['dial'] = (address, handlers) => {
      link.dials += 1
      link.open += 1
      const closed = (reason: string): void => {
        link.open -= 1
        handlers.closed(reason)
      }
      const isRefused = link.refusesDials
      // Nothing listens at port 1.
      const connection = runtime.network.dial(isRefused ? address.replace(/\d+$/, '1') : address, {
        ...handlers,
        closed,
      })
      return Object.assign(connection, { isReached: !isRefused })
    }
    return open(endpoints, { ...given, runtime: { ...runtime, network: { ...runtime.network, dial } } })
  })
  program.cache.on('reconnecting', ({ message }) => link.reconnects.push(message))
  return { ...program, link }
}

/** A bandwidth in kB/s, whose connections take turns every 20 ms. */
export const kBPerSecond = (rate: number, hiddenBytes = 65_536): Bandwidth => ({
  bytesPerMs: rate,
  chunkBytes: Math.max(1_460, Math.ceil(20 * rate)),
  hiddenBytes,
})
