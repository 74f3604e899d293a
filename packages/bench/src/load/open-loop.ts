// The open loop of all loads with a fixed rate. It starts each operation when it is due, without waiting for earlier operations, so a stall
// of the servers shows in the latency of every operation that it delays.
import { performance } from 'node:perf_hooks'
import { setTimeout as sleep } from 'node:timers/promises'
import { Schedule } from './schedule.ts'

export interface Pace {
  /** Returns the time from one operation to the next. */
  readonly nextGapMs: () => number
  /** The shortest sleep. The operations that become due during a sleep start together. Default: 1. */
  readonly tickMs?: number
  /** An operation that is due while this many are in flight is dropped. Otherwise slow servers would exhaust the client's memory. */
  readonly inFlightMax: number
  /** `due` includes the stalls of this process, but also the lateness of its timer. Default: `start`. */
  readonly latencyFrom?: 'due' | 'start'
}

interface OpenLoad<Request, Answer> {
  /** Returns null to end the load. */
  readonly next: () => Request | null
  readonly send: (request: Request) => Promise<Answer>
  readonly completed: (latencyMs: number, answer: Answer) => void
  readonly failed: (error: unknown, request: Request, latencyMs: number) => void
  readonly dropped?: (request: Request) => void
}

/** Resolves when the requests have run out, and the last operation has ended. */
export async function runOpenLoop<Request, Answer>(
  { nextGapMs, tickMs = 1, inFlightMax, latencyFrom = 'start' }: Pace,
  load: OpenLoad<Request, Answer>,
): Promise<void> {
  const schedule = new Schedule(performance.now(), nextGapMs)
  const inFlight = { count: 0 }
  const start = (request: Request, fromMs: number): void => {
    const end = (): number => {
      inFlight.count -= 1
      return performance.now() - fromMs
    }
    inFlight.count += 1
    load.send(request).then(
      (answer) => load.completed(end(), answer),
      (error: unknown) => load.failed(error, request, end()),
    )
  }
  /** Returns false after the last request. The time is fixed, so that a generator that falls behind still reads its answers. */
  const startDue = (nowMs: number): boolean => {
    for (let dueAtMs = schedule.takeDue(nowMs); dueAtMs !== null; dueAtMs = schedule.takeDue(nowMs)) {
      const request = load.next()
      if (request === null) return false
      if (inFlight.count >= inFlightMax) load.dropped?.(request)
      else start(request, latencyFrom === 'due' ? dueAtMs : performance.now())
    }
    return true
  }
  while (startDue(performance.now())) await sleep(Math.max(tickMs, schedule.waitMs(performance.now())))
  while (inFlight.count > 0) await sleep(tickMs)
}

/** Runs numbered operations at equal gaps, and drops none. Only successful operations have a latency. */
export async function timeAtRate(
  perSecond: number,
  seconds: number,
  send: (index: number) => Promise<unknown>,
): Promise<{ latenciesMs: number[]; errors: unknown[] }> {
  const latenciesMs: number[] = []
  const errors: unknown[] = []
  let started = 0
  await runOpenLoop(
    { nextGapMs: () => 1_000 / perSecond, inFlightMax: Infinity },
    {
      next: () => (started < perSecond * seconds ? started++ : null),
      send,
      completed: (latencyMs) => latenciesMs.push(latencyMs),
      failed: (error) => errors.push(error),
    },
  )
  return { latenciesMs, errors }
}
