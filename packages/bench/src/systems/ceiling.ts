// The ceiling, a reference system without consensus: three `main-ceiling` processes.
import process from 'node:process'
import { fileURLToPath } from 'node:url'
import { type Server, startServers, type SteadyDelays } from '@quorate/harness'
import { killAndDelete, newFolder, type System } from './system.ts'

const program = fileURLToPath(new URL('../main-ceiling.ts', import.meta.url))

/** The last machine to start is the leader, because the leader connects to its followers at start-up. */
const ceiling: Server = {
  ports: ['client', 'peer'],
  command: (machine, machines) => {
    const followers = machine === machines.at(-1) ? machines.slice(0, -1) : []
    const own = ceiling.ports.map((port) => machine.address(port).listen)
    const addresses = [own.join(), ...followers.map((one) => one.address('peer').advertise)]
    return { program: process.execPath, arguments: [program, ...addresses] }
  },
}

export async function startCeiling(directory: string, delays: SteadyDelays): Promise<System> {
  const servers = await startServers(ceiling, 3, newFolder(directory, 'ceiling'), delays)
  const destination = { to: 'ceiling', address: servers.endpoints.at(-1) ?? '' } as const
  return {
    version: process.version,
    machines: servers.machines,
    destination,
    kill: () => killAndDelete(servers),
  }
}
