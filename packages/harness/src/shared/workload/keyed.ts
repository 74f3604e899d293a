// Workloads of single-key operations. Clients choose operations at random, and each key's history is checked against its model.
import { checkCounters, totalCounters } from '../check/counters.ts'
import { judgeHistory } from '../check/judge.ts'
import { checkRealTimeTtls } from '../check/real-time-ttl.ts'
import { checkPresence } from '../check/presence.ts'
import type { Violation } from '../check/violation.ts'
import type { Clients, ClientsOptions } from './clients.ts'
import type { Operation, Seen } from '../history/history.ts'
import { KeySets } from './key-sets.ts'
import { LongValues } from './long-values.ts'
import type { WorkloadShape } from '../history/plan.ts'
import type { Step, Worker } from './worker.ts'
import type { WorkloadClient } from '../store/client.ts'
import { type Load, withEvictions, type Workload, type WorkloadContext } from './workload.ts'

const FINAL_READ_ATTEMPTS = 4
/** How long a key may outlive its TTL, because the log clock stops while a shard has no leader. */
const LATE_MS_MAX = 10_000

export interface KeyedOptions extends Omit<ClientsOptions, 'thinkMs'> {
  /** Default: all values are short. */
  readonly values?: LongValues
  /** The number of calls that each step begins together. Default 1. */
  readonly callsAtOnce?: number
  /** True if the store is known to report a position with each answer. A history without positions is then an error. */
  readonly hasPositions?: boolean
  /** Returns additional operations on the same keys, which are checked as part of the history. */
  readonly alsoRead?: () => readonly Operation[]
}

export interface KeyedLoad extends Load {
  readonly name: string
  /** The operations of the main clients so far, excluding clients added with `join`. */
  readonly history: readonly Operation[]
  readonly values: LongValues
  /** Returns the keys that the clients use at the moment. */
  readonly keys: () => readonly string[]
  /** Starts more clients on the same keys. They are stopped and checked together with the others. */
  readonly join: WorkloadContext['repeat']
  judge(): Promise<readonly Violation[]>
}

/** Creates a workload of get, set, cas, del, incr and expiring keys, in the mix that `shape` specifies. */
export function keyedWorkload(
  about: Pick<Workload, 'name' | 'about' | 'needs'>,
  shape: WorkloadShape,
): Workload {
  return { ...about, simulated: partOfCombined, start: (context) => startKeyed(context, about.name, shape) }
}

/** Simulator settings for workloads that are never chosen at random, because `combined` runs for every seed and already covers them. */
export const partOfCombined = { share: 0, clients: 4, judgesEvictions: true } as const

export async function startKeyed(
  context: WorkloadContext,
  name: string,
  shape: WorkloadShape,
  {
    values = new LongValues(() => 0),
    alsoRead = () => [],
    hasPositions = false,
    callsAtOnce = 1,
    ...options
  }: KeyedOptions = {},
): Promise<KeyedLoad> {
  const sets = new KeySets({ suffix: `.${name}`, ...shape }, context)
  const wrap = (client: WorkloadClient): WorkloadClient => values.wrap(options.wrap?.(client) ?? client)
  const bursts = { keys: () => sets.current() }
  const groups: Clients[] = []
  const join: KeyedLoad['join'] = async (groupName, step, groupOptions) => {
    const group = await context.repeat(groupName, step, { bursts, ...groupOptions, wrap })
    groups.push(group)
    return group
  }
  const call: Step = async (worker) => {
    const generator = sets.generatorOf(worker)
    const { key, seen } = await worker.run(generator.next())
    if (seen !== null) generator.saw(key, seen)
  }
  const calls: Step = (worker) => Promise.all(Array.from({ length: callsAtOnce }, () => call(worker)))
  const step = callsAtOnce === 1 ? call : calls
  const clients = await join(name, step, { ...options, thinkMs: shape.thinkMsMean })
  return {
    name,
    history: clients.history,
    values,
    keys: () => sets.current(),
    join,
    stop: async () => void (await Promise.all(groups.map((group) => group.stop()))),
    judge: async () => {
      const keys = sets.all()
      const finalReads = await clients.once((worker) => readAll(worker, keys))
      const history = [...groups.flatMap((group) => group.history), ...alsoRead()]
      return [
        ...unread(keys.filter((key) => !finalReads.has(key))),
        ...judge(withEvictions(history, context), finalReads, context, hasPositions),
      ]
    },
  }
}

/** Makes a final linearizable read of every key, recorded in the history. Keys that cannot be read are omitted from the result. */
async function readAll({ run }: Worker, keys: readonly string[]): Promise<Map<string, Seen>> {
  const found = new Map<string, Seen>()
  for (const key of keys)
    for (let attempt = 0; attempt < FINAL_READ_ATTEMPTS && !found.has(key); attempt += 1) {
      const { type, seen } = await run({ f: 'get', key })
      if (type === 'ok' && seen !== null) found.set(key, seen)
    }
  return found
}

function unread(keys: readonly string[]): Violation[] {
  if (keys.length === 0) return []
  const message = `${keys.length} keys could not be read at the end: ${keys.slice(0, 5).join(', ')}`
  return [{ checker: 'presence', message, operations: [] }]
}

function judge(
  history: readonly Operation[],
  finalReads: ReadonlyMap<string, Seen>,
  { keepsTime, checkLinearizable }: WorkloadContext,
  hasPositions: boolean,
): Violation[] {
  const totals = new Map([...finalReads].map(([key, seen]) => [key, countIn(seen)]))
  // An evicted counter loses its total, so skip it. `judgeHistory` checks it instead, using the time of the eviction.
  const evicted = new Set(history.filter(({ f }) => f === 'evict').map(({ key }) => key))
  const counters = checkCounters(totalCounters(history, totals).filter(({ key }) => !evicted.has(key)))
  // If the store reports no positions, only the clients' observations can be checked.
  if (!hasPositions && history.every(({ position }) => position === null))
    return [...counters, ...checkLinearizable(history)]
  return [
    ...checkPresence(history, finalReads),
    ...counters,
    ...judgeHistory(history, checkLinearizable),
    ...(keepsTime ? checkRealTimeTtls(history, LATE_MS_MAX) : []),
  ]
}

/** Returns a counter's value: 0 if the key is absent (never incremented), or null if it holds a string. */
const countIn = ({ value }: Seen): number | null => (typeof value === 'string' ? null : (value ?? 0))
