// Keeps operations in flight against Quorate or Redis, with one promise per operation as in a real application. `performance` is imported
// because the global is a getter, which makes each clock read a third more expensive.
import { performance } from 'node:perf_hooks'
import type { Redis } from 'ioredis'
import type { LoadSpec } from '../measurement.ts'
import { openQuorate, openRedis, type QuorateDestination } from './cache-client.ts'
import type { NextKey } from './keys.ts'
import { OpenLoop } from './open-loop.ts'

/** A `mix` load issues one write per this many operations. */
const MIX_PERIOD = 10
/** At a fixed rate, an operation that is due while its client has this many in flight fails. */
const IN_FLIGHT_MAX = 4_096

const WINDOW_SECONDS = 60

type Operation = (key: string) => Promise<unknown>

export interface TargetLoad extends LoadSpec {
  readonly valueBytes: number
  readonly nextKey: NextKey
  /** Whether the client is one of a fleet, for which the ceiling confirms reads. Default: false. */
  readonly isFleet?: boolean
  /** Where a `mix` starts in its cycle of reads and writes. Default: 0. */
  readonly mixOffset?: number
  /** For a load with a fixed rate: draws the time until this client's next operation. */
  readonly nextGapMs?: () => number
  /** Called for each successful operation. */
  readonly completed: (latencyMs: number) => void
  readonly failed: (error: unknown, key: string) => void
}

/** Keeps operations in flight until the keys run out. Resolves when all operations have finished. */
export type Target = (work: TargetLoad) => Promise<void>

export async function connectQuorate(destination: QuorateDestination): Promise<Target> {
  const cache = await openQuorate(destination)
  return (work) => {
    const value = valueOf(work.valueBytes)
    const read: Operation =
      work.kind === 'lease' ? (key) => cache.get(key, { consistency: 'lease' }) : (key) => cache.get(key)
    return runLoad(work, read, (key) => cache.set(key, value))
  }
}

export async function connectRedis(address: string, enableAutoPipelining: boolean = false): Promise<Target> {
  const redis = await openRedis(address, enableAutoPipelining)
  return (work) => {
    const value = Buffer.from(valueOf(work.valueBytes))
    return runLoad(
      work,
      (key) => redis.getBuffer(key),
      work.kind === 'redis-multi'
        ? (key) => countRequest(redis, `count-${key}`)
        : (key) => redis.set(key, value),
    )
  }
}

/** ioredis resolves a transaction even if its commands have failed. */
async function countRequest(redis: Redis, key: string): Promise<void> {
  for (const [error] of (await redis.multi().incr(key).expire(key, WINDOW_SECONDS).exec()) ?? [])
    if (error !== null) throw error
}

/** Returns a value with varying bytes, in case any layer compresses the data. */
export function valueOf(bytes: number): Uint8Array {
  return Uint8Array.from({ length: bytes }, (_, index) => (index * 167 + 13) & 0xff)
}

/** Runs the load of one client that has a promise for each operation. */
export function runLoad(work: TargetLoad, read: Operation, write: Operation): Promise<void> {
  const operate = operationOf(work, read, write)
  const { nextGapMs, nextKey, completed, failed } = work
  if (nextGapMs === undefined) return runWorkers(work, operate)
  const dropped = (key: string): void => failed(new Error(`${IN_FLIGHT_MAX} operations are in flight`), key)
  const pace = { nextGapMs, inFlightMax: IN_FLIGHT_MAX }
  return new OpenLoop(pace, { next: nextKey, send: operate, completed, failed, dropped }).ended
}

function operationOf({ kind, mixOffset = 0 }: TargetLoad, read: Operation, write: Operation): Operation {
  if (kind !== 'mix') return kind === 'read' || kind === 'lease' ? read : write
  let count = mixOffset
  return (key) => (++count % MIX_PERIOD === 0 ? write(key) : read(key))
}

async function runWorkers(work: TargetLoad, operate: Operation): Promise<void> {
  const worker = async (): Promise<void> => {
    for (let key = work.nextKey(); key !== null; key = work.nextKey()) {
      const startedAtMs = performance.now()
      try {
        await operate(key)
        work.completed(performance.now() - startedAtMs)
      } catch (error) {
        work.failed(error, key)
      }
    }
  }
  await Promise.all(Array.from({ length: work.outstanding }, worker))
}
