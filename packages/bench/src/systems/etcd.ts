// Benchmarks three etcd members with default settings, using a Go program as the load generator.
import path from 'node:path'
import { fileURLToPath } from 'node:url'
import { etcd, flagsOf, outputOf, type Server, startServers } from '@quorate/harness'
import type { BenchOptions } from '../arguments.ts'
import type { LoadResult } from '../measurement.ts'
import { cachePathOf } from '../quorate/build.ts'
import type { System } from '../system.ts'

/** The directory where Debian's packages put Go libraries. */
const GOPATH = '/usr/share/gocode'
const source = fileURLToPath(new URL('../../etcd-load', import.meta.url))
/** The timeout for the members to elect a leader. It is extended by 1 ms for each key to write. */
const START_TIMEOUT_MS = 60_000

export const etcdPackages: Readonly<Record<string, string>> = {
  ...etcd.packages,
  'golang-go': 'go',
  'golang-etcd-server-dev': path.join(GOPATH, 'src/go.etcd.io/etcd/clientv3'),
}

/** Log only errors, because under load etcd would log a warning for each slow request. */
export const quietEtcd = (environment: Readonly<Record<string, string>> = {}): Server => ({
  ports: etcd.ports,
  command: (...place) => ({
    ...etcd.command(...place),
    environment: { ETCD_LOG_LEVEL: 'error', ...environment },
  }),
})

export async function startEtcd(
  directory: string,
  { keys, valueBytes, delays }: BenchOptions,
): Promise<System> {
  const servers = await startServers(quietEtcd(), 3, directory, delays)
  const program = await buildLoader(directory)
  const common = { endpoints: servers.endpoints.join(), keys, value: valueBytes }
  // The fill writes through every member, so it also waits until each one is serving.
  await outputOf(program, flagsOf({ ...common, kind: 'fill' }), { timeout: START_TIMEOUT_MS + keys })
  return {
    name: 'etcd',
    version: await etcdVersion(),
    machines: servers.machines,
    load: async ({ kind, outstanding, clients = 1, rate = 0, seed, warmMs, measuredMs, lightClient }) => {
      const times = { warm: `${warmMs}ms`, measured: `${measuredMs}ms` }
      const flags = {
        ...common,
        kind: kind === 'lease' ? 'read' : kind,
        outstanding,
        clients,
        rate,
        seed,
        ...times,
      }
      const output = await outputOf(program, [...flagsOf(flags), `--light=${lightClient}`])
      const { leader, lightReads, ...result } = JSON.parse(output) as LoadResult & {
        leader: number
        lightReads: number
      }
      // The load generator only reports on the measured interval, so assume the same rate for the warm-up.
      const operations = (result.perSecond * (warmMs + measuredMs)) / 1_000
      return {
        result,
        operations,
        lightReads,
        leaders: servers.machines.map((_, index) => (index === leader ? 1 : 0)),
      }
    },
    stop: () => servers.kill(),
  }
}

export const etcdVersion = async (): Promise<string> =>
  /etcd Version: (\S+)/.exec(await outputOf('etcd', ['--version']))?.[1] ?? 'of unknown version'

/** Builds the Go program in `directory`; returns its path. */
export async function buildLoader(directory: string): Promise<string> {
  const program = path.resolve(directory, 'etcd-load')
  // Debian's Go libraries have no module files, so only GOPATH mode finds them. Clear GOFLAGS, because that mode rejects module flags.
  const mode = { GO111MODULE: 'off', GOPATH, GOFLAGS: '', GOCACHE: cachePathOf('go') }
  await outputOf('go', ['build', '-o', program, '.'], { cwd: source, env: { ...process.env, ...mode } })
  return program
}
