// Three etcd members with their defaults, and the Go program that loads them.
import path from 'node:path'
import { fileURLToPath } from 'node:url'
import { etcd, flagsOf, outputOf, type Server, startServers } from '@quorate/harness'
import type { BenchOptions } from '../arguments.ts'
import type { LoadResult } from '../measurement.ts'
import type { System } from '../system.ts'

/** The directory where Debian's packages put Go libraries. */
const GOPATH = '/usr/share/gocode'
const source = fileURLToPath(new URL('../../etcd-load/main.go', import.meta.url))
/** The time that the members have to elect a leader. Each key to write gets a millisecond more. */
const START_TIMEOUT_MS = 60_000

export const etcdPackages: Readonly<Record<string, string>> = {
  ...etcd.packages,
  'golang-go': 'go',
  'golang-etcd-server-dev': path.join(GOPATH, 'src/go.etcd.io/etcd/clientv3'),
}

/** Under load etcd would write a warning for each slow request. */
const quietEtcd: Server = {
  ports: etcd.ports,
  command: (...place) => ({ ...etcd.command(...place), environment: { ETCD_LOG_LEVEL: 'error' } }),
}

export async function startEtcd(directory: string, { keys, valueBytes }: BenchOptions): Promise<System> {
  const servers = await startServers(quietEtcd, 3, directory)
  const program = await buildLoader(directory)
  const common = { endpoints: servers.endpoints.join(), keys, value: valueBytes }
  // It writes through every member, and waits for each to serve.
  await outputOf(program, flagsOf({ ...common, kind: 'fill' }), { timeout: START_TIMEOUT_MS + keys })
  return {
    name: 'etcd',
    version: /etcd Version: (\S+)/.exec(await outputOf('etcd', ['--version']))?.[1] ?? 'of unknown version',
    machines: servers.machines,
    load: async ({ kind, outstanding, seed, warmMs, measuredMs, lightClient }) => {
      const times = { warm: `${warmMs}ms`, measured: `${measuredMs}ms` }
      const flags = { ...common, kind: kind === 'lease' ? 'read' : kind, outstanding, seed, ...times }
      const output = await outputOf(program, [...flagsOf(flags), `--light=${lightClient}`])
      const { leader, lightReads, ...result } = JSON.parse(output) as LoadResult & {
        leader: number
        lightReads: number
      }
      // The program counts only in the measured time. The warm-up works as fast.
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

/** Builds the Go program in `directory`; returns its path. */
async function buildLoader(directory: string): Promise<string> {
  const program = path.join(directory, 'etcd-load')
  // The libraries come without module files, so that only GOPATH mode finds them. It refuses flags for modules, which GOFLAGS may have.
  const mode = { GO111MODULE: 'off', GOPATH, GOFLAGS: '', GOCACHE: path.join(directory, 'go-cache') }
  await outputOf('go', ['build', '-o', program, source], { env: { ...process.env, ...mode } })
  return program
}
