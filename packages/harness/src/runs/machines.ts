// Two nodes on each of three machines, which only their addresses tell. One machine dies, and all shards must be served.
import { type Cache, connect } from '@quorate/client'
import { META_GROUP, type ShardMap, slotOf } from '@quorate/protocol'
import { checkRun } from '../command/check-run.ts'
import { count } from '../command/flags.ts'
import type { NamedRun } from '../command/named-run.ts'
import type { Command, Machine } from '../lab/machine.ts'
import { openLab } from '../lab/open-lab.ts'
import { waitFor } from '../lab/wait-for.ts'
import { printLine, progress } from '../process/report.ts'
import { flagsOf } from '../store/flags.ts'
import { launcher } from '../store/quorate-serve.ts'

const SPREAD_TIMEOUT_MS = 60_000
const SERVED_TIMEOUT_MS = 20_000

/** The two nodes of each machine, by the ports that they have there. */
const nodes = ['a', 'b'] as const
const nameOf = (machine: Machine, node: string): string => `${machine.name}${node}`
const clientsAt = (machines: readonly Machine[]): string[] =>
  machines.flatMap((machine) => nodes.map((node) => machine.address(`clients-${node}`).listen))

export const sharedMachines: NamedRun = checkRun({
  name: 'machines',
  about:
    'two nodes on each of three machines without labels; one machine dies, and all shards must be served',
  flags: { shards: count('shards of the cluster', 8) },
  network: 'machines',
  check: async ({ shards }, directory) => {
    const ports = nodes.flatMap((node) => [`clients-${node}`, `peers-${node}`])
    const lab = await openLab({ nodes: 3, ports, directory, needsImages: false })
    try {
      for (const machine of lab.machines) {
        machine.install(bothNodes(machine, lab.machines, shards))
        machine.start()
      }
      const served = await loseOne(lab.machines, shards)
      return served === shards ? [] : [`${shards - served} shards are not served`]
    } finally {
      await lab.dispose()
    }
  },
})

function bothNodes(machine: Machine, machines: readonly Machine[], shards: number): Command {
  const bootstrap = machines.flatMap((one) =>
    nodes.map((node) => `${nameOf(one, node)}=${one.address(`peers-${node}`).listen}`),
  )
  const serve = (node: string): Command => ({
    program: process.execPath,
    arguments: [
      launcher,
      'serve',
      ...flagsOf({
        id: nameOf(machine, node),
        data: `${machine.disk.directory}/${node}`,
        listen: machine.address(`clients-${node}`).listen,
        'peer-listen': machine.address(`peers-${node}`).listen,
        bootstrap: bootstrap.join(','),
        shards,
        // The machines have networks of their own, in which nobody else is.
        'insecure-network': true,
      }),
    ],
  })
  return { ...serve('a'), beside: serve('b') }
}

/** Kills a machine once the copies are spread. Resolves with the number of shards that are served then. */
async function loseOne(machines: readonly Machine[], shards: number): Promise<number> {
  const [lost, ...others] = machines
  const cache = await connect(clientsAt(machines), { timeout: SPREAD_TIMEOUT_MS })
  try {
    const fromMs = performance.now()
    if ((await waitFor(() => isSpread(cache.shardMap(), shards) || null, SPREAD_TIMEOUT_MS)) === null)
      throw new Error(`copies are not spread: ${JSON.stringify(placesIn(cache.shardMap()))}`)
    progress(`copies are spread after ${(performance.now() - fromMs).toFixed()} ms`)
  } finally {
    await cache.close()
  }
  await lost?.kill()
  const left = await connect(clientsAt(others), { timeout: SERVED_TIMEOUT_MS })
  try {
    const fromMs = performance.now()
    const served = await serveAll(left, shards)
    printLine(`${served} of ${shards} shards are served`)
    progress(`the last one after ${(performance.now() - fromMs).toFixed()} ms`)
    return served
  } finally {
    await left.close()
  }
}

/** The machines of each group's copies, the meta group first. */
const placesIn = (map: ShardMap): string[][] =>
  map.groups.map(({ replicas }) =>
    replicas.map(({ node }) => map.nodes.find(({ dirId }) => dirId === node)?.name.slice(0, -1) ?? ''),
  )

/** Returns true once no machine has a majority of any group, and nothing moves. */
const isSpread = (map: ShardMap, shards: number): boolean =>
  map.groups.length === shards + 1 &&
  map.groups.every(({ change }) => change === null) &&
  placesIn(map).every((places, group) => {
    const most = Math.max(...places.map((place) => places.filter((one) => one === place).length))
    return places.length >= (group === META_GROUP ? 5 : 3) && most * 2 < places.length
  })

/** Writes and reads a key of each shard. Resolves with the number of those that were served. */
async function serveAll(cache: Cache, shards: number): Promise<number> {
  const { slots } = cache.shardMap()
  const keys = new Map<number, string>()
  for (let at = 0; keys.size < shards; at += 1) {
    const key = `key-${at}`
    keys.set(slots[slotOf(Buffer.from(key))] ?? 0, key)
  }
  const answers = await Promise.allSettled(
    [...keys.values()].map(async (key) => {
      await cache.set(key, key)
      return (await cache.get(key)) === key
    }),
  )
  return answers.filter((answer) => answer.status === 'fulfilled' && answer.value).length
}
