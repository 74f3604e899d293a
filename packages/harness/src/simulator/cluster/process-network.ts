// The network of one simulated process. It wraps the in-memory hub, and does three things with each arriving frame:
// - holds it while the process is paused
// - records it in the trace
// - overwrites its buffer after the receiver's handler has returned, unless the receiver may keep it
import { concatParts, SHARED_BYTES_MIN } from '@quorate/protocol'
import type { Connection, ConnectionHandlers, Network } from '@quorate/runtime'
import assert from 'node:assert/strict'
import { crc32 } from 'node:zlib'
import { poison } from '../../shared/poison.ts'
import { withBottlenecks } from './bottleneck.ts'
import type { SimulatedProcess } from './simulated-process.ts'
import type { NetworkConditions } from './network-conditions.ts'
import type { World } from './world.ts'

/** Bytes that a socket or a receiver may keep must be unchanged after this long. By then, most values have been replaced or moved. */
const KEPT_MS = 1_000

/** The members of `World` on which a process's network depends. */
export type ProcessNetworkDeps = Pick<World, 'bottlenecks' | 'conditions' | 'frameArrived' | 'machineAt'>

export function createProcessNetwork(
  process: SimulatedProcess,
  hub: Network,
  world: ProcessNetworkDeps,
): Network {
  const network = withBottlenecks(
    hub,
    process.timers,
    (address) => world.bottlenecks.get(process.name)?.up ?? world.bottlenecks.get(hostOf(address))?.down,
  )
  return {
    dial: (address, handlers) =>
      wrapConnection(
        process,
        network.dial(address, wrapHandlers(process, handlers, world.machineAt(hostOf(address)), world)),
        world.conditions,
      ),
    listen: (address, accept) =>
      network.listen(address, (connection) =>
        wrapHandlers(
          process,
          accept(wrapConnection(process, connection, world.conditions)),
          hostOf(connection.remote),
          world,
          SHARED_BYTES_MIN,
        ),
      ),
  }
}

const hostOf = (address: string): string => address.split(':')[0] ?? ''

function wrapConnection(
  process: SimulatedProcess,
  connection: Connection,
  conditions: NetworkConditions,
): Connection {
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
    // A real socket may read the parts much later, so the copy alone would hide a change.
    sendParts: (parts) => {
      connection.send(concatParts(parts))
      expectUnchanged(process, parts, 'a part of a frame has changed after it was sent')
    },
    close: () => connection.close(),
    abort: (reason) => connection.abort?.(reason),
  }
}

const checksumOf = (parts: readonly Uint8Array[]): number =>
  parts.reduce((sum, part) => (part.length === 0 ? sum : crc32(part, sum)), 0)

function expectUnchanged(
  process: SimulatedProcess,
  parts: readonly Uint8Array[],
  message: string,
  checksum: number = checksumOf(parts),
): void {
  process.timers.after(KEPT_MS, () => assert(checksumOf(parts) === checksum, `${process.name}: ${message}`))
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
      const checksum = crc32(kept)
      const handle = (): void => {
        world.frameArrived?.(host, process.name, kept)
        // A real socket delivers a Buffer, whose `slice` does not copy.
        handlers.frame(Buffer.from(kept.buffer, kept.byteOffset, kept.length))
        if (kept.length < keptBytesMin) poison(kept)
        else expectUnchanged(process, [kept], 'a large frame has changed after its arrival', checksum)
      }
      process.receive('frame', checksum, handle, handlers)
    },
    receiving: () => process.receive('receiving', 0, () => handlers.receiving?.(), handlers),
    closed: (reason) => process.receiveLater('closed', 0, () => handlers.closed(reason), handlers),
  }
}
