// Counts failed writes under packet loss beside etcd, and times recovery beside an earlier build. All clusters run at the same time, so a
// busy machine slows them alike.
import { readFileSync } from 'node:fs'
import path from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { connect } from '@quorate/client'
import { checkRun } from '../../command-line/check-run.ts'
import { count, location, optional, toggle } from '../../../shared/command-line/flags.ts'
import type { NamedRun } from '../../../shared/command-line/named-run.ts'
import type { Machine } from '../../../shared/lab/machine.ts'
import { among } from '../../../shared/lab/network.ts'
import { openLab } from '../../lab/open-lab.ts'
import type { RealLab } from '../../lab/real-lab.ts'
import { waitFor } from '../../../shared/lab/wait-for.ts'
import { releaseIn, unpackLastRelease } from '../../releases/released-build.ts'
import { printLine } from '../../../shared/command-line/output.ts'
import { formatTable } from '../../../shared/command-line/table.ts'
import { etcd } from '../../store/etcd.ts'
import { jsonHttpClient } from '../../store/json-http-client.ts'
import { QuorateCluster } from '../../store/quorate-cluster.ts'
import { launcher } from '../../store/quorate-serve.ts'
import { percentile } from '../../trial/percentile.ts'
import { type Build, compareRecovery, WAIT_MS_MAX } from './recovery.ts'

const NODES = 3
const SHARDS = 4
const WRITE_EVERY_MS = 100
const WRITE_TIMEOUT_MS = 5_000

interface Contender {
  readonly name: string
  readonly machines: readonly Machine[]
  write(sequence: number): Promise<unknown>
  lostLinks?(): number
}

export const packetLoss: NamedRun = checkRun({
  name: 'packet-loss',
  about: 'count failed writes under packet loss beside etcd, and time recovery beside the last release',
  flags: {
    loss: count('percentage of the packets between nodes that are lost', 20, 1, 99),
    writes: count('writes in each round, ten a second', 490),
    rounds: count('rounds of packet loss', 3, 0),
    recoveries: count('repetitions of each failover and partition', 3, 0),
    baseline: optional(location('a built checkout to compare with (default: the last release)')),
    mixed: toggle("run this build on one of the baseline's three nodes"),
  },
  packages: { nftables: 'nft', ...etcd.packages },
  network: 'machines',
  check: async ({ baseline, mixed, recoveries, ...load }, directory) => {
    const old =
      baseline === undefined
        ? unpackLastRelease(path.join(directory, 'release'))
        : releaseIn(baseline, 'baseline')
    const lab = await openLab({
      nodes: 3 * NODES,
      ports: etcd.ports,
      directory: path.join(directory, 'lab'),
      needsImages: false,
    })
    const free = [...lab.machines]
    const builds: (Build & Contender)[] = []
    try {
      builds.push(await startQuorate('this build', free.splice(0, NODES), () => launcher))
      const oldLauncher = (at: number): string => (mixed && at === 0 ? launcher : old.launcher)
      builds.push(await startQuorate(mixed ? 'mixed' : old.name, free.splice(0, NODES), oldLauncher))
      if (recoveries > 0) await compareRecovery(lab, builds, recoveries)
      return load.rounds === 0 ? [] : await compareLoss(lab, [...builds, startEtcd(free)], load)
    } finally {
      await Promise.all(builds.flatMap(({ cache, cluster }) => [cache.close(), cluster.close()]))
      await lab.dispose()
    }
  },
})

async function startQuorate(
  name: string,
  machines: readonly Machine[],
  launcherOf: (at: number) => string,
): Promise<Build & Contender> {
  const cluster = new QuorateCluster(machines, { shards: SHARDS, flags: { 'insecure-network': true } })
  for (const [at, machine] of machines.entries()) cluster.install(machine, { launcher: launcherOf(at) })
  await cluster.start(WAIT_MS_MAX)
  const cache = await connect(cluster.endpoints, { timeout: WRITE_TIMEOUT_MS })
  return {
    name,
    machines,
    cluster,
    cache,
    write: (sequence) => cache.set(`key-${sequence}`, 'value'),
    lostLinks: () =>
      machines.flatMap(({ logFile }) => readFileSync(logFile, 'utf8').match(/peer_lost/g) ?? []).length,
  }
}

/** The members take the writes in turn. */
function startEtcd(machines: readonly Machine[]): Contender {
  for (const machine of machines) {
    machine.install(etcd.command(machine, machines))
    machine.start()
  }
  const calls = machines.map((machine) => jsonHttpClient([machine], 'client', WRITE_TIMEOUT_MS))
  const write = async (sequence: number): Promise<unknown> =>
    calls[sequence % calls.length]?.('/v3/kv/put', { key: btoa(`key-${sequence}`), value: btoa('value') })
  return { name: 'etcd', machines, write }
}

/** Returns a violation if the first contender fails more writes than the last, over all rounds. */
async function compareLoss(
  { network }: RealLab,
  contenders: readonly Contender[],
  { loss, writes, rounds }: Readonly<Record<'loss' | 'writes' | 'rounds', number>>,
): Promise<string[]> {
  const links = contenders.flatMap(({ machines }) => among(machines.map(({ name }) => name)))
  const failures = contenders.map(() => 0)
  for (let round = 1; round <= rounds; round += 1) {
    await Promise.all(contenders.map(untilWritable))
    const fault = await network.impair(links, { loss: loss / 100 })
    const results = await Promise.all(contenders.map((contender) => writeSteadily(contender, writes)))
    const evidence = await fault.evidence()
    await fault.end()
    if (evidence === null) return ['no packet was lost']
    for (const [at, { failed }] of results.entries()) failures[at] = (failures[at] ?? 0) + failed
    printLine(`\nround ${round}: ${writes} writes each, ${evidence}`)
    printLine(
      formatTable(
        ['', 'failed', 'p50 ms', 'p99 ms', 'lost links'],
        results.map(({ row }) => row),
      ),
    )
  }
  const [own = 0, other = 0] = [failures[0], failures.at(-1)]
  return own > other ? [`${own} writes failed, but only ${other} of etcd's`] : []
}

async function untilWritable(contender: Contender): Promise<void> {
  const writeSome = (): Promise<unknown> =>
    Promise.all(Array.from({ length: 8 * SHARDS }, (_, at) => contender.write(at))).catch(() => null)
  if ((await waitFor(writeSome, WAIT_MS_MAX)) === null) throw new Error(`${contender.name} takes no writes`)
}

/** No write waits for an earlier one, so an outage costs as many writes as an application would lose. */
async function writeSteadily(
  contender: Contender,
  writes: number,
): Promise<{ failed: number; row: string[] }> {
  const lostBefore = contender.lostLinks?.() ?? 0
  let failed = 0
  const write = async (sequence: number): Promise<number> => {
    await sleep(sequence * WRITE_EVERY_MS)
    const startedAt = performance.now()
    await contender.write(sequence).catch(() => (failed += 1))
    return performance.now() - startedAt
  }
  const times = await Promise.all(Array.from({ length: writes }, (_, sequence) => write(sequence)))
  const quantiles = [0.5, 0.99].map((quantile) => percentile(times, quantile).toFixed(0))
  const lost = contender.lostLinks === undefined ? '-' : `${contender.lostLinks() - lostBefore}`
  return { failed, row: [contender.name, `${failed}`, ...quantiles, lost] }
}
