// Measures how long a store takes to serve every key again. The probe's keys are spread over all shards.
import { realClock } from './real-clock.ts'
import type { WorkerClock } from './worker.ts'
import type { WorkloadClient } from '../store/client.ts'

const KEYS = 32
const ATTEMPT_PAUSE_MS = 20

/** Resolves with the time in ms until a write to every key was acknowledged, or with `timeoutMs` on timeout. */
export async function timeUntilServed(
  connect: () => Promise<WorkloadClient>,
  timeoutMs: number,
  clock: WorkerClock = realClock,
): Promise<number> {
  const startedMs = clock.nowMs()
  const passedMs = (): number => clock.nowMs() - startedMs
  const client = await connectWithin(connect, clock, startedMs + timeoutMs)
  if (client === null) return timeoutMs
  const serve = async (key: string): Promise<boolean> => {
    while (passedMs() < timeoutMs) {
      const planned = { f: 'set', key, argument: 'served', expectedVersion: null } as const
      const { type } = await client.execute(planned)
      if (type === 'ok') return true
      await clock.sleep(ATTEMPT_PAUSE_MS)
    }
    return false
  }
  const served = await Promise.all(Array.from({ length: KEYS }, (_, at) => serve(`probe-${at}`)))
  const tookMs = passedMs()
  await client.close()
  return served.includes(false) ? timeoutMs : tookMs
}

async function connectWithin(
  connect: () => Promise<WorkloadClient>,
  clock: WorkerClock,
  untilMs: number,
): Promise<WorkloadClient | null> {
  while (clock.nowMs() < untilMs) {
    try {
      return await connect()
    } catch {
      // The store has not started yet or is unavailable, so retry.
      await clock.sleep(ATTEMPT_PAUSE_MS)
    }
  }
  return null
}
