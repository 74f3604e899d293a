// A client process of the run `limit` (limit.ts). A failed call ends the process.
import { connect, type OperationEvent } from '@quorate/client'

/** The load of one client process. */
export interface Flood {
  readonly do: 'incr' | 'limit'
  readonly endpoints: readonly string[]
  readonly key: string
  readonly rule: { readonly max: number; readonly window: number }
  readonly seconds: number
  readonly inFlight: number
  /** Whether to fill `allowedAt` and `retried`, which slows the client down. */
  readonly isRecorded: boolean
}

export interface FloodResult {
  readonly perSecond: number
  /** The log time of each allowed call. */
  readonly allowedAt: readonly number[]
  /** The number of calls that needed several attempts. */
  readonly retried: number
}

export async function flood({
  do: op,
  endpoints,
  key,
  rule,
  seconds,
  inFlight,
  isRecorded,
}: Flood): Promise<FloodResult> {
  const allowedAt: number[] = []
  let retried = 0
  const observer = ({ result, position, attempts }: OperationEvent): void => {
    if (attempts > 1) retried += 1
    if (result?.type === 'limited' && result.allowed && position !== null) allowedAt.push(position.t)
  }
  const cache = await connect(endpoints, { timeout: 20_000, ...(isRecorded ? { observer } : {}) })
  const startMs = performance.now()
  let calls = 0
  const repeat = async (): Promise<void> => {
    while (performance.now() < startMs + seconds * 1_000) {
      await (op === 'incr' ? cache.incr(key) : cache.limit(key, rule))
      calls += 1
    }
  }
  await Promise.all(Array.from({ length: inFlight }, repeat))
  const perSecond = calls / ((performance.now() - startMs) / 1_000)
  await cache.close()
  return { perSecond, allowedAt, retried }
}
