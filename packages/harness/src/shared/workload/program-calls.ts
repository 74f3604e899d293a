// Sends Redis commands as programs through the batches of the Redis port, and records them in the history.
import { prefixOf } from '@quorate/redis-commands'
import {
  decodeProgramReply,
  defaultCommandSettings,
  encodeProgram,
  ErrorReply,
  MapReply,
  type Program,
  type ProgramResult,
  QuorateError,
  type RawClient,
  REFUSED,
  type Reply,
  slotOf,
} from '@quorate/protocol'
import { batcherOf, cacheOf } from './cache-of.ts'
import type { ClientsOptions } from './clients.ts'
import type { Operation } from '../history/history.ts'
import { nativeKeyOf, portKindOf, type Tenant } from './tenant.ts'
import type { OperationSpec, Step, Worker } from './worker.ts'
import { type Outcome, unanswered } from '../store/client.ts'
import type { SimulatedLoad, WorkloadContext } from './workload.ts'

export type Argv = readonly (string | number)[]

export interface ProgramCall {
  /** Several commands form a transaction. */
  readonly commands: readonly Argv[]
  /** A stored database that the workload needs. By default, the program runs in the tenant's, and is recorded under its native key. */
  readonly database?: number
  readonly isReadOnly?: boolean
  /** If true, the program is always sent as a large one. */
  readonly isLarge?: boolean
  /** If true, any error is an ordinary reply. Default false. */
  readonly mayFail?: boolean
  /** Nothing runs unless the operation's key has this version. */
  readonly watchedVersion?: number
}

export interface CalledProgram {
  readonly operation: Operation
  /** The reply of the last command, or undefined unless the operation is `ok`. */
  readonly reply: Reply | undefined
}

export const PINNED_DATABASE = 16
/** The faults that move slots favour the slots of these two keys. */
export const HOT_TAGS: readonly string[] = ['key-0', 'key-1']
/** A script that fails on purpose has this in its error. */
export const PLANNED_ERROR = 'PLANNED'
/** The error of an operation that has happened, but whose stored reply was dropped. */
export const REPLY_GONE = 'REPLY_GONE'
const BURST_MAX = 5
const THINK_MS = 250
const FINAL_ATTEMPTS = 10
const FINAL_RETRY_MS = 200

export const storedKey = (database: number, key: string): Buffer =>
  Buffer.concat([prefixOf(database), Buffer.from(key)])

export const programsSimulated: SimulatedLoad = {
  share: 0,
  isExclusive: true,
  judgesEvictions: true,
  programSlots: [storedKey(PINNED_DATABASE, ''), ...HOT_TAGS.map((tag) => storedKey(0, tag))].map((key) =>
    slotOf(key),
  ),
}

/** Runs several steps at once, so that their programs share batches. */
export const inBursts =
  (step: Step): Step =>
  (worker) =>
    Promise.all(Array.from({ length: 1 + worker.random.below(BURST_MAX) }, () => step(worker)))

/** Simulated runs with programs last only seconds, so their clients are not slowed down. */
export const paceOf = ({ slowdown }: WorkloadContext): ClientsOptions => ({
  workers: 2,
  thinkMs: THINK_MS / slowdown,
})

export const evalOf = (script: string, keys: Argv, args: Argv = []): Argv => [
  'EVAL',
  script,
  keys.length,
  ...keys,
  ...args,
]

/**
 * Runs the program in the slot of `spec.key`, and records it as that operation. Rejects on an error reply that a correct store would not
 * give.
 */
export function callProgram(worker: Worker, spec: OperationSpec, call: ProgramCall): Promise<CalledProgram> {
  const { client, random, largeProgramShare, tenant } = worker
  const isLarge = call.isLarge === true || (largeProgramShare > 0 && random.chance(largeProgramShare))
  const program = programOf(tenant, spec.key, call)
  return recorded(worker, recordedAs(tenant, spec, call), async () => {
    const replies = isLarge
      ? 'tooLarge'
      : repliesOf((await batcherOf(client).run([program]))[0], call.mayFail)
    if (replies !== 'tooLarge') return replies
    const cache = cacheOf(client) as unknown as RawClient
    return repliesOf(await cache.runProgram({ ...program, isLarge: true }), call.mayFail)
  })
}

/** Sends writing programs as one connection's pipeline does. Each is recorded as `spec`, and as failed if it was left for a later call. */
export function callInOrder(
  worker: Worker,
  spec: OperationSpec,
  [first, ...others]: readonly [ProgramCall, ...ProgramCall[]],
): Promise<CalledProgram[]> {
  const { tenant } = worker
  const encode = (call: ProgramCall): Program => programOf(tenant, spec.key, call)
  const programs = [encode(first), ...others.map((call) => encode(call))] as const
  const ends = batcherOf(worker.client).run(programs)
  return Promise.all(
    programs.map((_, at) =>
      recorded(worker, recordedAs(tenant, spec, first), async () => repliesOf((await ends)[at])),
    ),
  )
}

/** Runs an operation of Quorate's client on a key of the tenant's database. */
export const runNatively = ({ run, tenant }: Worker, spec: OperationSpec): Promise<Operation> =>
  run({ ...spec, key: nativeKeyOf(tenant, spec.key) })

/** Reads a counter of the tenant's database as the port's GET does. */
export function readCounter({ client, run, tenant }: Worker, name: string): Promise<Operation> {
  const key = nativeKeyOf(tenant, name)
  return run({ f: 'get', key }, () =>
    batcherOf(client)
      .read([Buffer.from(key)])
      .then(([value]) => {
        if (value === REFUSED) return unanswered('fail', 'REFUSED')
        if (value?.type === 'bytes') throw new Error(`${key} holds no integer`)
        return answered(false, value?.integer ?? null)
      }, outcomeOfError),
  )
}

/** Native operations and evictions name the stored key, so the programs that share their keys must do so too. */
const recordedAs = (tenant: Tenant, spec: OperationSpec, { database }: ProgramCall): OperationSpec =>
  database === undefined ? { ...spec, key: nativeKeyOf(tenant, spec.key) } : spec

async function recorded(
  { run }: Worker,
  spec: OperationSpec,
  send: () => Promise<readonly Reply[] | string>,
): Promise<CalledProgram> {
  let reply: Reply | undefined
  const operation = await run(spec, () =>
    send().then((replies) => {
      if (typeof replies === 'string') return unanswered(replies === REPLY_GONE ? 'info' : 'fail', replies)
      reply = replies.at(-1)
      return answered(spec.f !== 'get', typeof reply === 'number' ? reply : null)
    }, outcomeOfError),
  )
  return { operation, reply }
}

export const answered = (applied: boolean, value: number | null): Outcome => ({
  type: 'ok',
  applied,
  seen: { value, version: null },
  position: null,
  shard: null,
  error: null,
})

export function outcomeOfError(error: unknown): Outcome {
  if (!(error instanceof QuorateError)) throw error
  return unanswered(error.outcome === 'not-done' ? 'fail' : 'info', error.code)
}

/** Repeats one of the final calls until it resolves with something other than undefined. */
export async function untilAnswered<Result>(
  { clock }: Pick<Worker, 'clock'>,
  call: () => Promise<Result | undefined>,
): Promise<Result> {
  for (let attempt = 0; attempt < FINAL_ATTEMPTS; attempt += 1) {
    const result = await call()
    if (result !== undefined) return result
    await clock.sleep(FINAL_RETRY_MS)
  }
  throw new Error(`the healed cluster refused a program ${FINAL_ATTEMPTS} times`)
}

/** Flattens a reply of strings and numbers. */
export function stringsIn(reply: Reply): string[] {
  if (Buffer.isBuffer(reply) || typeof reply === 'number') return [reply.toString()]
  if (reply instanceof MapReply) return stringsIn(reply.entries)
  if (Array.isArray(reply)) return reply.flatMap(stringsIn)
  throw new Error(`unexpected reply ${JSON.stringify(reply)}`)
}

export function programOf(
  tenant: Tenant,
  name: string,
  { commands, database = tenant.database, isReadOnly = false, watchedVersion }: ProgramCall,
): Program {
  const key = storedKey(database, name)
  const body = encodeProgram({
    commands: commands.map((argv) => ({ database, argv: argv.map((one) => Buffer.from(String(one))) })),
    isTransaction: commands.length > 1,
    settings: { ...defaultCommandSettings, isCluster: portKindOf(database) === 'cluster' },
    watched: watchedVersion === undefined ? [] : [{ key, version: watchedVersion }],
  })
  return { key, body, isReadOnly }
}

/** Returns the replies, `REPLY_GONE`, or the reason why the program changed nothing. */
function repliesOf(result: ProgramResult | Error | undefined, mayFail = false): readonly Reply[] | string {
  if (result instanceof Error) throw result
  if (result === undefined) return 'NOT_RUN'
  if (result.status === 'replyInRows' || result.status === 'replyDropped')
    throw new Error(`the client did not hide the status ${result.status}`)
  if (result.status !== 'replied') return result.status
  const reply = decodeProgramReply(result.reply)
  if (reply.type === 'watchFailed') return 'WATCH'
  if (reply.type === 'tooLarge') return 'tooLarge'
  if (reply.type === 'failed' && reply.error.text.includes('no longer stored')) return REPLY_GONE
  if (reply.type === 'failed' && reply.error.text.includes('too many large replies')) return 'OOM'
  if (reply.type !== 'ran') throw new Error(`a program did not run: ${JSON.stringify(reply)}`)
  const error = reply.replies.find((one) => one instanceof ErrorReply)
  if (error === undefined || mayFail) return reply.replies
  const expected = [PLANNED_ERROR, 'OOM'].find((word) => error.text.includes(word))
  if (expected === undefined) throw new Error(`a program failed: ${error.text}`)
  return expected
}
