// Runs the servers of any store on plain loopback ports, for benchmarks and comparisons.
import { connect } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Machine } from '../../shared/lab/machine.ts'
import { openPlainLab } from '../lab/open-lab.ts'
import type { SteadyDelays } from '../lab/steady-delays.ts'
import { StartError } from '../../shared/os/errors.ts'
import type { Store } from '../../shared/store/store.ts'

const START_MS_MAX = 60_000
const POLL_MS = 20

/** The subset of `Store` needed to start a server. Its ports must include `client`. */
export type Server = Pick<Store, 'ports' | 'command'>

export interface Servers {
  readonly machines: readonly Machine[]
  /** The client address of each machine, as host:port. */
  readonly endpoints: readonly string[]
  kill(): Promise<void>
}

/**
 * Starts the servers in sequence, waiting for each to accept connections. If a server exits or does not listen in time, throws an error
 * that includes its log.
 */
export async function startServers(
  server: Server,
  nodes: number,
  directory: string,
  delays?: SteadyDelays,
): Promise<Servers> {
  const lab = await openPlainLab({ nodes, ports: server.ports, directory, delays })
  const { machines } = lab
  try {
    for (const machine of machines) {
      machine.install(server.command(machine, machines))
      machine.start()
      await untilListening(machine)
    }
  } catch (error) {
    await lab.dispose()
    throw error
  }
  const endpoints = machines.map((machine) => machine.address('client').listen)
  return { machines, endpoints, kill: () => lab.dispose() }
}

async function untilListening(machine: Machine): Promise<void> {
  const deadlineMs = performance.now() + START_MS_MAX
  while (!(await isListening(machine.address('client').listen))) {
    if (!machine.running || performance.now() > deadlineMs)
      throw new StartError(`${machine.name} is not listening; ${machine.describeLog()}`)
    await sleep(POLL_MS)
  }
}

function isListening(address: string): Promise<boolean> {
  const { hostname, port } = new URL(`tcp://${address}`)
  return new Promise((resolve) => {
    const socket = connect(Number(port), hostname, () => {
      socket.destroy()
      resolve(true)
    })
    socket.once('error', () => resolve(false))
  })
}
