// Upgrades a cluster node by node from a release to the current build, and back, while clients of both versions write the same keys.
// Their operations are checked as one history: none may fail, be lost, be applied twice or have an unknown outcome. If all nodes end up
// upgraded, the slots of these keys are then moved to another shard, and the upgrade is finalized. The release must then refuse to start
// if the level has risen, and must still run otherwise. Redis clients run scripts and transactions throughout.
//
// With `--finalize self`, the nodes restart with a short waiting time instead, and must finalize by themselves. With `--finalize hold`, an
// operator holds the upgrade first. The level must then stay, and the release must still run.
//
// With `--data`, the nodes begin with the directories of a cluster that an older release made, and so at that cluster's level. While the
// steps keep a node stopped, the restart of another takes the majority away, and only then may operations fail.
//
// With `--full-mib`, the cache is at its limit and evicts throughout. The history allows no eviction of its own keys: they are in constant
// use, so the cache must prefer the entries that nobody reads.
import { connect } from '@quorate/client'
import { areServed, LEVEL } from '@quorate/protocol'
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { cpSync, mkdirSync } from 'node:fs'
import path from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { count, location, optional, text, toggle } from '../../shared/command-line/flags.ts'
import type { NamedRun } from '../../shared/command-line/named-run.ts'
import { scriptedRun, SERVED_TIMEOUT_MS } from '../command-line/scripted-run.ts'
import { checkout as thisCheckout } from '../install/package.ts'
import type { Machine } from '../../shared/lab/machine.ts'
import { startKeyed } from '../../shared/workload/keyed.ts'
import {
  buildCommit,
  lastRelease,
  type ReleasedBuild,
  releaseIn,
  unpackArchive,
  unpackLastRelease,
} from '../releases/released-build.ts'
import { type ReleasedLoad, startReleasedLoad } from '../releases/released-load.ts'
import { printLine } from '../../shared/command-line/output.ts'
import { makeWorkDirectory, removeWorkDirectory } from '../processes/work-directory.ts'
import type { Flags } from '../store/flags.ts'
import type { QuorateCluster } from '../store/quorate-cluster.ts'
import { dataDirectoryOf, runQuorate } from '../store/quorate-serve.ts'
import { makeStandalone } from '../store/redis-port-cluster.ts'
import { Outages } from '../trial/outages.ts'
import type { ScriptContext, ScriptedLoad, ScriptSteps } from '../trial/script.ts'
import type { Operation } from '../../shared/history/history.ts'
import { slotsOf } from '../../shared/history/key-slots.ts'
import { mixedShape } from '../../shared/history/plan.ts'
import { RedisCounters } from '../../shared/workload/redis-counters.ts'
import { applyShardChange } from './apply-shard-change.ts'
import { CacheFiller } from './cache-filler.ts'

const POLL_MS = 100
/** The number of operations that each version's clients must complete before every step, and after the last step. */
const OPERATIONS_BETWEEN = 100
/** The same for the Redis client of each node. */
const INCREMENTS_BETWEEN = 6

/** Stands for the 24 hours after which a cluster finalizes by itself. */
const FINALIZE_AFTER_MS = 2_000
const FINALIZERS = ['operator', 'self', 'hold'] as const

const currentBuild = releaseIn(thisCheckout, 'today')

export const upgrade: NamedRun = scriptedRun({
  name: 'upgrade',
  about: 'do a rolling upgrade from a release under load, then roll back or finalize it',
  flags: {
    from: text(
      'commit to upgrade from; any but the last release is built first, which needs the npm registry',
      lastRelease,
    ),
    checkout: optional(location('a checkout in which that version is already built')),
    data: optional(
      location('a .tar.br with the data directories n1 to n3 of a cluster with --shards shards'),
    ),
    // By default, n2 switches back and forth while the cluster has mixed versions.
    steps: text(
      'in this order, the nodes that change to the other version, and stop:NODE or start:NODE',
      'n1,n2,n2,n2,n3,n1,n2,n3',
    ),
    finalize: text(`who finalizes the upgrade: ${FINALIZERS.join(', ')}`, 'operator'),
    shards: count('number of shards', 4),
    clients: count('total number of clients of both versions', 16),
    fullMib: optional(count('keep the cache full and evicting, at this limit in MiB', 64)),
    largeCalls: toggle('let the Redis clients also send calls with up to 30,000 members or 3 MB'),
  },
  scenario: ({ from, checkout, data, steps, finalize: by, shards, clients, fullMib, largeCalls }) => {
    const finalizer = FINALIZERS.find((one) => one === by)
    if (finalizer === undefined) throw new Error(`--finalize must be one of ${FINALIZERS.join(', ')}`)
    const flags = (machine: Machine): Flags => ({
      redis: machine.address('redis').listen,
      ...(fullMib !== undefined && { 'max-bytes': `${fullMib}MiB` }),
      // As in containers, the Redis ports of these nodes dial peer ports.
      ...(machine.name !== 'n3' && { advertise: machine.address('client').listen }),
    })
    const directory = makeWorkDirectory('releases')
    process.once('exit', () => removeWorkDirectory(directory))
    const unpackOrBuild = (place: string): ReleasedBuild =>
      from.startsWith(lastRelease) ? unpackLastRelease(place) : buildCommit(from, place)
    const released =
      checkout === undefined
        ? unpackOrBuild(path.join(directory, 'release'))
        : releaseIn(path.resolve(checkout), path.basename(checkout))
    return {
      nodes: 3,
      shards,
      launcher: released.launcher,
      extraPorts: ['redis'],
      flags,
      clients: Math.ceil(clients / 2),
      prepare: (machines) => {
        if (data !== undefined) copyData(path.resolve(data), path.join(directory, 'data'), machines)
      },
      start: (context, cluster) =>
        start(context, cluster, {
          released,
          flags,
          finalizer,
          order: steps.split(','),
          hasData: data !== undefined,
          isFull: fullMib !== undefined,
          hasLargeCalls: largeCalls,
        }),
    }
  },
})

interface Plan {
  /** The version that the nodes run initially. */
  readonly released: ReleasedBuild
  /** A node's name switches that node to the other version. `stop:NAME` and `start:NAME` keep its version. */
  readonly order: readonly string[]
  readonly flags: (machine: Machine) => Flags
  readonly finalizer: (typeof FINALIZERS)[number]
  readonly hasData: boolean
  readonly isFull: boolean
  readonly hasLargeCalls: boolean
}

interface Clients {
  readonly loads: readonly ReleasedLoad[]
  readonly redis: RedisCounters
  readonly filler: CacheFiller | null
  readonly outages: Outages
}

function copyData(archive: string, unpacked: string, machines: readonly Machine[]): void {
  mkdirSync(unpacked)
  unpackArchive(archive, unpacked)
  for (const node of machines)
    cpSync(path.join(unpacked, node.name), dataDirectoryOf(node), { recursive: true })
}

async function start(context: ScriptContext, cluster: QuorateCluster, plan: Plan): Promise<ScriptedLoad> {
  if (plan.hasData) await makeStandalone(cluster)
  const filler = plan.isFull ? await CacheFiller.start(cluster) : null
  const history: Operation[] = []
  const outages = new Outages()
  const record = (operation: Operation): void => {
    history.push(operation)
    outages.record(operation)
    context.record(operation)
  }
  // The keyed workload runs no clients of its own. It only does the final reads, and checks the combined history of both builds' clients.
  const keyed = await startKeyed(
    context,
    'upgrade',
    { ...mixedShape, suffix: '' },
    { count: 0, alsoRead: () => history },
  )
  const keys = keyed.keys()
  const options = { endpoints: cluster.endpoints, clients: context.clients, shape: mixedShape }
  const loads = await Promise.all(
    [currentBuild, plan.released].map((build) => startReleasedLoad(build, options, record)),
  )
  const redis = new RedisCounters(plan.hasLargeCalls)
  for (const node of cluster.machines) redis.connect(node)
  const stopRedis = (): Promise<unknown> =>
    Promise.all(cluster.machines.map(async (node) => redis.disconnect(node)))
  const clients = { loads, redis, filler, outages }
  return {
    play: async (steps) => {
      const releasedLevel = await supportedLevelOf(cluster)
      const upgraded = await changeVersions(cluster, steps, clients, plan)
      if (upgraded === cluster.machines.length) {
        await moveSlotsToOneShard(cluster, steps, [...keys, ...redis.keys])
        await finalize(cluster, steps, clients, plan, releasedLevel)
        await waitForWork(cluster, clients)
      }
      await stopRedis()
      printLine(`${redis.verify()} Redis scripts and transactions, each applied once`)
    },
    allowsFailure: (operation) => outages.failed.has(operation),
    stop: async () =>
      void (await Promise.all([stopRedis(), filler?.stop(), ...loads.map((load) => load.stop())])),
    judge: () => keyed.judge(),
  }
}

/** Resolves with the highest level that the running nodes support. */
async function supportedLevelOf(cluster: QuorateCluster): Promise<number> {
  const [status] = await cluster.waitFor('a node answers', SERVED_TIMEOUT_MS, (all) => all.length > 0)
  return status?.level.supported ?? assert.fail('the release reports no level')
}

/** Resolves with the number of nodes that end up running the current build. */
async function changeVersions(
  cluster: QuorateCluster,
  steps: ScriptSteps,
  clients: Clients,
  { released, order }: Plan,
): Promise<number> {
  const upgraded = new Set<string>()
  const stopped = new Set<Machine>()
  for (const step of order) {
    await waitForWork(cluster, clients)
    await printLevels(cluster)
    const [, action, name = ''] = /^(?:(stop|start):)?(.*)$/.exec(step) ?? []
    const node = cluster.machine(name)
    const [build, other] = upgraded.has(name) ? [currentBuild, released] : [released, currentBuild]
    await clients.redis.disconnect(node)
    if (action === 'stop') {
      stopped.add(node)
      await steps.run(`${name} stops`, [name], () => node.stop())
      continue
    }
    if (action === 'start') {
      stopped.delete(node)
      await steps.run(`${name} starts as ${build.name}`, [name], async () => {
        node.start()
        await waitUntilHealthy(cluster, node, other, build)
      })
    } else {
      if (!upgraded.delete(name)) upgraded.add(name)
      await steps.run(`${name} restarts as ${other.name}`, [name], async () => {
        if (stopped.size > 0) return restartWithOutage(cluster, clients, node, other)
        await restartAs(cluster, node, other)
        await waitUntilHealthy(cluster, node, build, other)
      })
    }
    clients.redis.connect(node)
  }
  await waitForWork(cluster, clients)
  await printLevels(cluster)
  printLine(`upgraded nodes at the end: ${[...upgraded].toSorted().join(', ') || 'none'}`)
  return upgraded.size
}

async function printLevels(cluster: QuorateCluster): Promise<void> {
  const levels = (await cluster.statuses()).map(({ id, level }) => `${id} ${level?.cluster}`)
  printLine(`levels: ${levels.toSorted().join(', ')}`)
}

/** Restarts a node while another one is stopped, and waits until the two running nodes serve all clients again. */
async function restartWithOutage(
  cluster: QuorateCluster,
  { redis, outages }: Clients,
  node: Machine,
  build: ReleasedBuild,
): Promise<void> {
  const others = cluster.machines.filter((one) => one.running && one !== node)
  for (const other of others) await redis.disconnect(other)
  outages.begin()
  await restartAs(cluster, node, build)
  const groups = Array.from({ length: cluster.shards + 1 }, (_, group) => group)
  await cluster.waitFor(
    'the running nodes serve every shard',
    SERVED_TIMEOUT_MS,
    (all) => all.length > others.length && areServed(all, groups),
  )
  const servedMs = performance.now()
  await waitUntil(() => outages.endIfRecovered(servedMs), 'a client has not recovered from the outage')
  for (const other of others) redis.connect(other)
}

/** Finalizes or holds the upgrade, and checks that a node can go back only if the cluster has stayed at the release's level. */
async function finalize(
  cluster: QuorateCluster,
  steps: ScriptSteps,
  clients: Clients,
  plan: Plan,
  releasedLevel: number,
): Promise<void> {
  const { released, finalizer } = plan
  const level = finalizer === 'hold' ? releasedLevel : LEVEL
  const hasNewLevel = releasedLevel < level
  const command = ['finalize-upgrade', '--yes', '-o', 'json', '--timeout', `${SERVED_TIMEOUT_MS}ms`]
  if (finalizer === 'hold') await runQuorate([...command, '--hold'], cluster.endpoints, currentBuild.launcher)
  if (finalizer !== 'operator') await shortenWait(cluster, steps, clients, plan)
  const outcome = { operator: 'is finalized', self: 'finalizes itself', hold: 'is held' }[finalizer]
  await steps.run(`the upgrade from level ${releasedLevel} to ${LEVEL} ${outcome}`, [], async () => {
    if (finalizer === 'operator') {
      const output = await runQuorate(command, cluster.endpoints, currentBuild.launcher)
      const { from, to } = JSON.parse(output) as { from: number; to: number }
      if (from !== releasedLevel) throw new Error(`the level had changed to ${from} without an operator`)
      if (to !== LEVEL) throw new Error(`finalizing has raised the level only to ${to}`)
    }
    // Nothing announces a raise that does not come, so the nodes get twice the time that they would need.
    if (finalizer === 'hold') await sleep(2 * FINALIZE_AFTER_MS)
    await cluster.waitFor(
      `all nodes have level ${level}`,
      SERVED_TIMEOUT_MS,
      (all) => all.length === cluster.machines.length && all.every((one) => one.level.cluster === level),
    )
  })
  await waitForWork(cluster, clients)
  const node = cluster.machine('n1')
  await clients.redis.disconnect(node)
  await steps.run(
    `${node.name} ${hasNewLevel ? 'refuses to start' : 'still starts'} as ${released.name}`,
    [node.name],
    async () => {
      await restartAs(cluster, node, released)
      await (hasNewLevel
        ? waitUntilRefused(cluster, node, released)
        : waitUntilHealthy(cluster, node, currentBuild, released))
    },
  )
  clients.redis.connect(node)
}

/** Restarts each node with a short waiting time. The time for which it has run the current build still counts. */
async function shortenWait(
  cluster: QuorateCluster,
  steps: ScriptSteps,
  { redis }: Clients,
  { flags }: Plan,
): Promise<void> {
  for (const node of cluster.machines) {
    await redis.disconnect(node)
    await steps.run(
      `${node.name} restarts with a waiting time of ${FINALIZE_AFTER_MS} ms`,
      [node.name],
      async () => {
        await restartAs(cluster, node, currentBuild, {
          ...flags(node),
          'finalize-after-ms': FINALIZE_AFTER_MS,
        })
        await waitUntilHealthy(cluster, node, currentBuild, currentBuild)
      },
    )
    redis.connect(node)
  }
}

/** Waits until the release has refused the node's directory, and starts the node as the current build again. */
async function waitUntilRefused(
  cluster: QuorateCluster,
  node: Machine,
  released: ReleasedBuild,
): Promise<void> {
  await waitUntil(() => !node.running, `${released.name} runs on a directory of a higher level`)
  if (!node.logTail().includes('NEWER_FORMAT')) throw node.unexpectedExitError()
  cluster.install(node, { launcher: currentBuild.launcher })
  node.start()
  await cluster.waitUntilServed(SERVED_TIMEOUT_MS)
}

/** Moves the slots of all the clients' keys to a single shard. */
async function moveSlotsToOneShard(
  { endpoints }: QuorateCluster,
  steps: ScriptSteps,
  keys: readonly string[],
): Promise<void> {
  const admin = await connect(endpoints)
  const slots = slotsOf(keys)
  // The operators of a stored cluster may have paused its moves.
  await admin.admin.apply({ paused: false })
  const owners = admin.shardMap().slots
  const moved = slots.filter((slot) => owners[slot] !== 1).length
  await steps.run(`${moved} slots move`, [], () => applyShardChange(admin, { do: 'move', to: 1, slots }))
  await admin.close()
}

/** Waits until each version's clients have completed `OPERATIONS_BETWEEN` more operations, and a full cache has evicted again. */
async function waitForWork({ machines }: QuorateCluster, { loads, redis, filler }: Clients): Promise<void> {
  const goals = [
    ...loads.map((load) => goalOf(() => load.completed(), OPERATIONS_BETWEEN)),
    ...machines
      .filter(({ running }) => running)
      .map((node) => goalOf(() => redis.completed(node), INCREMENTS_BETWEEN)),
  ]
  await waitUntil(() => goals.every((isReached) => isReached()), 'the clients are making no progress')
  await filler?.fill()
}

function goalOf(completed: () => number, more: number): () => boolean {
  const goal = completed() + more
  return () => completed() >= goal
}

async function waitUntil(condition: () => boolean, failure: string): Promise<void> {
  const untilMs = performance.now() + SERVED_TIMEOUT_MS
  while (!condition()) {
    if (performance.now() > untilMs) throw new Error(failure)
    await sleep(POLL_MS)
  }
}

async function restartAs(
  cluster: QuorateCluster,
  node: Machine,
  { launcher }: ReleasedBuild,
  flags?: Flags,
): Promise<void> {
  if (!(await node.stop())) throw node.unexpectedExitError()
  cluster.install(node, { launcher, ...(flags && { flags }) })
  node.start()
}

/** Waits until `quorate health` of version `from` reports a healthy cluster, after the node has restarted as version `to`. */
async function waitUntilHealthy(
  cluster: QuorateCluster,
  node: Machine,
  from: ReleasedBuild,
  to: ReleasedBuild,
): Promise<void> {
  const startedMs = performance.now()
  // Poll in-process first, which is cheaper than spawning `quorate health` for each attempt.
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

/** Runs the given build's `quorate health`, and returns its output if it fails, or null if the cluster is healthy. */
function healthErrorOf({ launcher }: ReleasedBuild, endpoints: readonly string[]): Promise<string | null> {
  const args = [launcher, 'health', '--endpoints', endpoints.join(',')]
  return new Promise((resolve) => {
    execFile(process.execPath, args, (error, stdout, stderr) =>
      resolve(error === null ? null : `${stdout}${stderr}`),
    )
  })
}
