// The loader of etcd: the Go program in etcd-load, which uses etcd's own client.
import assert from 'node:assert/strict'
import { type ChildProcessByStdio, spawn } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import path from 'node:path'
import { createInterface } from 'node:readline'
import type { Readable, Writable } from 'node:stream'
import { fileURLToPath } from 'node:url'
import { etcd, flagsOf, outputOf } from '@quorate/harness'
import type { LoadResult, LoadTask } from '../measurement.ts'
import { cachePathOf } from '../quorate/build.ts'
import type { LineResult, Loader, Report, Step } from './loader.ts'
import { CLIENTS, IN_FLIGHT_MAX, PRELOADED_TTL_SECONDS, requestsOf, type Workload } from './workloads.ts'

/** The directory where Debian's packages put Go libraries. */
const GOPATH = '/usr/share/gocode'
const source = fileURLToPath(new URL('../../etcd-load', import.meta.url))
/** The timeout for the members to elect a leader. It is extended by 1 ms for each key to write. */
const START_TIMEOUT_MS = 60_000
/** The commands between the steps of a measurement take time too. */
const SPARE_SECONDS = 10

/** The packages of the servers and of this loader. */
export const etcdPackages: Readonly<Record<string, string>> = {
  ...etcd.packages,
  'golang-go': 'go',
  'golang-etcd-server-dev': path.join(GOPATH, 'src/go.etcd.io/etcd/clientv3'),
}

export class EtcdLoader implements Loader {
  readonly #program: string
  readonly #endpoints: string
  /** The process that replays a workload. Each line has a process of its own. */
  #replay:
    | { child: ChildProcessByStdio<Writable, Readable, null>; answers: AsyncIterator<string> }
    | undefined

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

  get pid(): number | null {
    return this.#replay?.child.pid ?? null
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

  startWorkload(workload: Workload, seed: number, seconds: number): Promise<Report> {
    assert(this.#replay === undefined, "etcd's loader replays only one workload")
    const file = `${this.#program}-requests.json`
    writeFileSync(file, scriptOf(workload, seed, seconds + SPARE_SECONDS))
    const flags = { kind: 'replay', endpoints: this.#endpoints, clients: CLIENTS, value: workload.valueBytes }
    // The program ends with its stdin, and thus with this process.
    const child = spawn(this.#program, flagsOf(flags), { stdio: ['pipe', 'pipe', 'inherit'] })
    // `#request` reports a program that has ended.
    child.stdin.on('error', () => {})
    this.#replay = { child, answers: createInterface(child.stdout)[Symbol.asyncIterator]() }
    return this.#request({ do: 'start', file })
  }

  step(step: Step): Promise<Report> {
    return this.#request({ do: step })
  }

  close(): Promise<void> {
    this.#replay?.child.kill('SIGKILL')
    return Promise.resolve()
  }

  async #request(command: { do: string; file?: string }): Promise<Report> {
    const { child, answers } = this.#replay ?? assert.fail('no workload has started')
    child.stdin.write(`${JSON.stringify(command)}\n`)
    const answer = await answers.next()
    if (answer.done === true) throw new Error(`etcd's load generator exited during "${command.do}"`)
    return JSON.parse(answer.value) as Report
  }
}

function scriptOf(workload: Workload, seed: number, seconds: number): string {
  const { preloaded, next, nextGapMs } = requestsOf(workload, seed)
  const requests: object[] = []
  for (let dueMs = 0; dueMs < 1_000 * seconds; dueMs += nextGapMs()) requests.push({ dueMs, ...next() })
  const { ttlSeconds } = workload
  return JSON.stringify({
    preloaded,
    preloadedTtlSeconds: PRELOADED_TTL_SECONDS,
    ttlSeconds,
    inFlightMax: IN_FLIGHT_MAX,
    requests,
  })
}
