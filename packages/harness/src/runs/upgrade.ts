// A cluster of the last release is upgraded to today's version, node by node, and back, while clients of today and of all releases
// write the same keys. Their operations are judged as one history: none may fail, be lost, doubled or unknown. Where all nodes are
// upgraded in the end, the slots of these keys move to another shard.
import { connect } from '@quorate/client'
import { limits } from '@quorate/protocol'
import { execFile } from 'node:child_process'
import path from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { count, optional, text } from '../command/flags.ts'
import type { NamedRun } from '../command/named-run.ts'
import { scriptedRun, SERVED_TIMEOUT_MS } from '../command/scripted-run.ts'
import { checkout as thisCheckout } from '../install/package.ts'
import type { Machine } from '../lab/machine.ts'
import { startKeyed } from '../workload/keyed.ts'
import {
  buildCommit,
  lastRelease,
  packedReleases,
  type ReleasedBuild,
  releaseIn,
  unpackRelease,
} from '../process/released-build.ts'
import { type ReleasedLoad, startReleasedLoad } from '../process/released-load.ts'
import { printLine } from '../process/report.ts'
import { makeWorkDirectory, removeWorkDirectory } from '../process/work-directory.ts'
import type { QuorateCluster } from '../store/quorate-cluster.ts'
import type { ScriptContext, ScriptedLoad, ScriptSteps } from '../trial/script.ts'
import type { Operation } from '../workload/history.ts'
import { slotsOf } from '../workload/key-slots.ts'
import { mixedShape } from '../workload/plan.ts'
import { applyShardChange } from './apply-shard-change.ts'

const POLL_MS = 100
/** Operations that the clients of each version end before every step, and after the last one. */
const OPERATIONS_BETWEEN = 100

const currentBuild = releaseIn(thisCheckout, 'today')

export const upgrade: NamedRun = scriptedRun({
  name: 'upgrade',
  about: 'do a rolling upgrade from the last release under load, then roll back or move slots',
  flags: {
    from: text(
      'version to upgrade from: a packed release, or a commit to build (needs the npm registry)',
      lastRelease,
    ),
    checkout: optional(text('a checkout in which that version is already built')),
    // One of them goes back and forth while the cluster has both versions.
    steps: text('the nodes that change to the other version, in this order', 'n1,n2,n2,n2,n3,n1,n2,n3'),
    shards: count('number of shards', 4),
    clients: count('total number of clients across all versions', 16),
  },
  scenario: ({ from, checkout, steps, shards, clients }) => {
    const directory = makeWorkDirectory('releases')
    process.once('exit', () => removeWorkDirectory(directory))
    const packed = packedReleases.map((name) => unpackRelease(name, path.join(directory, name)))
    const released =
      checkout === undefined
        ? (packed.find(({ name }) => from.startsWith(name)) ??
          buildCommit(from, path.join(directory, 'release')))
        : releaseIn(path.resolve(checkout), path.basename(checkout))
    const builds = [...new Set([currentBuild, ...packed, released])]
    return {
      nodes: 3,
      shards,
      launcher: released.launcher,
      clients: Math.ceil(clients / builds.length),
      start: (context, cluster) => start(context, cluster, { builds, released, order: steps.split(',') }),
    }
  },
})

interface Plan {
  /** The versions of the clients. */
  readonly builds: readonly ReleasedBuild[]
  /** The version of the nodes at the beginning. */
  readonly released: ReleasedBuild
  /** The nodes that change to the other version. */
  readonly order: readonly string[]
}

async function start(context: ScriptContext, cluster: QuorateCluster, plan: Plan): Promise<ScriptedLoad> {
  const history: Operation[] = []
  const record = (operation: Operation): void => {
    history.push(operation)
    context.record(operation)
  }
  // The keyed workload has no clients of its own here: it reads the keys at the end, and judges what the clients of all builds saw.
  const keyed = await startKeyed(
    context,
    'upgrade',
    { ...mixedShape, suffix: '' },
    { count: 0, alsoRead: () => history },
  )
  const keys = keyed.keys()
  const options = { endpoints: cluster.endpoints, clients: context.clients, shape: mixedShape }
  const loads = await Promise.all(plan.builds.map((build) => startReleasedLoad(build, options, record)))
  let movesFromMs = Infinity
  return {
    play: async (steps) => {
      const upgraded = await changeVersions(cluster, steps, loads, plan)
      if (upgraded < cluster.machines.length) return
      movesFromMs = performance.now()
      await moveSlotsToOneShard(cluster, steps, keys)
      await waitForWork(loads)
    },
    stop: async () => void (await Promise.all(loads.map((load) => load.stop()))),
    judge: () => keyed.judge(),
    // The first release knows no moves, and its clients are called `c1`, `c2` and so on. An operation that was under way may be asked
    // again under another name where the slot has gone, and its client cannot tell then what became of the first request.
    allowsFailure: ({ process: client, type, callMs }) =>
      type === 'info' && /^c\d/.test(client) && callMs > movesFromMs - limits.operationTimeoutMsDefault,
  }
}

/** Resolves with the number of nodes that have today's version in the end. */
async function changeVersions(
  cluster: QuorateCluster,
  steps: ScriptSteps,
  loads: readonly ReleasedLoad[],
  { released, order }: Plan,
): Promise<number> {
  const upgraded = new Set<string>()
  for (const name of order) {
    await waitForWork(loads)
    const isBack = upgraded.delete(name)
    if (!isBack) upgraded.add(name)
    const [from, to] = isBack ? [currentBuild, released] : [released, currentBuild]
    await steps.run(`${name} restarts as ${to.name}`, [name], () =>
      replace(cluster, cluster.machine(name), from, to),
    )
  }
  await waitForWork(loads)
  printLine(`${order.length} restarts with another version`)
  printLine(`upgraded nodes at the end: ${[...upgraded].toSorted().join(', ') || 'none'}`)
  return upgraded.size
}

/** Lets one shard have the slots of all keys that the clients write. */
async function moveSlotsToOneShard(
  { endpoints }: QuorateCluster,
  steps: ScriptSteps,
  keys: readonly string[],
): Promise<void> {
  const admin = await connect(endpoints)
  const slots = slotsOf(keys)
  const owners = admin.shardMap().slots
  const moved = slots.filter((slot) => owners[slot] !== 1).length
  await steps.run(`${moved} slots move`, [], () => applyShardChange(admin, { do: 'move', to: 1, slots }))
  await admin.close()
}

/** Waits until the clients of each version have ended OPERATIONS_BETWEEN more operations. */
async function waitForWork(loads: readonly ReleasedLoad[]): Promise<void> {
  const untilMs = performance.now() + SERVED_TIMEOUT_MS
  const goals = loads.map((load) => ({ load, goal: load.completed() + OPERATIONS_BETWEEN }))
  while (goals.some(({ load, goal }) => load.completed() < goal)) {
    if (performance.now() > untilMs) throw new Error('the clients are making no progress')
    await sleep(POLL_MS)
  }
}

/** Stops a node in order and starts it as the other version. Waits until the version that it leaves calls the cluster healthy. */
async function replace(
  cluster: QuorateCluster,
  node: Machine,
  from: ReleasedBuild,
  to: ReleasedBuild,
): Promise<void> {
  if (!(await node.stop())) throw node.unexpectedExitError()
  cluster.install(node, { launcher: to.launcher })
  node.start()
  const startedMs = performance.now()
  // Costs less than the command, which is a process of its own each time.
  await cluster.waitUntilServed(SERVED_TIMEOUT_MS)
  let healthError = await healthErrorOf(from, cluster.endpoints)
  while (healthError !== null) {
    if (!node.running)
      throw new Error(`${node.name} exited after restarting as ${to.name}:\n${node.logTail()}`)
    if (performance.now() - startedMs > SERVED_TIMEOUT_MS)
      throw new Error(`${from.name} reports the cluster as unhealthy:\n${healthError}\n${node.logTail()}`)
    await sleep(POLL_MS)
    healthError = await healthErrorOf(from, cluster.endpoints)
  }
}

/** Returns what `quorate health` of this build says against the cluster; null if nothing. */
function healthErrorOf({ launcher }: ReleasedBuild, endpoints: readonly string[]): Promise<string | null> {
  const args = [launcher, 'health', '--endpoints', endpoints.join(',')]
  return new Promise((resolve) => {
    execFile(process.execPath, args, (error, stdout, stderr) =>
      resolve(error === null ? null : `${stdout}${stderr}`),
    )
  })
}
