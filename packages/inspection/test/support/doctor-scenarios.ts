// The faults that `quorate doctor` names a repair for, and what it means that the repair has worked.
import type { NodeOptions } from '@quorate/node'
import { DamagedRowError } from '@quorate/storage'
import { expect } from 'vitest'
import { type ClusterOptions, TestCluster } from '../../../node/test/support/cluster.ts'
import { serveBelowLevel } from '../../../node/test/support/serve-below-level.ts'
import { AdvisedOperator } from './advised-operator.ts'

const MIB = 1_048_576
const REPLACE_AFTER_MS = 300_000
const SOON = { replaceAfterMs: 3_000 }
const NEVER = { replaceAfterMs: 0 }
const KEYS = Array.from({ length: 8 }, (_, at) => `key${at}`)
const GONE = /gone for good/

interface Scenario {
  /** The check that must report the fault. */
  readonly check: string
  readonly fault: string
  readonly nodes?: number
  readonly shards?: number
  readonly settings?: ClusterOptions['settings']
  readonly options?: (name: string) => Partial<NodeOptions>
  /** Runs before the nodes start. */
  readonly prepare?: (cluster: TestCluster) => void
  readonly inject?: (operator: AdvisedOperator) => unknown
  /** Selects among the alternatives of an advice by what only the operator knows, such as that a machine is gone. */
  readonly choice?: RegExp
  /** True if every CI run follows the scenario. The others take too long together, and run in the long tier. */
  readonly isEssential?: true
}

const kill =
  (...names: readonly string[]) =>
  (operator: AdvisedOperator): void =>
    names.forEach((name) => operator.kill(name))

const lose =
  (...names: readonly string[]) =>
  (operator: AdvisedOperator): void =>
    names.forEach((name) => operator.gone.add(operator.kill(name).name))

/** Runs steps in order. A string is a command line, and a number is a pause in ms. */
const steps =
  (...all: readonly (string | number | ((operator: AdvisedOperator) => unknown))[]) =>
  async (operator: AdvisedOperator): Promise<void> => {
    for (const step of all)
      if (typeof step === 'string') await operator.succeed(step)
      else await (typeof step === 'number' ? operator.cluster.run(step) : step(operator))
  }

/** Leaves this multiple of the node's reserve free. */
const fillDisk =
  (name: string, reserves: number) =>
  ({ cluster }: AdvisedOperator): void => {
    const machine = cluster.machine(name)
    const { reserveBytes } = machine.status()?.disk ?? expect.unreachable()
    machine.disk.capacityBytes = machine.disk.usedBytes + Math.floor(reserves * reserveBytes)
  }

/** Restarts the node without memory for entries, and makes it lead, so that the next reads meet the error in its store. */
const failStore =
  (error: Error, name = 'n2', shard = 1) =>
  async (operator: AdvisedOperator) => {
    const { cluster } = operator
    await cluster.run(1_000)
    await operator.restart(name, { memory: 1 })
    await operator.succeed(`quorate shard transfer-leader ${shard} --to ${name}`)
    const machine = cluster.machine(name)
    machine.storeFault = (call, group) => (call === 'getMany' && group === shard ? error : null)
    for (const key of KEYS)
      if (machine.shard(shard)?.state === 'live') await operator.type(`quorate get ${key}`)
    machine.storeFault = () => null
  }

/** Writes more than the log retains, so that a follower that declines the entries needs a snapshot. */
const outrunLog = steps(
  2_000,
  ...Array.from({ length: 30 }, (_, at) => `quorate set large${at} ${'x'.repeat(20_000)}`),
)

const hide = ({ cluster }: AdvisedOperator): void =>
  cluster.hub.partition((from, to) => from.startsWith('client') && to === 'n3')

const inZones = (name: string): Partial<NodeOptions> => ({ labels: { zone: name } })

const farLeader = steps(
  'quorate shard transfer-leader 1 --to n3',
  ({ cluster }) => cluster.hub.setFault((from, to) => [from === 'n3' || to === 'n3' ? 35 : 1]),
  21_000,
)

export const scenarios: readonly Scenario[] = [
  { check: 'shards are served', fault: 'two of three nodes are down', inject: kill('n2', 'n3') },
  {
    check: 'shards are served',
    fault: 'the network separates all nodes',
    inject: ({ cluster }) => cluster.hub.partition((from, to) => from.startsWith('n') && to.startsWith('n')),
  },
  {
    check: 'shards are served',
    fault: 'a firewall hides a leader from the operator',
    inject: steps('quorate shard transfer-leader 1 --to n3', hide),
  },
  { check: 'plan is seen', fault: 'the meta group has no majority', inject: kill('n1', 'n2') },
  { check: 'nodes are heard', fault: 'a node is down', inject: kill('n3') },
  {
    check: 'nodes are heard',
    fault: 'a disk is lost',
    isEssential: true,
    inject: kill('n3'),
    choice: /disk is lost/,
  },
  {
    check: 'nodes are heard',
    fault: 'a disk is lost in a cluster that does not heal',
    settings: NEVER,
    inject: kill('n3'),
    choice: /disk is lost/,
  },
  {
    check: 'nodes are heard',
    fault: 'a disk is lost while moves are paused',
    inject: steps('quorate rebalance pause', kill('n3')),
    choice: /disk is lost/,
  },
  {
    check: 'nodes are heard',
    fault: 'one of three machines is gone',
    isEssential: true,
    options: inZones,
    inject: lose('n3'),
    choice: GONE,
  },
  {
    check: 'nodes are heard',
    fault: 'one of four machines is gone',
    nodes: 4,
    inject: lose('n3'),
    choice: GONE,
  },
  {
    check: 'nodes are heard',
    fault: 'a machine is gone and already replaced',
    nodes: 4,
    settings: SOON,
    inject: steps(lose('n3'), 5_000),
    choice: GONE,
  },
  {
    check: 'nodes are heard',
    fault: 'two of five machines are gone, which looks like a partition',
    nodes: 5,
    settings: SOON,
    inject: steps('quorate rebalance set --copies 5 --wait', lose('n4', 'n5'), 6_000),
    choice: GONE,
  },
  {
    check: 'nodes answer',
    fault: 'a firewall hides a node from the operator',
    inject: hide,
  },
  { check: 'disks have space', fault: 'a disk is nearly full', inject: fillDisk('n2', 1.9) },
  { check: 'disks have space', fault: 'a disk is full', isEssential: true, inject: fillDisk('n2', 0.9) },
  {
    check: 'replicas are sound',
    fault: 'a full follower is far behind',
    shards: 1,
    inject: steps(fillDisk('n2', 0.2), outrunLog),
  },
  {
    check: 'replicas are sound',
    fault: 'a full follower has no node to move to',
    shards: 1,
    inject: fillDisk('n2', 0.2),
    choice: /move the replicas instead/,
  },
  {
    check: 'nodes are heard',
    fault: 'a disk is lost while another is full',
    inject: steps(fillDisk('n2', 0.9), kill('n3')),
    choice: /disk is lost/,
  },
  {
    check: 'databases have space',
    fault: 'a Redis database is nearly full',
    shards: 1,
    options: () => ({ maxBytes: MIB }),
    inject: steps(
      ...Array.from(
        { length: 9 },
        (_, at) => `quorate set \0db16\0{16}job${at} ${'x'.repeat(50_000)} --no-evict`,
      ),
    ),
    choice: /raise the size limit/,
  },
  {
    check: 'the cache has space',
    fault: 'a cache that never evicts is nearly full',
    shards: 1,
    options: () => ({ maxBytes: MIB }),
    inject: steps(
      'quorate redis --eviction-policy cache=noeviction --yes',
      ...Array.from({ length: 18 }, (_, at) => `quorate set job${at} ${'x'.repeat(50_000)}`),
    ),
    choice: /raise the size limit/,
  },
  ...[/disk is broken/, /give up the node/].map((choice): Scenario => ({
    check: 'disks are sound',
    fault: `a disk hangs, and the operator chooses "${choice.source}"`,
    inject: steps(
      ({ cluster }) => {
        const name = cluster.followers(0)[0]?.name ?? ''
        cluster.machine(name).disk.syncLatencyMs = [3_600_000, 3_600_000]
      },
      'quorate set other 1',
      2_000,
    ),
    choice,
  })),
  {
    check: 'disks are fast',
    fault: 'a disk is slow',
    shards: 1,
    inject: steps(
      ({ cluster }) => (cluster.machine('n2').disk.syncLatencyMs = [900, 900]),
      ...Array.from({ length: 8 }, () => steps('quorate set other 1', 900)),
    ),
  },
  {
    check: 'clocks agree',
    fault: 'a clock is wrong',
    inject: ({ cluster }) => (cluster.machine('n2').process.wallOffsetMs = 5_000),
  },
  {
    check: 'replicas are sound',
    fault: 'a replica has stopped',
    shards: 1,
    inject: failStore(new Error('poison')),
  },
  {
    check: 'replicas are sound',
    fault: 'a replica is quarantined in a cluster that does not heal',
    shards: 1,
    settings: NEVER,
    inject: failStore(new DamagedRowError(1, 'rot')),
  },
  {
    check: 'replicas are sound',
    fault: 'replicas of two shards have stopped on different nodes',
    inject: steps(failStore(new Error('poison'), 'n1', 1), failStore(new Error('poison'), 'n2', 2)),
  },
  {
    check: 'replicas are sound',
    fault: 'replicas of two shards on different nodes are replaced, as if they stopped at each start',
    inject: steps(failStore(new Error('poison'), 'n1', 1), failStore(new Error('poison'), 'n2', 2)),
    choice: /stops again/,
  },
  {
    check: 'replicas are sound',
    fault: 'the only replica has stopped',
    nodes: 1,
    shards: 1,
    inject: failStore(new Error('poison'), 'n1'),
  },
  {
    check: 'replicas are sound',
    fault: 'replicas of two shards are quarantined on different nodes of a cluster that does not heal',
    settings: NEVER,
    inject: steps(
      failStore(new DamagedRowError(1, 'rot'), 'n1', 1),
      failStore(new DamagedRowError(2, 'rot'), 'n2', 2),
    ),
  },
  {
    check: 'copies are complete',
    fault: 'more copies were ordered in a cluster that does not heal',
    nodes: 5,
    settings: NEVER,
    inject: steps('quorate rebalance set --copies 5'),
  },
  { check: 'moves go on', fault: 'moves are paused', inject: steps('quorate rebalance pause') },
  ...[/--join/, /undrain/].map((choice): Scenario => ({
    check: 'nothing waits',
    fault: `a drain lacks a node, and the operator chooses "${choice.source}"`,
    inject: steps('quorate node drain n3'),
    choice,
  })),
  {
    check: 'nothing waits',
    fault: 'a requested move has an unfit target',
    nodes: 4,
    shards: 1,
    inject: async (operator) => {
      const { cluster } = operator
      const [hosts, spare] = [true, false].map((has) =>
        cluster.machines.filter((one) => (one.shard(1) !== null) === has).map(({ name }) => name),
      )
      const target = spare?.[0] ?? ''
      await steps(
        'quorate rebalance pause',
        `quorate rebalance apply --move 1=${[target, ...(hosts ?? []).slice(1)].join()}`,
        kill(target),
        // During the first ten seconds, the advice is to wait for the node.
        12_000,
        'quorate rebalance resume',
      )(operator)
    },
  },
  {
    check: 'nothing waits',
    fault: 'a new shard lacks a node',
    inject: steps(kill('n3'), 2_000, 'quorate shard add'),
    choice: /rebalance cancel/,
  },
  {
    check: 'upgrade is finalized',
    fault: 'an upgrade is held',
    settings: { initialLevel: 15, levelMin: 15 },
    options: () => ({ holdUpgrade: true }),
    prepare: serveBelowLevel,
  },
  {
    check: 'copies are spread',
    fault: 'all nodes are in one zone',
    options: () => ({ labels: { zone: 'a' } }),
  },
  {
    check: 'copies are spread',
    fault: 'two nodes share a machine without a label',
    prepare: (cluster) => {
      for (const name of ['n1', 'n2']) cluster.machine(name).machineBoot = 'shared'
    },
  },
  { check: 'several copies', fault: 'there is one node', nodes: 1 },
  {
    check: 'several copies',
    fault: 'shards have one copy',
    inject: steps('quorate rebalance set --copies 1 --wait'),
  },
  { check: 'nodes are replaced', fault: 'the cluster does not heal', settings: NEVER },
  {
    check: 'leaders are even',
    fault: 'one node leads all shards',
    shards: 4,
    inject: steps(
      'quorate rebalance set --leaders even',
      ...[1, 2, 3, 4].map((shard) => `quorate shard transfer-leader ${shard} --to n1`),
    ),
  },
  ...[inZones, () => ({})].map((options): Scenario => ({
    check: 'leaders are near',
    fault: `a leader is far away, and the nodes have ${options === inZones ? 'zones' : 'no labels'}`,
    shards: 1,
    settings: { balanceLeadersMs: 500 },
    options,
    inject: farLeader,
  })),
  {
    check: 'leaders can be preferred',
    fault: 'the preferred label is gone',
    options: inZones,
    inject: steps('quorate rebalance set --prefer-leaders zone=n1', 'quorate node label n1 zone=other'),
  },
  ...[/node remove/, /undrain/].map((choice): Scenario => ({
    check: 'drained nodes go',
    fault: `a node is drained, and the operator chooses "${choice.source}"`,
    nodes: 4,
    inject: steps('quorate node drain n3 --wait'),
    choice,
  })),
]

const IN_APPLICATION = 'the repair is a change of the application, and the finding reports the past'
const NEEDS_AUTHORITY =
  "only the operator's certificate authority can issue the files, and nodes in memory have no TLS"

/** The checks whose advice no scenario can follow, each with the reason. */
export const withoutScenario: Readonly<Record<string, string>> = {
  'addresses are distinct': 'the repair needs a proxy; docs/proxy.system.test.ts follows the advised section',
  'protected entries have space': 'large-tag.system.test.ts follows the advice on a real node',
  'shards have room': 'large-tag.system.test.ts follows the advice on a real node',
  'busy databases are apart':
    'it needs steady traffic in two Redis databases; database-checks.test.ts checks the advised move',
  'slots are assigned':
    'it reports a moment of the first start; while a first node is missing, doctor cannot connect',
  'nodes serve':
    'only the log knows why a node has halted; its process then exits, which "nodes are heard" reports',
  'links are stable': 'the repair is in the network or on the host',
  'elections are rare': 'the repair is in the network or on the host',
  'memory suffices':
    "the repair is a limit of the node's container, and nodes in memory have no process of their own",
  'certificates are believed': NEEDS_AUTHORITY,
  'certificates hold': NEEDS_AUTHORITY,
  'tokens are required': 'the repair begins in the applications, which must all get their tokens',
  'one version': 'nodes in memory all run the same build',
  'Redis port is open':
    'only an earlier release creates such a cluster; old-redis-keys.system.test.ts follows the advice',
  'queues are kept': IN_APPLICATION,
  'commands are within limits': IN_APPLICATION,
  'ports have room': IN_APPLICATION,
  'threads keep up': IN_APPLICATION,
  'near caches are prompt': IN_APPLICATION,
  'clients keep to their shares': IN_APPLICATION,
}

export async function formed(scenario: Omit<Scenario, 'check' | 'fault'> = {}): Promise<AdvisedOperator> {
  const { nodes = 3, shards = 2, settings, options, prepare } = scenario
  const names = Array.from({ length: nodes }, (_, at) => `n${at + 1}`)
  const cluster = new TestCluster({
    names,
    shards,
    settings: { replaceAfterMs: REPLACE_AFTER_MS, ...settings },
  })
  const operator = new AdvisedOperator(cluster)
  prepare?.(cluster)
  for (const name of names) {
    operator.options.set(name, options?.(name) ?? {})
    operator.start(name)
  }
  for (let shard = 1; shard <= shards; shard += 1) await cluster.served(shard)
  await withClient(operator, (cache, call) => Promise.all(KEYS.map((key) => cache.set(key, key, call))))
  await cluster.run(1_000)
  return operator
}

type Client = Awaited<ReturnType<AdvisedOperator['connect']>>
const call = { timeout: 10_000, signal: new AbortController().signal }

async function withClient<T>(
  { cluster, connect, endpoints }: AdvisedOperator,
  use: (cache: Client, options: typeof call) => Promise<T>,
): Promise<T> {
  const cache = await cluster.wait(connect(endpoints, call))
  const result = await cluster.wait(use(cache, call))
  await cluster.wait(cache.close())
  return result
}

export async function expectHealthy(operator: AdvisedOperator): Promise<void> {
  await operator.succeed('quorate health')
  expect(await operator.succeed('quorate doctor')).toMatch(
    /^cache: .*\nthe cluster survives the failure of \d/,
  )
  const entries = await withClient(operator, (cache) =>
    Promise.all(KEYS.map((key) => cache.getEntry(key, call))),
  )
  expect(entries.map((entry) => entry?.value)).toEqual(KEYS)
}

/** Injects the fault, and follows the advice until there is none. Resolves with the operator, who remembers the findings. */
export async function repair(scenario: Scenario): Promise<AdvisedOperator> {
  const operator = await formed(scenario)
  await scenario.inject?.(operator)
  await operator.cluster.run(2_000)
  await operator.followAdvice(scenario.check, scenario.choice)
  expect(
    operator.seen.map(({ check }) => check),
    operator.transcript,
  ).toContain(scenario.check)
  return operator
}
