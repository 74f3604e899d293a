// The list of named runs, which are started by `quorate-harness run NAME`.
import type { NamedRun } from '../../shared/command-line/named-run.ts'
import { backup } from './backup.ts'
import { badNeighbour } from './bad-neighbour/bad-neighbour.ts'
import { browser } from './browser.ts'
import { containers } from './containers/containers.ts'
import { simulatedDrain } from './drain.ts'
import { elastic } from './elastic.ts'
import { eviction } from './eviction.ts'
import { files } from './files.ts'
import { firstStart } from './first-start.ts'
import { fuzzRun } from './fuzz.ts'
import { growAndShrink } from './grow-and-shrink.ts'
import { install } from './install.ts'
import { kubernetes } from './kubernetes/kubernetes.ts'
import { luaAnswers } from './lua/lua-answers.ts'
import { luaRunaways } from './lua/lua-runaways.ts'
import { sharedMachines } from './machines/machines.ts'
import { moreCores } from './machines/more-cores.ts'
import { nearControls } from './near-controls/near-controls.ts'
import { networkFaults } from './network.ts'
import { nextCompare } from './next/compare.ts'
import { nextJs } from './next/next.ts'
import { openRace } from './open-race.ts'
import { packetLoss } from './packet-loss/packet-loss.ts'
import { pageScreenshots } from './page-pictures.ts'
import { presets } from './presets.ts'
import { production } from './production/production.ts'
import { redisAnswers } from './redis-answers.ts'
import { bullmqSuite } from './queues/bullmq-suite.ts'
import { confirmedJobs } from './queues/confirmed-jobs.ts'
import { fullQueues } from './queues/full-queues.ts'
import { redisLibraries } from './redis-libraries.ts'
import { redisCompare } from './redis-compare.ts'
import { redisCopy } from './redis-copy.ts'
import { redisFailover } from './redis-failover/redis-failover.ts'
import { redisGrowth } from './redis-growth/redis-growth.ts'
import { redisPackages } from './redis-packages.ts'
import { redisSuite } from './redis-suite.ts'
import { rows } from './rows.ts'
import { shardChanges } from './shards.ts'
import { slowClock } from './slow-clock.ts'
import { soak } from './soak/soak.ts'
import { upgrade } from './upgrade.ts'
import { wholeCommandsRun } from './whole-commands.ts'

/** Trials whose steps are defined by a script. */
const scripted = [
  elastic,
  growAndShrink,
  shardChanges,
  upgrade,
  eviction,
  backup,
  badNeighbour,
  wholeCommandsRun,
]

/** Standalone checks and benchmarks, which are not trials. */
const checks = [
  firstStart,
  openRace,
  networkFaults,
  packetLoss,
  sharedMachines,
  moreCores,
  kubernetes,
  containers,
  browser,
  pageScreenshots,
  nextJs,
  nextCompare,
  install,
  redisAnswers,
  redisCompare,
  redisCopy,
  redisSuite,
  redisPackages,
  redisLibraries,
  redisGrowth,
  rows,
  production,
  bullmqSuite,
  confirmedJobs,
  fullQueues,
  redisFailover,
  luaAnswers,
  luaRunaways,
  simulatedDrain,
  nearControls,
  slowClock,
  soak,
  files,
  fuzzRun,
]

export const runs: readonly NamedRun[] = [...presets, ...scripted, ...checks]
