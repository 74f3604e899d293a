// Runs the workload `whole-commands` while nodes are killed, and the slots of its databases move from shard to shard.
import { type Cache, connect } from '@quorate/client'
import { setTimeout as sleep } from 'node:timers/promises'
import { count } from '../../shared/command-line/flags.ts'
import type { NamedRun } from '../../shared/command-line/named-run.ts'
import type { Machine } from '../../shared/lab/machine.ts'
import type { SeededRandom } from '../../shared/seeded-random.ts'
import { databaseSlots, wholeCommands } from '../../shared/workload/whole-commands.ts'
import { scriptedRun, SERVED_TIMEOUT_MS } from '../command-line/scripted-run.ts'
import { plainPortsOf } from '../store/plain-ports.ts'
import type { QuorateCluster } from '../store/quorate-cluster.ts'
import type { ScriptSteps } from '../trial/script.ts'
import { applyShardChange } from './apply-shard-change.ts'
import { restart } from './random-kills.ts'

const SHARDS = 4
/** The range of the time for which a whole cluster serves before the next kill. */
const CALM_MS = [500, 2_000] as const
const KILLS_PER_MOVE = 3

export const wholeCommandsRun: NamedRun = scriptedRun({
  name: 'whole-commands',
  about: 'kill nodes and move databases while Redis clients look for half of a command',
  flags: {
    kills: count('number of kills', 50),
    clients: count('number of clients of each kind', 4),
  },
  scenario: ({ kills, clients }) => ({
    nodes: 3,
    shards: SHARDS,
    clients,
    extraPorts: ['redis'],
    flags: (machine) => ({ redis: machine.address('redis').listen }),
    start: async (context, cluster) => {
      const { random, machines } = context
      const load = await wholeCommands.start({ ...context, plainPorts: plainPortsOf(machines) })
      return Object.assign(load, {
        // A connection dies with its node.
        allowsFailure: () => true,
        play: async (steps: ScriptSteps) => {
          const admin = await connect(cluster.endpoints)
          for (let kill = 1; kill <= kills; kill += 1) {
            const slot = random.pick(databaseSlots)
            const killOne = async (): Promise<void> => {
              await sleep(random.between(...CALM_MS))
              const victim = await victimOf(cluster, random, shardOf(admin, slot))
              await steps.injectFault('crash', `${victim.name} is killed`, victim, () => restart(victim))
              await cluster.waitUntilServed(SERVED_TIMEOUT_MS)
            }
            const moves = kill % KILLS_PER_MOVE === 0
            await steps.run(`kill ${kill}${moves ? `, while slot ${slot} moves` : ''}`, [], () =>
              Promise.all([killOne(), moves && moveSlot(admin, slot)]),
            )
          }
          await admin.close()
        },
      })
    },
  }),
})

const shardOf = (admin: Cache, slot: number): number => admin.shardMap().slots[slot] ?? 1

const moveSlot = (admin: Cache, slot: number): Promise<void> =>
  applyShardChange(admin, { do: 'move', to: (shardOf(admin, slot) % SHARDS) + 1, slots: [slot] })

/** Returns the leader of the shard in half of the calls, and otherwise any node. */
async function victimOf(cluster: QuorateCluster, random: SeededRandom, shard: number): Promise<Machine> {
  const leader = (await cluster.statuses()).find(({ shards }) =>
    shards.some(({ group, role }) => group === shard && role === 'leader'),
  )
  return leader !== undefined && random.chance(0.5)
    ? cluster.machine(leader.id)
    : random.pick(cluster.machines)
}
