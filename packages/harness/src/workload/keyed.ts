// Workloads in which each operation is about one key: clients draw operations by chance, and each key is judged by its model.
import { checkCounters, totalCounters } from '../check/counters.ts'
import { judgeHistory, operationsByKey } from '../check/judge.ts'
import { checkLifetimes } from '../check/lifetime.ts'
import { checkLinearizable } from '../check/linearizable.ts'
import { checkPresence } from '../check/presence.ts'
import type { Violation } from '../check/violation.ts'
import { realClock } from './real-clock.ts'
import type { Operation, Seen } from './history.ts'
import type { WorkloadShape } from './plan.ts'
import { readAllKeys } from './worker.ts'
import type { ClientsOptions, Step } from './clients.ts'
import { KeySets } from './key-sets.ts'
import type { WorkloadContext, Load, Workload } from './workload.ts'

const FINAL_READ_ATTEMPTS = 4
/** A key may stay so much longer than its time: the log clock stands still while nobody leads. */
const LATE_MS_MAX = 10_000

export interface KeyedOptions extends Omit<ClientsOptions, 'thinkMs'> {
  /** Returns further reads of the same keys, which count in the same history. */
  readonly alsoRead?: () => readonly Operation[]
}

export interface KeyedLoad extends Load {
  /** What the clients have done so far. */
  readonly history: readonly Operation[]
  /** Returns the keys that they use at the moment. */
  readonly keys: () => readonly string[]
}

/** Makes a workload of get, set, cas, del, incr and keys that expire, mixed as `shape` says. */
export function keyedWorkload(
  about: Pick<Workload, 'name' | 'about' | 'needs'>,
  shape: WorkloadShape,
): Workload {
  return { ...about, start: (context) => startKeyed(context, about.name, shape) }
}

export async function startKeyed(
  context: WorkloadContext,
  name: string,
  shape: WorkloadShape,
  options: KeyedOptions = {},
): Promise<KeyedLoad> {
  const { wrap = (client) => client, alsoRead = () => [] } = options
  const sets = new KeySets({ suffix: `.${name}`, ...shape }, context.random)
  const step: Step = async ({ name: process, run }) => {
    const planner = sets.plannerOf(process)
    const { key, seen } = await run(planner.next())
    if (seen !== null) planner.saw(key, seen)
  }
  const clients = await context.repeat(name, step, { ...options, thinkMs: shape.thinkMsMean })
  return {
    history: clients.history,
    keys: () => sets.current(),
    stop: () => clients.stop(),
    judge: async () => {
      const last: Operation[] = []
      const record = (operation: Operation): void => {
        last.push(operation)
        context.record(operation)
      }
      const client = wrap(await context.connect())
      const reader = { process: `${name}-0`, client, clock: realClock, record }
      const keys = sets.all()
      const finalReads = await readAllKeys(reader, keys, FINAL_READ_ATTEMPTS)
      await client.close()
      return [
        ...unread(keys.filter((key) => !finalReads.has(key))),
        ...judge([...clients.history, ...alsoRead(), ...last], finalReads),
      ]
    },
  }
}

function unread(keys: readonly string[]): Violation[] {
  if (keys.length === 0) return []
  const message = `${keys.length} keys could not be read at the end: ${keys.slice(0, 5).join(', ')}`
  return [{ checker: 'presence', message, operations: [] }]
}

function judge(history: readonly Operation[], finalReads: ReadonlyMap<string, Seen>): Violation[] {
  const totals = new Map(
    [...finalReads].map(([key, { value }]) => [key, typeof value === 'number' ? value : 0]),
  )
  const counters = checkCounters(totalCounters(history, totals))
  // A store that gives no positions is judged by what clients saw alone.
  const isPositioned = history.some(({ position }) => position !== null)
  return isPositioned
    ? [
        ...checkPresence(history, finalReads),
        ...counters,
        ...judgeHistory(history),
        ...checkLifetimes(history, LATE_MS_MAX),
      ]
    : [...counters, ...checkLinearizable(operationsByKey(history))]
}
