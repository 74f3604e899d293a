// The workloads that can be selected by name. Each runs on real processes, and in a configured fraction of the simulator's seeds.
import { mixedShape } from '../history/plan.ts'
import { bank } from './bank.ts'
import { buffers } from './buffers.ts'
import { combined } from './combined.ts'
import { consumerGroups } from './consumer-groups.ts'
import { contention } from './contention.ts'
import { fills } from './fills.ts'
import { keptEntries } from './kept-entries.ts'
import { keyedWorkload } from './keyed.ts'
import { large } from './large.ts'
import { largeCalls } from './large-calls.ts'
import { limits } from './limits.ts'
import { loads } from './loads.ts'
import { locks } from './locks.ts'
import { longKeys } from './long-keys.ts'
import { longStrings } from './long-strings.ts'
import { overload } from './overload.ts'
import { evictingDatabase, refusingCache } from './evicting-database.ts'
import { fieldExpiry } from './field-expiry.ts'
import { queues } from './queues.ts'
import { readers } from './readers.ts'
import { removals } from './removals.ts'
import { resends } from './resends.ts'
import { scan } from './scan.ts'
import { scripts } from './scripts.ts'
import { serialOrder } from './serial-order.ts'
import { set } from './set.ts'
import { storedReplies } from './stored-replies.ts'
import { tags } from './tags.ts'
import { tracking } from './tracking.ts'
import { transfers } from './transfers.ts'
import { watch } from './watch.ts'
import { wholeCommands } from './whole-commands.ts'
import { windows } from './windows.ts'
import { writeOrder } from './write-order.ts'
import type { Workload } from './workload.ts'

const THINK_MS = 10

export const workloads: readonly Workload[] = [
  keyedWorkload(
    { name: 'register', about: 'get, set and del on a few contended keys', needs: [] },
    { registerKeys: 16, counterKeys: 0, thinkMsMean: THINK_MS, weights: { get: 5, set: 4, del: 1 } },
  ),
  keyedWorkload(
    {
      name: 'cas',
      about: 'conditional sets: only one of the clients that read the same version may succeed',
      needs: ['versions'],
    },
    {
      registerKeys: 8,
      counterKeys: 0,
      thinkMsMean: THINK_MS,
      weights: { get: 4, set: 1, cas: 5, del: 1 },
    },
  ),
  keyedWorkload(
    { name: 'counter', about: 'increments, each of which counts exactly once', needs: ['counters'] },
    { registerKeys: 0, counterKeys: 8, thinkMsMean: THINK_MS, weights: { get: 1, incr: 3 } },
  ),
  keyedWorkload(
    {
      name: 'deadlines',
      about: 'keys that must expire exactly at their deadline',
      needs: ['quorate'],
    },
    {
      registerKeys: 0,
      counterKeys: 0,
      briefKeys: 24,
      briefShare: 1,
      thinkMsMean: THINK_MS,
      weights: {},
    },
  ),
  readers,
  windows,
  limits,
  set,
  scan,
  transfers,
  fills,
  loads,
  tags,
  scripts,
  queues,
  consumerGroups,
  evictingDatabase,
  fieldExpiry,
  longStrings,
  contention,
  storedReplies,
  locks,
  watch,
  large,
  largeCalls,
  overload,
  keyedWorkload(
    { name: 'mixed', about: 'all kinds of operations on many keys', needs: ['versions', 'counters'] },
    mixedShape,
  ),
  combined,
  longKeys,
  tracking,
  resends,
  buffers,
  keptEntries,
  wholeCommands,
  serialOrder,
  writeOrder,
  removals,
  bank,
  refusingCache,
]
