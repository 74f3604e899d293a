// The plain Redis ports of a new cluster of real processes, for workloads that use sockets.
import { connect } from 'node:net'
import { type Machine, machineNamed } from '../../shared/lab/machine.ts'
import type { PlainPorts } from '../../shared/store/store.ts'
import { portOf } from './redis.ts'

export const plainPortsOf = (machines: readonly Machine[]): PlainPorts => ({
  nodes: () => machines.filter(({ running }) => running).map(({ name }) => name),
  connect: (node, handlers) => {
    const socket = connect({ ...portOf(machineNamed(machines, node), 'redis'), noDelay: true })
    // `close` follows every error.
    socket
      .on('data', (chunk: Buffer) => handlers.data(chunk))
      .on('close', () => handlers.closed())
      .on('error', () => {})
    return {
      write: (chunk) => void socket.write(chunk),
      end: () => void socket.end(),
      close: () => void socket.destroy(),
    }
  },
})
