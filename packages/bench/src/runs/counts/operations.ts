// The operations that the run `counts` measures, and the client process that sends them.
import { setTimeout as sleep } from 'node:timers/promises'
import { pathToFileURL } from 'node:url'
import type * as Client from '@quorate/client'
import { Redis } from 'ioredis'
import { keyName } from '../../load/keys.ts'
import { beginCount, endCount, type FunctionCount } from '../../profile/counter.ts'

export const operationNames = ['get', 'set', 'GET', 'SET', 'HSET'] as const
export type OperationName = (typeof operationNames)[number]

/** Enough keys to reach every shard. */
export const KEYS = 32
const VALUE = 'x'.repeat(128)
const TIMEOUT_MS = 60_000

/** A series of steps, one after the other. Each step pauses, and some steps send an operation first. */
export interface Steps {
  readonly operation: OperationName
  readonly steps: number
  /** One step in this many sends an operation. */
  readonly period: number
  /** The steps are spread over this time. With 0, each pause is as short as a timer allows. */
  readonly durationMs: number
}

export type ClientCommand =
  | {
      readonly do: 'connect'
      /** The path of the client module of the measured build. */
      readonly module: string
      readonly endpoints: readonly string[]
      readonly redisAddress: string
    }
  | { readonly do: 'begin' | 'end' }
  | ({ readonly do: 'step' } & Steps)

export interface ClientAnswer {
  /** The answer to `step`. */
  readonly elapsedMs?: number
  /** The answer to `end`. */
  readonly functions?: readonly FunctionCount[]
}

type Operations = Readonly<Record<OperationName, (key: string) => Promise<unknown>>>

let operations: Operations | null = null

/** Executes a command in the client process. */
export async function execute(command: ClientCommand): Promise<ClientAnswer> {
  switch (command.do) {
    case 'connect':
      operations = await connectClients(command)
      return {}
    case 'begin':
      await beginCount()
      return {}
    case 'step':
      if (operations === null) throw new Error('the client is not connected')
      return { elapsedMs: await takeSteps(command, operations[command.operation]) }
    case 'end':
      return { functions: await endCount() }
  }
}

/** Connects both clients and sends each operation for each key, so that every key exists and every module is loaded. */
async function connectClients(command: ClientCommand & { do: 'connect' }): Promise<Operations> {
  const { connect } = (await import(pathToFileURL(command.module).href)) as typeof Client
  const cache = await connect(command.endpoints, { timeout: TIMEOUT_MS })
  const redis = new Redis(`redis://${command.redisAddress}`)
  const connected: Operations = {
    set: (key) => cache.set(key, VALUE),
    get: (key) => cache.get(key),
    SET: (key) => redis.set(`string-${key}`, VALUE),
    GET: (key) => redis.get(`string-${key}`),
    HSET: (key) => redis.hset(`hash-${key}`, 'field', VALUE),
  }
  for (const operate of Object.values(connected))
    await Promise.all(Array.from({ length: KEYS }, (_, number) => operate(keyName(number))))
  return connected
}

/** The pause lets the slower follower finish, which would otherwise handle two operations in one batch. Resolves with the time taken. */
async function takeSteps(
  { steps, period, durationMs }: Steps,
  operate: (key: string) => Promise<unknown>,
): Promise<number> {
  const startedAtMs = performance.now()
  for (let step = 0; step < steps; step++) {
    if (step % period === 0) await operate(keyName((step / period) % KEYS))
    const endsAtMs = startedAtMs + (durationMs * (step + 1)) / steps
    await sleep(Math.max(1, Math.round(endsAtMs - performance.now())))
  }
  return performance.now() - startedAtMs
}
