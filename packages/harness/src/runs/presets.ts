// Trials of this build under one nemesis, whose length is given in faults or rounds.
import { count, type Flag, toggle } from '../command/flags.ts'
import type { NamedRun } from '../command/named-run.ts'
import { presetRun } from '../command/trial-run.ts'
import { quorateUnsynced } from '../store/quorate-controls.ts'

const rounds = (seconds: number, fallback: number): Flag<number> =>
  count(`rounds of ${seconds} s each`, fallback)

/** A kill, the time that the node is down, and the calm after it. */
const KILL_SECONDS = 4
/** Two pauses of up to 8 s, or two wrong clocks, and the calm between them. */
const PAIR_SECONDS = 16
/** Until the log has turned over, and the node has caught up. */
const SNAPSHOT_SECONDS = 10
/** A power loss, the start after it, and the calm before the next one. */
const POWER_LOSS_SECONDS = 6

export const presets: readonly NamedRun[] = [
  presetRun({
    name: 'kill',
    about: 'nodes are killed (SIGKILL) under load, one at a time or all at once',
    size: { clients: 32 },
    flags: {
      kills: count(`about so many kills, one in ${KILL_SECONDS} s`, 45),
      seconds: count('the least time; the kills may need more', 0, 0),
      all: toggle('kill all nodes at once'),
    },
    trial: ({ kills, seconds, all }) => ({
      workload: 'mixed',
      nemesis: all ? 'outage' : 'crash',
      time: Math.max(seconds, kills * KILL_SECONDS),
    }),
  }),
  presetRun({
    name: 'pause',
    about: 'nodes stand still for longer than elections take, and go on with what they believed',
    size: { clients: 32 },
    flags: { rounds: rounds(PAIR_SECONDS, 2) },
    trial: (given) => ({ workload: 'mixed', nemesis: 'pause', time: given.rounds * PAIR_SECONDS }),
  }),
  presetRun({
    name: 'snapshot',
    about: 'nodes stay away until the log that they need is deleted, and come back by snapshots',
    size: { shards: 2 },
    flags: { rounds: rounds(SNAPSHOT_SECONDS, 3) },
    trial: (given) => ({ workload: 'mixed', nemesis: 'away', time: given.rounds * SNAPSHOT_SECONDS }),
  }),
  presetRun({
    name: 'clock',
    about: 'the wall clocks of nodes jump by up to an hour, and run too fast or too slowly',
    flags: { rounds: rounds(PAIR_SECONDS, 2) },
    trial: (given) => ({ workload: 'mixed,deadlines', nemesis: 'clock', time: given.rounds * PAIR_SECONDS }),
  }),
  presetRun({
    name: 'power-loss',
    about: 'some or all machines lose power under load',
    size: { shards: 2 },
    flags: {
      rounds: rounds(POWER_LOSS_SECONDS, 20),
      lyingSync: toggle('a control: syncs do nothing, and the run has to find losses'),
    },
    trial: (given) => ({
      workload: 'register,counter',
      nemesis: 'power-loss',
      time: given.rounds * POWER_LOSS_SECONDS,
      ...(given.lyingSync && { store: quorateUnsynced, expected: 'illegal' }),
    }),
  }),
  presetRun({
    name: 'membership',
    about: 'nodes are emptied and filled again under load, so that every shard changes its members',
    size: { nodes: 5 },
    flags: { seconds: count('how long clients work', 60) },
    trial: ({ seconds }) => ({ workload: 'mixed', nemesis: 'members', time: seconds }),
  }),
]
