// Keeps operations in flight against Quorate or Redis, with one promise per operation as in a real application. `performance` is imported
// because the global is a getter, which makes each clock read a third more expensive.
import { performance } from 'node:perf_hooks'
import { pathToFileURL } from 'node:url'
import type * as Client from '@quorate/client'
import { Redis } from 'ioredis'
import type { LoadSpec } from '../measurement.ts'
import type { Access } from '../quorate/credentials.ts'
import type { NextKey } from './keys.ts'

/** A `mix` load issues one write per this many operations. */
const MIX_PERIOD = 10

type Operation = (key: string) => Promise<unknown>

export interface TargetLoad extends LoadSpec {
  readonly valueBytes: number
  readonly nextKey: NextKey
  /** Called for each successful operation. */
  readonly completed: (latencyMs: number) => void
  readonly failed: (error: unknown, key: string) => void
}

/** Keeps operations in flight until the keys run out. Resolves when all operations have finished. */
export type Target = (work: TargetLoad) => Promise<void>

export interface QuorateDestination {
  readonly endpoints: readonly string[]
  /** The path of the client module. Each build is benchmarked with its own client. */
  readonly module: string
  readonly access: Access
}

export async function connectQuorate({ endpoints, module, access }: QuorateDestination): Promise<Target> {
  const { connect } = (await import(pathToFileURL(module).href)) as typeof Client
  // Use the `raw` codec, because the other systems do not encode values either.
  const cache = await connect(endpoints, { ...access, codec: 'raw' })
  return (work) => {
    const value = valueOf(work.valueBytes)
    const read: Operation =
      work.kind === 'lease' ? (key) => cache.get(key, { consistency: 'lease' }) : (key) => cache.get(key)
    return runWorkers(
      work,
      operationOf(work, read, (key) => cache.set(key, value)),
    )
  }
}

/** Uses ioredis with its defaults. With `enableAutoPipelining`, it sends the commands of one turn of the event loop together. */
export async function connectRedis(address: string, enableAutoPipelining: boolean = false): Promise<Target> {
  const redis = new Redis(`redis://${address}`, { lazyConnect: true, enableAutoPipelining })
  // Operations report their own errors. Without this listener, an idle client would print an error on every attempt to reconnect to a
  // killed node.
  redis.on('error', () => {})
  await redis.connect()
  return (work) => {
    const value = Buffer.from(valueOf(work.valueBytes))
    return runWorkers(
      work,
      operationOf(
        work,
        (key) => redis.getBuffer(key),
        (key) => redis.set(key, value),
      ),
    )
  }
}

/** Returns a value with varying bytes, in case any layer compresses the data. */
export function valueOf(bytes: number): Uint8Array {
  return Uint8Array.from({ length: bytes }, (_, index) => (index * 167 + 13) & 0xff)
}

function operationOf({ kind }: LoadSpec, read: Operation, write: Operation): Operation {
  if (kind !== 'mix') return kind === 'read' || kind === 'lease' ? read : write
  let count = 0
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
