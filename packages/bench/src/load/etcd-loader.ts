// The loader of etcd: the Go program in etcd-load, which uses etcd's own client.
import path from 'node:path'
import { fileURLToPath } from 'node:url'
import { etcd, flagsOf, outputOf } from '@quorate/harness'
import type { LoadResult, LoadTask } from '../measurement.ts'
import { cachePathOf } from '../quorate/build.ts'
import type { LineResult, Loader } from './loader.ts'

/** The directory where Debian's packages put Go libraries. */
const GOPATH = '/usr/share/gocode'
const source = fileURLToPath(new URL('../../etcd-load', import.meta.url))
/** The timeout for the members to elect a leader. It is extended by 1 ms for each key to write. */
const START_TIMEOUT_MS = 60_000

/** The packages of the servers and of this loader. */
export const etcdPackages: Readonly<Record<string, string>> = {
  ...etcd.packages,
  'golang-go': 'go',
  'golang-etcd-server-dev': path.join(GOPATH, 'src/go.etcd.io/etcd/clientv3'),
}

export class EtcdLoader implements Loader {
  readonly #program: string
  readonly #endpoints: string

  private constructor(program: string, endpoints: readonly string[]) {
    this.#program = program
    this.#endpoints = endpoints.join()
  }

  /** Builds the program in `directory`. Go leaves a program alone if it is up to date. */
  static async build(endpoints: readonly string[], directory: string): Promise<EtcdLoader> {
    const program = path.resolve(directory, 'etcd-load')
    // Debian's Go libraries have no module files, so only GOPATH mode finds them. Clear GOFLAGS, because that mode rejects module flags.
    const mode = { GO111MODULE: 'off', GOPATH, GOFLAGS: '', GOCACHE: cachePathOf('go') }
    await outputOf('go', ['build', '-o', program, '.'], { cwd: source, env: { ...process.env, ...mode } })
    return new EtcdLoader(program, endpoints)
  }

  /** The fill writes through every member, so it also waits until each member is serving. */
  async fill({ keys, valueBytes }: Pick<LoadTask, 'keys' | 'valueBytes'>): Promise<void> {
    const flags = { kind: 'fill', endpoints: this.#endpoints, keys, value: valueBytes }
    await outputOf(this.#program, flagsOf(flags), { timeout: START_TIMEOUT_MS + keys })
  }

  async runLine(task: LoadTask): Promise<LineResult> {
    const { keys, valueBytes, outstanding, clients = 1, rate = 0, seed, warmMs, measuredMs } = task
    const kind = task.kind === 'lease' ? 'read' : task.kind
    const load = { kind, keys, value: valueBytes, outstanding, clients, rate, seed }
    const flags = flagsOf({
      ...load,
      endpoints: this.#endpoints,
      warm: `${warmMs}ms`,
      measured: `${measuredMs}ms`,
    })
    const output = await outputOf(this.#program, [...flags, `--light=${task.lightClient}`])
    const { leader, lightReads, ...result } = JSON.parse(output) as LoadResult & {
      leader: number
      lightReads: number
    }
    // The program only reports on the measured interval, so assume the same rate for the warm-up.
    return { result, operations: (result.perSecond * (warmMs + measuredMs)) / 1_000, lightReads, leader }
  }

  /** Each line has a process of its own, so nothing is left to end. */
  close(): Promise<void> {
    return Promise.resolve()
  }
}
