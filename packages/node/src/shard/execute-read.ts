// Drives a read from its first step to its answers. Rows are fetched from the store until they are consistent with the in-memory state
// (rule 27).
//
// A read waits for a tick if it finds a deadline between the log clock and the read's time `t`. One tick serves all waiting reads. They
// are evaluated at `t`, or at the log clock if that is later by then: at the old `t` they would miss entries swept in between, so a key
// would seem to vanish and return.
import { asError, TURN_BUDGET_US } from '@quorate/runtime'
import { type Answer, slotOf } from '@quorate/protocol'
import type { ReadStep, ScanStep, ShardState } from '@quorate/state-machine'
import type { ReplicaHost } from '../replication/group/host.ts'
import type { ReadRequest } from '../base/requests.ts'
import type { Replica } from '../replication/group/replica.ts'
import type { Rejection } from '../base/overloads.ts'
import { isAbandoned } from '../base/read-waiter.ts'
import { fetchWeightOf, type ReadLimiter } from './read-limiter.ts'
import type { WorkStopwatch } from '../base/stopwatch.ts'

/** The work of reading a row from the store. It is an estimate, because other requests run while the store reads. */
const WALKED_ROW = { us: 4, bytesPerUs: 128 }

/** One page may search about 600,000 short keys in memory, in 32 steps. More turns could use up its timeout on a busy node. */
const SEARCH_WORK_MAX = 1_048_576
const SEARCH_STEP_WORK = 32_768

/** The work of reading and encoding a key. It takes five times as long before V8 has optimized the code. */
const READ_KEY_US = 1.7
const LARGE_READ_KEYS = 128

/**
 * Returns true if the read counts against the turn's budget. A read within one slot does not, because the Redis port paces such reads
 * itself, and sends several together only if they must show one moment.
 */
function isLargeRead(keys: readonly Uint8Array[]): boolean {
  if (keys.length < LARGE_READ_KEYS) return false
  let slot: number | undefined
  return keys.some((key) => slotOf(key) !== (slot ??= slotOf(key)))
}

export interface ReadCallbacks {
  readonly answers: (answers: readonly Answer[]) => void
  /** Called if the read must wait until the log clock reaches `t`. */
  readonly tick: (t: number) => void
  readonly refused: (code: Rejection) => void
}

type Fetch = Extract<ReadStep | ScanStep, { type: 'fetch' }>

interface ReadSpec extends Pick<ReadRequest, 'keys' | 'scan' | 'waiter' | 'isInternal'> {
  readonly t: number
  /** The number of scans that wait behind this one. */
  readonly waitingScans?: number
  /** If set, each fetch of the keys' rows waits here. */
  readonly fetches?: ReadLimiter | undefined
}

interface RunningRead extends Pick<ReadSpec, 'waiter' | 'fetches'> {
  readonly host: ReplicaHost
  readonly replica: Replica<ShardState>
  /** The replica's state when the read began. */
  readonly state: ShardState
  readonly callbacks: ReadCallbacks
  /** Only a scan is timed. */
  readonly stopwatch: WorkStopwatch | undefined
}

/** Evaluates the keys, or the page of a scan, at log time `t`. Calls exactly one function of `callbacks`, now or later. */
export function executeRead(
  host: ReplicaHost,
  replica: Replica<ShardState>,
  spec: ReadSpec,
  callbacks: ReadCallbacks,
): void {
  const { state } = replica
  const { keys, scan, waiter, fetches } = spec
  const read = { host, replica, state, callbacks, waiter, fetches, stopwatch: scan?.stopwatch }
  if (isLargeRead(keys) && !host.largeReads.tryTake(keys.length * READ_KEY_US))
    return void advanceWithinBudget(read, keys.length * READ_KEY_US, () => begin(read, spec))
  // A read without keys only confirms the leadership. Renewals of locks use it, and must not wait for a large log entry.
  if (state.isPartlyApplied && (keys.length > 0 || scan !== undefined))
    return void advanceLater(
      read,
      Promise.resolve(() => begin(read, spec)),
    )
  try {
    read.stopwatch?.start()
    advance(read, begin(read, spec))
  } catch (error) {
    fail(read, error)
  }
}

function begin(
  { host, state }: RunningRead,
  { keys, scan, t, isInternal, waitingScans = 0 }: ReadSpec,
): ReadStep | ScanStep {
  if (scan === undefined) return state.beginRead(keys, t, isInternal)
  // A long search costs less than the many short pages that it replaces, but the reads behind it could time out.
  const workMax = Math.max(SEARCH_STEP_WORK, SEARCH_WORK_MAX / (1 + waitingScans + host.largeReads.count))
  return state.beginScan(scan, t, { workMax, stepWork: SEARCH_STEP_WORK })
}

async function advanceWithinBudget(
  read: RunningRead,
  us: number,
  next: () => ReadStep | ScanStep,
  cancel?: () => void,
): Promise<void> {
  await read.host.largeReads.take(us)
  if (isAbandoned(read.waiter, read.host.now())) {
    cancel?.()
    read.callbacks.refused('read_deadline')
  } else await advanceLater(read, Promise.resolve(next))
}

/** The caller has started the stopwatch before it took the step. */
function advance(read: RunningRead, step: ReadStep | ScanStep): void {
  const { callbacks } = read
  read.stopwatch?.stop()
  if (step.type === 'answers') callbacks.answers(step.answers)
  else if (step.type === 'tick') callbacks.tick(step.t)
  else if (step.type === 'tooLarge') callbacks.refused('read_too_large')
  else if (step.type === 'search')
    void advanceWithinBudget(read, (TURN_BUDGET_US * step.work) / SEARCH_STEP_WORK, step.next, step.cancel)
  else fetchInTurn(read, step)
}

function fetchInTurn(read: RunningRead, step: Fetch): void {
  const { replica, state, waiter, fetches, callbacks } = read
  if (fetches === undefined || 'walk' in step) return void advanceLater(read, fetchRows(read, step))
  const start = (release: () => void): void => {
    if (replica.condition === 'live' && replica.state === state)
      return void advanceLater(read, fetchRows(read, step).finally(release))
    callbacks.refused(replica.condition === 'live' ? 'NOT_LEADER' : 'REPLICA_STOPPED')
    release()
  }
  fetches.add({ waiter, weight: fetchWeightOf(step.rows.length), start, refused: callbacks.refused })
}

async function advanceLater(read: RunningRead, next: Promise<() => ReadStep | ScanStep>): Promise<void> {
  const { replica, state, callbacks } = read
  try {
    const complete = await next
    // Apply anything committed during the fetch, so that the answer is as fresh as possible.
    replica.apply.flush()
    while (replica.apply.isWithinEntry) await replica.apply.entryApplied()
    if (replica.condition !== 'live') return callbacks.refused('REPLICA_STOPPED')
    // If a snapshot replaced the state during the fetch, the rows are outdated.
    if (replica.state !== state) return callbacks.refused('NOT_LEADER')
    read.stopwatch?.start()
    advance(read, complete())
  } catch (error) {
    fail(read, error)
  }
}

/** Returns a function that passes the rows to the state and returns the next step. */
async function fetchRows(
  { host, replica, state, stopwatch }: RunningRead,
  step: Fetch,
): Promise<() => ReadStep | ScanStep> {
  const { group, generation } = replica
  if ('walk' in step) {
    const walked = await host.store.walk(group, generation, step.walk)
    for (const { value } of walked.rows) stopwatch?.add(WALKED_ROW.us + value.length / WALKED_ROW.bytesPerUs)
    return () => state.completeScan(step.ticket, walked)
  }
  const rows = await host.store.getMany(group, generation, step.rows)
  return () => state.completeRead(step.ticket, rows)
}

function fail({ replica, callbacks }: RunningRead, error: unknown): void {
  callbacks.refused('REPLICA_STOPPED')
  replica.failed(asError(error))
}
