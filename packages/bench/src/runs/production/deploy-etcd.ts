// Three etcd members, which etcd-load/replay.go loads through etcd's own client.
import { spawn } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import path from 'node:path'
import { createInterface } from 'node:readline'
import { flagsOf, startServers } from '@quorate/harness'
import { etcdVersion, quietEtcd } from '../../systems/etcd.ts'
import { COPIES } from '../machines/emulated-cluster.ts'
import type { Report } from './clients.ts'
import type { Deployment, Site } from './deployment.ts'
import { CLIENTS, IN_FLIGHT_MAX, PRELOADED_TTL_SECONDS, requestsOf, type Workload } from './workloads.ts'

const SETTINGS = {
  // etcd evicts nothing, and refuses all writes at its quota. This is the largest quota that it advises.
  ETCD_QUOTA_BACKEND_BYTES: String(8 * 2 ** 30),
  // Overwritten and expired values keep their space until a compaction.
  ETCD_AUTO_COMPACTION_RETENTION: '10s',
  // A member keeps this many entries in memory. The default of 100,000 would take gigabytes with large values.
  ETCD_SNAPSHOT_COUNT: '10000',
}
/** The commands between the steps of a measurement take time too. */
const SPARE_SECONDS = 10

export async function deployEtcd(
  { directory, defer }: Site,
  loader: string,
  valueBytes: number,
): Promise<Deployment> {
  const servers = await startServers(quietEtcd(SETTINGS), COPIES, directory)
  defer(() => servers.kill())
  const flags = { kind: 'replay', endpoints: servers.endpoints.join(), clients: CLIENTS, value: valueBytes }
  // The program ends with its stdin, and thus with this process.
  const child = spawn(loader, flagsOf(flags), { stdio: ['pipe', 'pipe', 'inherit'] })
  defer(() => child.kill('SIGKILL'))
  // `request` reports a program that has ended.
  child.stdin.on('error', () => {})
  const answers = createInterface(child.stdout)[Symbol.asyncIterator]()
  const request = async (command: { do: string; file?: string }): Promise<Report> => {
    child.stdin.write(`${JSON.stringify(command)}\n`)
    const answer = await answers.next()
    if (answer.done === true) throw new Error(`etcd's load generator exited during "${command.do}"`)
    return JSON.parse(answer.value) as Report
  }
  return {
    version: await etcdVersion(),
    machines: servers.machines,
    clientsPid: child.pid ?? null,
    start: (workload, seed, seconds) => {
      const file = path.join(directory, 'requests.json')
      writeFileSync(file, scriptOf(workload, seed, seconds + SPARE_SECONDS))
      return request({ do: 'start', file })
    },
    step: (step) => request({ do: step }),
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
