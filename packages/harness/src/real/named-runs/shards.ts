// Adds and removes shards under load, which moves slots between them. No operation may fail, and no acknowledged write may be lost.
import { type Cache, connect } from '@quorate/client'
import { META_GROUP, type ShardChange } from '@quorate/protocol'
import { readFileSync } from 'node:fs'
import { amount, count, duration } from '../../shared/command-line/flags.ts'
import type { NamedRun } from '../../shared/command-line/named-run.ts'
import { scriptedRun } from '../command-line/scripted-run.ts'
import { startKeyed } from '../../shared/workload/keyed.ts'
import { printLine } from '../../shared/command-line/output.ts'
import type { QuorateCluster } from '../store/quorate-cluster.ts'
import { steadyShape } from '../../shared/history/plan.ts'
import { RandomKills, type Victim, type VictimSelector } from './random-kills.ts'
import { nullOnQuorateError, applyShardChange } from './apply-shard-change.ts'

const VIEW_TIMEOUT_MS = 1_000

export const shardChanges: NamedRun = scriptedRun({
  name: 'shards',
  about: 'add, remove, split and merge shards under load',
  flags: {
    shards: count('initial number of shards', 8),
    clients: count('number of concurrent clients', 64),
    calm: duration('s', amount('seconds of baseline load before the first step', 10)),
    killEvery: duration(
      's',
      amount(
        'kill the source, target and meta group leaders in turn at this interval in seconds; 0 = never',
        0,
      ),
    ),
  },
  scenario: ({ shards, clients, calm, killEvery }) => ({
    nodes: 3,
    shards,
    clients,
    start: async (context, cluster) => ({
      ...(await startKeyed(context, 'shards', steadyShape)),
      play: async (steps) => {
        const admin = await connect(cluster.endpoints)
        await steps.baseline(calm)
        const movers = new SlotMoveVictims(cluster, admin)
        const kills = new RandomKills(cluster.machines, steps, context.random, killEvery * 1_000, movers)
        for (const [what, changes] of plan(shards))
          await steps.run(what, [], async () => {
            for (const change of changes) await applyShardChange(admin, change)
          })
        await kills.stop()
        await admin.close()
        printLine(`a slot was paused for up to ${longestPauseMs(cluster)} ms`)
      },
    }),
  }),
})

/** New shards get consecutive ids, starting after `initialShards`. */
const plan = (initialShards: number): readonly (readonly [string, readonly ShardChange[]])[] => [
  ['add four shards', [{ do: 'add', count: 4 }]],
  [
    'remove two shards',
    [
      { do: 'remove', shard: 1 },
      { do: 'remove', shard: initialShards + 2 },
    ],
  ],
  ['split a shard', [{ do: 'split', shard: 2 }]],
  ['merge two shards', [{ do: 'merge', shard: 3, into: 4 }]],
]

/** Returns the longest time for which a move paused its slots, according to the nodes' logs. */
function longestPauseMs({ machines }: QuorateCluster): number {
  const logs = machines.map(({ logFile }) => readFileSync(logFile, 'utf8')).join('\n')
  return Math.max(0, ...[...logs.matchAll(/"slots_moved".*"pauseMs":(\d+)/g)].map(([, ms]) => Number(ms)))
}

const ROLES = ['source', 'target', 'meta'] as const

/** Selects the nodes involved in a slot move in rotation: the leaders of the source shard, the target shard and the meta group. */
class SlotMoveVictims implements VictimSelector {
  readonly #cluster: QuorateCluster
  readonly #admin: Cache
  #turn = 0

  constructor(cluster: QuorateCluster, admin: Cache) {
    this.#cluster = cluster
    this.#admin = admin
  }

  /** Resolves with null if no slot is moving or the group has no leader. */
  async next(): Promise<Victim | null> {
    const view = await this.#admin.admin.view({ timeout: VIEW_TIMEOUT_MS }).catch(nullOnQuorateError)
    const [move] = view?.slots?.underWay ?? []
    if (move === undefined) return null
    const role = ROLES[this.#turn % ROLES.length] ?? 'meta'
    const group = { source: move.from, target: move.to, meta: META_GROUP }[role]
    const leader = (await this.#cluster.statuses()).find(({ shards }) =>
      shards.some((one) => one.group === group && one.role === 'leader'),
    )
    if (leader === undefined) return null
    this.#turn += 1
    return { node: leader.id, role }
  }
}
