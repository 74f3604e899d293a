// Preset trials that run this build with fixed workloads and nemeses.
import { randomBytes } from 'node:crypto'
import path from 'node:path'
import { count, duration, type Flag, toggle } from '../../shared/command-line/flags.ts'
import type { NamedRun } from '../../shared/command-line/named-run.ts'
import { presetRun } from '../command-line/trial-run.ts'
import { checkout } from '../install/package.ts'
import { quorateWithPlainPort } from '../store/quorate.ts'
import { quorateUnsynced } from '../store/quorate-controls.ts'

const rounds = (seconds: number, fallback: number): Flag<number> =>
  count(`rounds of ${seconds} s each`, fallback)

/** The time for one kill, the node's downtime, and the fault-free period after it. */
const KILL_SECONDS = 4
/** The time for two pauses of up to 8 s or two clock faults, with a fault-free period between them. */
const PAIR_SECONDS = 16
/** The time for the log to be compacted and for the node to catch up. */
const SNAPSHOT_SECONDS = 10
/** The time for one power loss, the restart, and the fault-free period before the next power loss. */
const POWER_LOSS_SECONDS = 6
/** With the start of the nodes, the last round of faults and the check, the run takes about a minute. */
const FAULTS_SECONDS = 45

export const presets: readonly NamedRun[] = [
  presetRun({
    name: 'faults',
    about: 'kill, pause and partition nodes for about a minute; needs no root',
    size: { clients: 4 },
    out: path.join(checkout, 'harness-runs', `faults-${randomBytes(3).toString('hex')}`),
    flags: {},
    trial: () => ({
      workload: 'register,counter',
      // The proxies that partition the nodes read /proc.
      nemesis: process.platform === 'linux' ? 'crash,pause,partition' : 'crash,pause',
      time: FAULTS_SECONDS,
      isUnprivileged: true,
    }),
  }),
  presetRun({
    name: 'kill',
    about: 'kill nodes (SIGKILL) under load, one at a time or all at once',
    size: { clients: 32 },
    flags: {
      kills: count(`approximate number of kills, one every ${KILL_SECONDS} s`, 45),
      seconds: duration('s', count('minimum duration; the kills may take longer', 0, 0)),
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
    about: 'pause nodes for longer than an election, then resume them with stale state',
    size: { clients: 32 },
    flags: { rounds: rounds(PAIR_SECONDS, 2) },
    trial: (given) => ({ workload: 'mixed', nemesis: 'pause', time: given.rounds * PAIR_SECONDS }),
  }),
  presetRun({
    name: 'snapshot',
    about: 'keep nodes down until the log is compacted, so that they catch up from snapshots',
    size: { shards: 2 },
    flags: { rounds: rounds(SNAPSHOT_SECONDS, 3) },
    trial: (given) => ({ workload: 'mixed', nemesis: 'away', time: given.rounds * SNAPSHOT_SECONDS }),
  }),
  presetRun({
    name: 'clock',
    about: 'make wall clocks jump by up to an hour and run fast or slow',
    flags: { rounds: rounds(PAIR_SECONDS, 2) },
    trial: (given) => ({ workload: 'mixed,deadlines', nemesis: 'clock', time: given.rounds * PAIR_SECONDS }),
  }),
  presetRun({
    name: 'power-loss',
    about: 'cut the power of some or all machines under load',
    size: { shards: 2 },
    flags: {
      rounds: rounds(POWER_LOSS_SECONDS, 20),
      lyingSync: toggle('negative control: disable fsync; the run must detect lost writes'),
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
    about: 'drain and refill nodes under load, so that every shard changes its members',
    size: { nodes: 5 },
    flags: { seconds: duration('s', count('duration of the run', 60)) },
    trial: ({ seconds }) => ({ workload: 'mixed', nemesis: 'members', time: seconds }),
  }),
  presetRun({
    name: 'bank',
    about: 'kill and partition nodes and move slots, while functions and Redis clients move money',
    size: { shards: 2, clients: 4 },
    flags: {},
    trial: ({ shards }) => ({
      workload: 'bank',
      nemesis: 'crash,partition,slots',
      time: 120,
      store: quorateWithPlainPort({ shards }),
    }),
  }),
]
