// The network of one simulated process. It wraps the in-memory hub, and does three things with each arriving frame:
// - holds it while the process is paused
// - records it in the trace
// - overwrites its buffer after the receiver's handler has returned, unless the receiver may keep it
import { SHARED_BYTES_MIN } from '@quorate/protocol'
import type { Connection, ConnectionHandlers, Network } from '@quorate/runtime'
import { crc32 } from 'node:zlib'
import type { SimulatedProcess } from './simulated-process.ts'
import type { NetworkConditions } from './network-conditions.ts'
import type { World } from './world.ts'

/** Frames are overwritten with this byte after their handler returns, to expose a receiver that wrongly keeps a reference to the buffer. */
const POISON = 0xdb

/** The members of `World` on which a process's network depends. */
export type ProcessNetworkDeps = Pick<World, 'conditions' | 'frameArrived' | 'machineAt'>

export function createProcessNetwork(
  process: SimulatedProcess,
  network: Network,
  world: ProcessNetworkDeps,
): Network {
  return {
    dial: (address, handlers) =>
      wrapConnection(
        network.dial(address, wrapHandlers(process, handlers, world.machineAt(hostOf(address)), world)),
        world.conditions,
      ),
    listen: (address, accept) =>
      network.listen(address, (connection) =>
        wrapHandlers(
          process,
          accept(wrapConnection(connection, world.conditions)),
          hostOf(connection.remote),
          world,
          SHARED_BYTES_MIN,
        ),
      ),
  }
}

const hostOf = (address: string): string => address.split(':')[0] ?? ''

function wrapConnection(connection: Connection, conditions: NetworkConditions): Connection {
  let first = true
  return {
    remote: connection.remote,
    token: connection.token,
    get bufferedBytes() {
      return connection.bufferedBytes
    },
    send: (frame) => {
      if (first) conditions.markHandshake(frame)
      first = false
      connection.send(frame)
    },
    close: () => connection.close(),
  }
}

function wrapHandlers(
  process: SimulatedProcess,
  handlers: ConnectionHandlers,
  host: string,
  world: ProcessNetworkDeps,
  keptBytesMin = Infinity,
): ConnectionHandlers {
  return {
    opened: () => process.receiveLater('opened', 0, () => handlers.opened?.(), handlers),
    frame: (bytes) => {
      // Copy a frame that has to wait, because the hub may reuse its buffer after this function returns.
      const kept = process.busy ? bytes.slice() : bytes
      const handle = (): void => {
        world.frameArrived?.(host, process.name, kept)
        handlers.frame(kept)
        if (kept.length < keptBytesMin) kept.fill(POISON)
      }
      process.receive('frame', crc32(kept), handle, handlers)
    },
    closed: (reason) => process.receiveLater('closed', 0, () => handlers.closed(reason), handlers),
  }
}
