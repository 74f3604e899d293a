// MULTI, EXEC and WATCH: commands are kept, and then carried out together.
import { QuorateError } from '@quorate/client'
import { slotOf, VACANT } from '@quorate/protocol'
import { type Commands, type Context, keyOf, prefixOf, type Queue } from '../context.ts'
import { failureOf } from '../failure-of.ts'
import { look, nameOf } from '../look.ts'
import { Outgoing } from '../outgoing.ts'
import { bytesOf, Failure, NO_LIST, OK, type Reply, REPLY_BYTES_MAX } from '../protocol/reply.ts'
import type { Store, Watched, WatchedKey } from '../store.ts'
import { checkSlots, together } from '../together.ts'
import { databaseIn, Refused } from './read-argument.ts'

const nobody: Watched = new Map()

/** The functions that a transaction needs to carry out the commands in it. */
export interface Carrier {
  /** Carries a command out, and answers with what went wrong. */
  readonly run: (command: readonly Buffer[], context: Context) => Promise<Reply>
  /** Returns the names of its keys; null if it is about more than those. */
  readonly keysOf: (command: readonly Buffer[]) => readonly Buffer[] | null
}

/** A missing key can be watched for so long. After that the transaction does not take place. */
const MARK_MS = 60_000

async function watch(names: readonly Buffer[], context: Context): Promise<Reply> {
  const { cache, client } = context
  if (client.queue !== null) throw new Refused('ERR WATCH inside MULTI is not allowed')
  const { watched } = client
  const keys = new Map(names.map((name) => keyOf(context, name)).map((key) => [nameOf(key), key]))
  // A key is watched from the first time on.
  const added = [...keys].filter(([name]) => !watched.has(name))
  const seen = await Promise.all(
    added.map(async ([name, key]) => [name, await watchedKey(cache, key)] as const),
  )
  client.watched = new Map([...watched, ...seen])
  return OK
}

/**
 * Returns a key with its version. A missing key has none by which anybody could tell that it has come and gone since, so it gets one, with
 * an entry that reads do not see.
 */
async function watchedKey(cache: Store, key: Buffer): Promise<WatchedKey> {
  const { version } = await look(cache, key)
  if (version > 0) return { key, version, isMarked: false }
  const mark = await cache.set(key, VACANT, { ifAbsent: true, ttl: MARK_MS })
  return { key, version: mark.version, isMarked: mark.applied }
}

/** Marks go after the answer: whatever becomes of them, they end by themselves. */
function unwatch({ cache, client }: Context): void {
  for (const { key, version, isMarked } of client.watched.values())
    if (isMarked) void unmark(cache, key, version).catch(() => undefined)
  client.watched = nobody
}

async function unmark(cache: Store, key: Buffer, ifVersion: number): Promise<void> {
  if ((await cache.del(key, { ifVersion })).applied) return
  // EXPIRE may have given the mark another version, and years to live.
  const { entry, version } = await look(cache, key)
  if (entry === undefined && version > 0) await cache.del(key, { ifVersion: version })
}

/** The slot of a command's keys; `several` if they are in different ones, `nowhere` if there are none. */
type Where = number | 'several' | 'nowhere'

/** The places of commands that are carried out at one time, those of one slot together; or that of a command which is about more. */
type ExecStep = readonly (readonly number[])[] | number

function stepsOf(places: readonly Where[]): ExecStep[] {
  const steps: (Map<number, number[]> | number)[] = []
  for (const [at, where] of places.entries()) {
    if (where === 'several') {
      steps.push(at)
      continue
    }
    let groups = steps.at(-1)
    if (!(groups instanceof Map)) steps.push((groups = new Map<number, number[]>()))
    const [known = places.slice(at).find((one) => typeof one === 'number') ?? 0] = groups.keys()
    // A command without a key goes with its neighbours.
    const slot = where === 'nowhere' ? known : where
    const group = groups.get(slot) ?? []
    group.push(at)
    groups.set(slot, group)
  }
  return steps.map((step) => (typeof step === 'number' ? step : [...step.values()]))
}

async function exec(context: Context, carrier: Carrier): Promise<Reply> {
  const { queue } = context.client
  if (queue === null) throw new Refused('ERR EXEC without MULTI')
  context.client.queue = null
  // Messages leave after the last slot has committed.
  const outgoing = new Outgoing()
  try {
    return await carryOut(queue, { ...context, outgoing }, carrier)
  } finally {
    unwatch(context)
    await outgoing.release()
  }
}

/** Keys of one slot change at one moment. Where there are more, each slot has a moment of its own, and nothing may be watched. */
async function carryOut(queue: Queue, context: Context, carrier: Carrier): Promise<Reply> {
  const { client } = context
  const { watched } = client
  if (queue.isSpoiled) return new Failure('EXECABORT Transaction discarded because of previous errors.')
  const { commands } = queue
  let at = context
  const keys = commands.map((command) => {
    const own = carrier.keysOf(command)?.map((name) => keyOf(at, name)) ?? null
    at = { ...at, client: { ...client, prefix: prefixAfter(command, at.client.prefix) } }
    return own
  })
  const replies: Reply[] = []
  const run = (place: number, own: Context): Promise<Reply> => {
    if (own.outgoing !== undefined) own.outgoing.place = place
    return carrier.run(commands[place] ?? [], own)
  }
  const runGroup = async (places: readonly number[]): Promise<boolean> => {
    const end = await together<readonly Reply[]>(
      context,
      async (own) => {
        const answers: Reply[] = []
        let bytes = 0
        for (const place of places) {
          const answer = await run(place, own)
          bytes += bytesOf(answer)
          if (bytes > REPLY_BYTES_MAX)
            throw new Refused(`ERR the answers have more than ${REPLY_BYTES_MAX} bytes together`)
          answers.push(answer)
        }
        return answers
      },
      watched,
    )
    if (end === null) return false
    for (const [index, place] of places.entries())
      replies[place] = end instanceof Failure ? end : (end[index] ?? null)
    return true
  }
  const all = commands.map((_, place) => place)
  if (watched.size > 0) {
    if (keys.includes(null)) throw new Refused('ERR a transaction that watches keys is about some keys only')
    checkSlots([...keys.flatMap((own) => own ?? []), ...[...watched.values()].map(({ key }) => key)])
    return (await runGroup(all)) ? replies : NO_LIST
  }
  const steps = stepsOf(keys.map(whereOf))
  // If all commands are one transaction, its failure is the failure of EXEC.
  if (steps.length === 1 && Array.isArray(steps[0]) && steps[0].length === 1) {
    await runGroup(all)
    return replies
  }
  const runPart = async (group: readonly number[]): Promise<void> => {
    try {
      await runGroup(group)
    } catch (error) {
      const isRefused = error instanceof Refused
      if (!isRefused && !(error instanceof QuorateError)) throw error
      for (const place of group) replies[place] = isRefused ? error.failure : failureOf(error)
    }
  }
  for (const step of steps)
    if (typeof step === 'number') replies[step] = await run(step, context)
    else await Promise.all(step.map(runPart))
  return replies
}

/** Returns what stands in front of keys after this command: SELECT changes it. */
function prefixAfter([name, database]: readonly Buffer[], prefix: Buffer): Buffer {
  if (name?.toString('latin1').toLowerCase() !== 'select') return prefix
  try {
    return prefixOf(databaseIn(database))
  } catch (error) {
    // The answer to the SELECT itself tells the error.
    if (error instanceof Refused) return prefix
    throw error
  }
}

function whereOf(keys: readonly Buffer[] | null): Where {
  if (keys === null) return 'several'
  const slots = new Set(keys.map((key) => slotOf(key)))
  const [slot] = slots
  return slots.size > 1 ? 'several' : (slot ?? 'nowhere')
}

export const transactionCommands = (carrier: Carrier): Commands => ({
  multi: {
    arguments: [0, 0],
    run: (_, { client }) => {
      if (client.queue !== null) throw new Refused('ERR MULTI calls can not be nested')
      client.queue = { commands: [], bytes: 0, isSpoiled: false }
      return OK
    },
  },
  exec: { arguments: [0, 0], run: (_, context) => exec(context, carrier) },
  discard: {
    arguments: [0, 0],
    run: (_, context) => {
      const { client } = context
      if (client.queue === null) throw new Refused('ERR DISCARD without MULTI')
      client.queue = null
      unwatch(context)
      return OK
    },
  },
  watch: { arguments: [1, Infinity], run: watch },
  unwatch: {
    arguments: [0, 0],
    run: (_, context) => {
      unwatch(context)
      return OK
    },
  },
})
