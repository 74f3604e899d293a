// One client overloads a cluster in one way after another, while a well-behaved client of each port has its history checked. The run fails
// for an election, for an overload that outlasts its cause, and if `quorate clients` does not name the client. It only prints latencies
// and rates, which depend on the machine.
//
// The overloading client is killed after each cause. The others have recovered once all operations of two seconds take at most 100 ms, or
// twice their earlier p99 up to 200 ms. Three causes also offer three times the best rate that the nodes reach, and print how much of that
// rate is left. Their client then stops, but stays connected.
import { messageOf } from '@quorate/runtime'
import { setTimeout as sleep } from 'node:timers/promises'
import { count, duration, location, optional, text, toggle } from '../../../shared/command-line/flags.ts'
import type { NamedRun } from '../../../shared/command-line/named-run.ts'
import { scriptedRun } from '../../command-line/scripted-run.ts'
import type { Operation } from '../../../shared/history/history.ts'
import { steadyShape } from '../../../shared/history/plan.ts'
import type { Machine } from '../../../shared/lab/machine.ts'
import { HarnessUsageError, UnsupportedEnvironmentError } from '../../../shared/os/errors.ts'
import { releaseIn } from '../../releases/released-build.ts'
import { printLine } from '../../../shared/command-line/output.ts'
import { RpcChildProcess } from '../../processes/rpc-child-process.ts'
import { formatTable } from '../../../shared/command-line/table.ts'
import { workloadClient } from '../../../shared/store/client.ts'
import type { QuorateCluster } from '../../store/quorate-cluster.ts'
import { quorateRedis } from '../../store/quorate-redis.ts'
import { launcher, runQuorate } from '../../store/quorate-serve.ts'
import type { ScriptContext, ScriptedLoad, ScriptSteps } from '../../trial/script.ts'
import { type KeyedLoad, startKeyed } from '../../../shared/workload/keyed.ts'
import { type Cause, causes, type Target, writeData } from './causes.ts'
import { ORDINARY_FOR_MS, ordinaryMsOf, p99Of, recoveryMsOf } from './impact.ts'
import type { ClientCommand, ClientCounts } from './main-client.ts'

const POLL_MS = 250
const BASELINE_SECONDS = 3
/** A cluster that is still slow this long after a cause has ended fails the run. It is twice the deadline of a request. */
const RECOVERY_MS_MAX = 10_000
const OVERLOAD_FACTOR = 3
/** The fractions of a cause's workers that are added, one after the other, to find the best rate. */
const WORKER_FRACTIONS = [0.03, 0.12]
const HEADER = ['cause', 'served', 'refused', 'failures', 'p99 ms', 'Redis p99 ms', 'elections', 'recovery s']

type Client = RpcChildProcess<ClientCommand, ClientCounts>

interface Plan {
  readonly chosen: readonly (readonly [string, Cause])[]
  readonly lengthMs: number
  readonly skipsRates: boolean
}

export const badNeighbour: NamedRun = scriptedRun({
  name: 'bad-neighbour',
  about: 'let one client overload the cluster, and report what the others see',
  flags: {
    causes: text('the causes, separated by commas', Object.keys(causes).join()),
    time: duration('s', count('how long each cause lasts', 8)),
    skipRates: toggle('do not measure the rate at three times the load that the nodes can serve'),
    checkout: optional(location('run the nodes of another checkout, which is already built')),
  },
  scenario: ({ causes: names, time, skipRates, checkout }) => {
    if (process.platform !== 'linux')
      throw new UnsupportedEnvironmentError('only Linux has loopback addresses beside 127.0.0.1')
    const chosen = names.split(',').map((name) => [name, causeNamed(name)] as const)
    return {
      nodes: 3,
      shards: 4,
      clients: 1,
      launcher: checkout === undefined ? launcher : releaseIn(checkout, checkout).launcher,
      extraPorts: ['redis', 'http'],
      // A planned transfer of leadership would look like an election.
      flags: (machine: Machine) => ({
        'balance-leaders-ms': 0,
        redis: machine.address('redis').listen,
        http: machine.address('http').listen,
      }),
      start: (context, cluster) =>
        startLoads(context, cluster, { chosen, lengthMs: time * 1_000, skipsRates: skipRates }),
    }
  },
})

function causeNamed(name: string): Cause {
  const cause = Object.hasOwn(causes, name) ? causes[name] : undefined
  if (cause !== undefined) return cause
  throw new HarnessUsageError(`unknown cause "${name}"; expected ${Object.keys(causes).join(', ')}`)
}

async function startLoads(
  context: ScriptContext,
  cluster: QuorateCluster,
  plan: Plan,
): Promise<ScriptedLoad> {
  // Both Redis clients use the same node, so that they also share its port.
  const node = cluster.machine('n1')
  const target = { endpoints: cluster.endpoints, redis: node.address('redis').listen }
  await writeData(target)
  const redis = workloadClient(await quorateRedis.connect([node]))
  const shape = { ...steadyShape, thinkMsMean: 50, weights: { get: 5, set: 4, incr: 2, del: 1 } }
  const loads = [
    await startKeyed(context, 'native', shape, { workers: 3 }),
    await startKeyed(context, 'redis', shape, {
      workers: 3,
      wrap: (unused) => ({ execute: (operation) => redis.execute(operation), close: () => unused.close() }),
    }),
  ]
  const overloads = new Overloads(cluster, target, loads)
  return {
    play: (steps) => overloads.play(steps, plan),
    stop: async () => void (await Promise.all(loads.map((load) => load.stop()))),
    judge: async () => {
      try {
        return (await Promise.all(loads.map((load) => load.judge()))).flat()
      } finally {
        await redis.close()
      }
    },
    lacks: () => overloads.problems.map((message) => ({ by: 'overload', message, operations: [] })),
    allowsFailure: (operation) => overloads.failures.has(operation),
  }
}

class Overloads {
  readonly problems: string[] = []
  /** The operations of well-behaved clients that failed during a cause, or before the recovery from it. */
  readonly failures = new Set<Operation>()
  readonly #rows: string[][] = []
  readonly #cluster: QuorateCluster
  readonly #target: Target
  readonly #loads: readonly KeyedLoad[]
  #ordinaryMs = ordinaryMsOf([])

  constructor(cluster: QuorateCluster, target: Target, loads: readonly KeyedLoad[]) {
    this.#cluster = cluster
    this.#target = target
    this.#loads = loads
  }

  async play(steps: ScriptSteps, { chosen, lengthMs, skipsRates }: Plan): Promise<void> {
    // New nodes are slow for several seconds, and would make a long latency count as ordinary.
    await this.#waitForRecovery(performance.now())
    const fromMs = performance.now()
    await steps.baseline(BASELINE_SECONDS)
    this.#ordinaryMs = ordinaryMsOf(this.#historiesSince(fromMs).flat())
    printLine(`latency is ordinary up to ${this.#ordinaryMs.toFixed(0)} ms`)
    for (const [name, { workers, measuresRate, line = 'most work' }] of chosen) {
      await this.#step(steps, name, { cause: name, end: 'kill' }, async (client) => {
        await client.request({ do: 'addWorkers', count: workers })
        await Promise.all([sleep(lengthMs), sleep(lengthMs / 2).then(() => this.#findClient(name, line))])
      })
      if (measuresRate === true && !skipsRates)
        await this.#step(steps, `${name} x${OVERLOAD_FACTOR}`, { cause: name, end: 'stop' }, (client) =>
          measureRate(client, workers, lengthMs),
        )
    }
    printLine(formatTable(HEADER, this.#rows))
  }

  /** Runs `load` in a new client, and waits for the recovery. After `stop`, the client stays connected, so only deadlines end its requests. */
  async #step(
    steps: ScriptSteps,
    title: string,
    { cause, end }: { readonly cause: string; readonly end: 'kill' | 'stop' },
    load: (client: Client) => Promise<void>,
  ): Promise<void> {
    const termsBefore = await this.#cluster.sumOfTerms()
    const lengths = this.#loads.map(({ history }) => history.length)
    const since = (): Operation[][] => this.#loads.map(({ history }, at) => history.slice(lengths[at]))
    const client: Client = new RpcChildProcess(new URL('./main-client.ts', import.meta.url), {
      LOCAL_ADDRESS: this.#host,
    })
    await client.request({ do: 'open', cause, target: this.#target })
    const fromMs = performance.now()
    await steps.run(title, [], () => load(client))
    const { served, failed } = await client.request({ do: 'stop' })
    if (end === 'kill') await client.kill()
    const endMs = performance.now()
    const recoveryMs = await this.#waitForRecovery(endMs)
    await client.kill()
    const elections = (await this.#cluster.sumOfTerms()) - termsBefore
    const failures = since().flatMap((history) => history.filter(({ type }) => type !== 'ok'))
    for (const operation of failures) this.failures.add(operation)
    if (served === 0) this.problems.push(`${title}: no request of the client was served`)
    if (elections !== 0) this.problems.push(`${title}: the terms rose by ${elections}`)
    if (recoveryMs === null) this.problems.push(`${title}: no recovery within ${RECOVERY_MS_MAX} ms`)
    const p99s = this.#historiesSince(fromMs, endMs).map(p99Of)
    const figures = [served, failed, failures.length, ...p99s, elections].map((figure) => figure.toFixed(0))
    this.#rows.push([title, ...figures, recoveryMs === null ? '-' : (recoveryMs / 1_000).toFixed(1)])
  }

  #historiesSince(fromMs: number, toMs: number = Infinity): Operation[][] {
    return this.#loads.map(({ history }) => history.filter(({ callMs }) => callMs >= fromMs && callMs < toMs))
  }

  async #waitForRecovery(endMs: number): Promise<number | null> {
    while (performance.now() - endMs < RECOVERY_MS_MAX + ORDINARY_FOR_MS) {
      await sleep(POLL_MS)
      const recoveryMs = recoveryMsOf(this.#historiesSince(0).flat(), endMs, this.#ordinaryMs)
      if (recoveryMs !== null) return recoveryMs
    }
    return null
  }

  /** Prints the line of `quorate clients` that begins with `start`, and checks that it names the client. */
  async #findClient(cause: string, start: string): Promise<void> {
    const output = await runQuorate(['clients'], this.#target.endpoints).catch(messageOf)
    const line = output.split('\n').find((one) => one.startsWith(start)) ?? output.slice(0, 500)
    printLine(`  ${line}`)
    if (!line.startsWith(start) || !line.includes(`${this.#host}:`))
      this.problems.push(`${cause}: the line "${start}" does not name ${this.#host}`)
  }

  /** Each step's client has an address of its own, so that a line about an earlier client does not count. */
  get #host(): string {
    return `127.0.1.${this.#rows.length + 1}`
  }
}

/** Finds the best rate with few requests in flight, and prints how much of it is left if the client offers a multiple. */
async function measureRate(client: Client, workers: number, lengthMs: number): Promise<void> {
  const ratesOver = async (ms: number): Promise<{ sent: number; served: number }> => {
    const from = await client.request({ do: 'count' })
    await sleep(ms)
    const to = await client.request({ do: 'count' })
    const seconds = (to.atMs - from.atMs) / 1_000
    return { sent: (to.sent - from.sent) / seconds, served: (to.served - from.served) / seconds }
  }
  let best = 0
  for (const fraction of WORKER_FRACTIONS) {
    await client.request({ do: 'addWorkers', count: Math.ceil(workers * fraction) })
    best = Math.max(best, (await ratesOver(lengthMs / 3)).served)
  }
  await client.request({ do: 'offer', perSecond: best * OVERLOAD_FACTOR })
  // The rate only falls once the queues hold more than the nodes can serve within a deadline, which takes 7.5 s.
  await sleep(lengthMs)
  const { sent, served } = await ratesOver(lengthMs * 0.75)
  const rates = `${served.toFixed(0)} of ${sent.toFixed(0)} requests a second are served`
  printLine(`  ${rates}: ${(served / best).toFixed(2)} of the best rate, ${best.toFixed(0)}`)
}
