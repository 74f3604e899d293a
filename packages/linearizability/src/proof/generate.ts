// Generates legal histories. Clients call a reference implementation, and each operation takes effect between its call and its return. An
// operation of unknown outcome may take effect later or never.
import type { HistoryRecord } from '../history/record.ts'
import type { Random } from './random.ts'
import { type Reference, type Request, referenceFor, type OperationMix } from './reference.ts'

export interface HistoryShape extends OperationMix {
  readonly model: string
  readonly operations: number
  readonly clients: number
  readonly keys: number
  /** The fraction of operations whose outcome is unknown. */
  readonly unknown: number
  /** The fraction of operations that fail without any effect. */
  readonly failed: number
  /** Whether responses include their position (epoch and version). */
  readonly positions: boolean
}

/** The maximum duration of an operation and of a client's pause, in ns. The reference implementation's clock is in ms. */
const OPERATION_NS = 2_000_000
const PAUSE_NS = 500_000
/** An operation of unknown outcome may take effect late, by up to this multiple of its duration. */
const LATE = 10

interface Planned {
  readonly process: string
  readonly key: number
  readonly call: number
  readonly effect: number
  readonly return: number
  readonly type: 'ok' | 'fail' | 'info'
}

/** Returns the records sorted by return time. Records without a return are sorted by a planned effect time instead. */
export function generateHistory(shape: HistoryShape, random: Random): HistoryRecord[] {
  const planned = plan(shape, random)
  const objects = Array.from({ length: shape.keys }, () => referenceFor(shape.model, shape))
  const versions = new Int32Array(shape.keys)
  const records = planned
    .toSorted((a, b) => a.effect - b.effect)
    .map((operation) => execute(operation, objects, versions, shape, random))
  return records
    .map((record, at) => ({ record, at, when: record.return ?? planned[at]?.effect ?? 0 }))
    .toSorted((a, b) => a.when - b.when)
    .map(({ record }) => record)
}

function plan(shape: HistoryShape, random: Random): Planned[] {
  const planned: Planned[] = []
  const free = Array.from({ length: shape.clients }, () => random.below(PAUSE_NS))
  /** The process name of each client. After an unknown outcome, the client is replaced by a process with a new name. */
  const names = free.map((_, client) => client)
  let processes = shape.clients
  for (let index = 0; index < shape.operations; index += 1) {
    const client = index % shape.clients
    const call = (free[client] ?? 0) + 1 + random.below(PAUSE_NS)
    const duration = 1 + random.below(OPERATION_NS)
    const chance = random.fraction()
    const type = chance < shape.unknown ? 'info' : chance < shape.unknown + shape.failed ? 'fail' : 'ok'
    const late = type === 'info' && random.chance(0.5) ? LATE : 1
    const effect = call + random.below(duration * late)
    const process = String(names[client])
    planned.push({ process, key: random.below(shape.keys), call, effect, return: call + duration, type })
    free[client] = call + duration
    if (type !== 'info') continue
    names[client] = processes
    processes += 1
  }
  return planned
}

function execute(
  operation: Planned,
  objects: readonly Reference[],
  versions: Int32Array,
  shape: HistoryShape,
  random: Random,
): HistoryRecord {
  const { process, key, call, effect } = operation
  const object = objects[key]
  if (object === undefined) throw new RangeError(`there is no key ${key}`)
  const request = object.draw(random)
  const clock = Math.floor(effect / 1_000_000)
  const happens = operation.type === 'ok' || (operation.type === 'info' && random.chance(0.5))
  const answer = happens ? object.apply(request, clock) : { changed: false }
  if (answer.changed) versions[key] = (versions[key] ?? 0) + 1
  const isAnswered = operation.type === 'ok'
  const positions = isAnswered && shape.positions
  return {
    ...requestFields(request, `k${key}`),
    process,
    type: operation.type,
    call,
    return: isAnswered ? operation.return : null,
    result: isAnswered && 'result' in answer ? answer.result : undefined,
    epoch: positions ? 1 : undefined,
    version: positions ? versions[key] : undefined,
    clock: isAnswered && (positions || shape.model === 'ttl-key') ? clock : undefined,
  }
}

function requestFields(
  { f, value, ttl }: Request,
  key: string,
): Pick<HistoryRecord, 'f' | 'key' | 'value' | 'ttl'> {
  return { f, key, value, ttl }
}
