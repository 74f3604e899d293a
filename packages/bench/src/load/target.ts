// How a load process keeps operations in flight on Quorate and on Redis: with one promise for each, as a program would.
// The global `performance` is a getter, with which each look at the clock would cost a third more.
import { performance } from 'node:perf_hooks'
import { pathToFileURL } from 'node:url'
import type * as Client from '@quorate/client'
import { Redis } from 'ioredis'
import type { LoadKind, Work } from '../measurement.ts'
import type { Access } from '../quorate/secured.ts'
import type { NextKey } from './keys.ts'

export interface TargetWork extends Work {
  readonly valueBytes: number
  readonly nextKey: NextKey
  /** Is called for every operation that succeeded. */
  readonly completed: (latencyMs: number) => void
  readonly failed: (error: unknown, key: string) => void
}

/** Keeps operations in flight until there is no next key. Resolves when none is in flight any more. */
export type Target = (work: TargetWork) => Promise<void>

export interface QuorateDestination {
  readonly endpoints: readonly string[]
  /** The file of the client: each build is loaded by its own. */
  readonly module: string
  readonly access: Access
}

export async function connectQuorate({ endpoints, module, access }: QuorateDestination): Promise<Target> {
  const { connect } = (await import(pathToFileURL(module).href)) as typeof Client
  // The codec is `raw`, as the other systems encode no values either.
  const cache = await connect(endpoints, { ...access, codec: 'raw' })
  return (work) => {
    const value = valueOf(work.valueBytes)
    const operations: Record<LoadKind, (key: string) => Promise<unknown>> = {
      write: (key) => cache.set(key, value),
      read: (key) => cache.get(key),
      lease: (key) => cache.get(key, { consistency: 'lease' }),
    }
    return runWorkers(work, operations[work.kind])
  }
}

/** Uses ioredis with its defaults. */
export async function connectRedis(address: string): Promise<Target> {
  const redis = new Redis(`redis://${address}`, { lazyConnect: true })
  await redis.connect()
  return (work) => {
    const value = Buffer.from(valueOf(work.valueBytes))
    return runWorkers(
      work,
      work.kind === 'write' ? (key) => redis.set(key, value) : (key) => redis.getBuffer(key),
    )
  }
}

/** Makes a value whose bytes differ, in case anything on the way compresses. */
export function valueOf(bytes: number): Uint8Array {
  return Uint8Array.from({ length: bytes }, (_, index) => (index * 167 + 13) & 0xff)
}

async function runWorkers(work: TargetWork, operate: (key: string) => Promise<unknown>): Promise<void> {
  const worker = async (): Promise<void> => {
    for (let key = work.nextKey(); key !== null; key = work.nextKey()) {
      const begunMs = performance.now()
      try {
        await operate(key)
        work.completed(performance.now() - begunMs)
      } catch (error) {
        work.failed(error, key)
      }
    }
  }
  await Promise.all(Array.from({ length: work.outstanding }, worker))
}
