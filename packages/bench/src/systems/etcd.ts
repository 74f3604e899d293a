// Three etcd members.
import { etcd, outputOf, type Server, startServers, type SteadyDelays } from '@quorate/harness'
import { killAndDelete, newFolder, type System } from './system.ts'

export async function startEtcd(directory: string, delays: SteadyDelays | undefined): Promise<System> {
  const version =
    /etcd Version: (\S+)/.exec(await outputOf('etcd', ['--version']))?.[1] ?? 'of unknown version'
  // Under load, etcd would log a warning for each slow request.
  const environment = { ETCD_LOG_LEVEL: 'error' }
  const server: Server = {
    ports: etcd.ports,
    command: (...place) => ({ ...etcd.command(...place), environment }),
  }
  const servers = await startServers(server, 3, newFolder(directory, 'etcd'), delays)
  const { machines, endpoints } = servers
  return { version, machines, destination: { to: 'etcd', endpoints }, kill: () => killAndDelete(servers) }
}
