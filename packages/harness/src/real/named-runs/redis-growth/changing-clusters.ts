// Quorate and Redis Cluster on six machines, of which the first three run at the start.
import { limits } from '@quorate/protocol'
import { Redis } from 'ioredis'
import type { Machine } from '../../../shared/lab/machine.ts'
import { openPlainLab } from '../../lab/open-lab.ts'
import { waitFor } from '../../../shared/lab/wait-for.ts'
import { outputOf } from '../../../shared/os/restartable-process.ts'
import { QuorateCluster } from '../../store/quorate-cluster.ts'
import { runQuorate } from '../../store/quorate-serve.ts'
import { portOf, singleRedis } from '../../store/redis.ts'

const TIMEOUT_MS = 120_000
const BATCH_SLOTS = 256
const SLOT_KEYS_MAX = 1_000

export interface ChangingCluster {
  /** The port of the first node for cluster clients. */
  readonly port: number
  grow(): Promise<void>
  /** Takes all slots from the first three nodes. */
  drain(): Promise<void>
  /** Removes and stops the first three nodes. */
  remove(): Promise<void>
  kill(): Promise<unknown>
}

const redisCli = (...args: readonly (string | number)[]): Promise<string> =>
  outputOf('redis-cli', args.map(String))

/** Waits until CLUSTER INFO has these lines at all the ports. */
async function waitForInfo(ports: readonly number[], ...lines: readonly string[]): Promise<void> {
  for (const port of ports) {
    const isMet = await waitFor(async () => {
      const info = await redisCli('-p', port, 'cluster', 'info').catch(() => '')
      return lines.every((line) => info.includes(line)) || null
    }, TIMEOUT_MS)
    if (isMet === null) throw new Error(`port ${port} does not report ${lines.join(' and ')}`)
  }
}

const addressOf = (machine: Machine): string => machine.address('redis-cluster').listen

export async function startQuorate(directory: string): Promise<ChangingCluster> {
  const cluster = await QuorateCluster.open({
    nodes: 6,
    bootstrapNodes: 3,
    shards: 2,
    directory,
    extraPorts: ['redis', 'redis-cluster'],
  })
  const { machines, bootstrapNodes } = cluster
  const advertised = machines.map((machine) => `${machine.name}=${addressOf(machine)}`).join()
  for (const machine of machines)
    cluster.install(machine, {
      flags: {
        redis: machine.address('redis').listen,
        'redis-cluster': addressOf(machine),
        'redis-advertise': advertised,
      },
    })
  await cluster.start(TIMEOUT_MS)
  await cluster.close()
  const ports = machines.map((machine) => portOf(machine, 'redis-cluster').port)
  const names = bootstrapNodes.map(({ name }) => name)
  const endpoints = cluster.endpoints.slice(3)
  return {
    port: ports[0] ?? 0,
    grow: async () => {
      for (const machine of machines.slice(3)) machine.start()
      await waitForInfo(ports, 'cluster_size:6')
    },
    drain: async () => {
      await runQuorate(['node', 'drain', ...names, '--yes', '--wait'], endpoints)
    },
    remove: async () => {
      for (const name of names) await runQuorate(['node', 'remove', name, '--yes'], endpoints)
      await Promise.all(bootstrapNodes.map((machine) => machine.stop()))
    },
    kill: () => cluster.kill(),
  }
}

export async function startRedisCluster(directory: string): Promise<ChangingCluster> {
  const { machines } = await openPlainLab({ nodes: 6, directory, ports: ['client', 'bus'] })
  for (const machine of machines) {
    const flags = {
      'cluster-enabled': 'yes',
      'cluster-port': portOf(machine, 'bus').port,
      'cluster-config-file': `${machine.name}.conf`,
      'cluster-allow-replica-migration': 'no',
      dir: directory,
    }
    machine.install(singleRedis(flags).command(machine, machines))
    machine.start()
  }
  const ports = machines.map((machine) => portOf(machine, 'client').port)
  const [first, [port = 0]] = [ports.slice(0, 3), ports]
  const last = `127.0.0.1:${ports.at(-1)}`
  const meet = async (some: readonly Machine[]): Promise<void> => {
    for (const one of some)
      await redisCli(
        '-p',
        port,
        'cluster',
        'meet',
        '127.0.0.1',
        portOf(one, 'client').port,
        portOf(one, 'bus').port,
      )
  }
  await waitForInfo(ports, 'cluster_known_nodes:1')
  for (const [at, one] of first.entries())
    await redisCli('-p', one, 'cluster', 'addslotsrange', startOfSixth(2 * at), startOfSixth(2 * at + 2) - 1)
  await meet(machines.slice(1, 3))
  await waitForInfo(first, 'cluster_state:ok')
  const ids = await Promise.all(
    first.map(async (one) => (await redisCli('-p', one, 'cluster', 'myid')).trim()),
  )
  const moveHalves = async (half: 0 | 1): Promise<void> => {
    for (const [at, from] of first.entries())
      await moveSlots(from, ports[at + 3] ?? 0, startOfSixth(2 * at + half), startOfSixth(2 * at + half + 1))
    await waitForInfo(ports, 'cluster_state:ok', `cluster_size:${half === 0 ? 6 : 3}`)
  }
  return {
    port,
    grow: async () => {
      await meet(machines.slice(3))
      await waitForInfo(ports, 'cluster_state:ok', 'cluster_known_nodes:6')
      await moveHalves(0)
    },
    drain: () => moveHalves(1),
    remove: async () => {
      for (const id of ids) await redisCli('--cluster', 'del-node', last, id)
      await Promise.all(machines.slice(0, 3).map((machine) => machine.stop()))
    },
    kill: () => Promise.all(machines.map((machine) => machine.kill())),
  }
}

const startOfSixth = (at: number): number => Math.floor((limits.slots * at) / 6)

/** Migrates slots between two ports in pipelines. `redis-cli --cluster rebalance` moves one slot at a time, which takes minutes. */
async function moveSlots(from: number, to: number, start: number, end: number): Promise<void> {
  const source = new Redis(from, '127.0.0.1')
  const target = new Redis(to, '127.0.0.1')
  try {
    const [sourceId, targetId] = await Promise.all([source.cluster('MYID'), target.cluster('MYID')])
    const move = async (slot: number): Promise<void> => {
      await target.cluster('SETSLOT', slot, 'IMPORTING', sourceId)
      await source.cluster('SETSLOT', slot, 'MIGRATING', targetId)
      for (const key of await source.cluster('GETKEYSINSLOT', slot, SLOT_KEYS_MAX))
        await source.call('MIGRATE', '127.0.0.1', to, key, 0, TIMEOUT_MS)
      await target.cluster('SETSLOT', slot, 'NODE', targetId)
      await source.cluster('SETSLOT', slot, 'NODE', targetId)
    }
    for (let slot = start; slot < end; slot += BATCH_SLOTS)
      await Promise.all(Array.from({ length: Math.min(BATCH_SLOTS, end - slot) }, (_, at) => move(slot + at)))
  } finally {
    source.disconnect()
    target.disconnect()
  }
}
