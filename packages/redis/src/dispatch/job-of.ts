// Decides what a command has to wait for (docs/internals/redis-port.md, "Order").
//
// A script without keys is a barrier, except in the databases 16 to 31, where it takes the slot of its database.
import { EMPTY_BUFFER, isPinnedDatabase, prefixOf, storedKey } from '@quorate/redis-commands'
import { limits, slotOf, slotOfPrefix } from '@quorate/protocol'
import { commonSlotOf, storedKeysOf } from '../cluster/slots.ts'
import { mayTakeSteps } from '../commands/pubsub.ts'
import type { ClientState, MultiQueue, OrderSetting, PortRequest } from '../context.ts'
import { validateRequest } from './execute-command.ts'
import { Job, type JobClient } from './job.ts'

/** A longer transaction (1 MiB of arguments) is a barrier, whose preparation yields to the event loop. */
const TRANSACTION_BYTES_MAX = 1_048_576

export interface JobSetting extends OrderSetting {
  readonly client: JobClient & Pick<ClientState, 'hasFailedWatch' | 'settings'>
  /** False while the connection lacks a token or is in subscriber mode, where most commands only get an error. */
  readonly servesAllCommands: boolean
  /**
   * False while a command would have to wait for the token's client, and while the connection holds memory for a large command, which must
   * not pass on to a later transaction.
   */
  readonly mayRunEarly: boolean
}

export function jobOf(request: PortRequest, setting: JobSetting): Job {
  return concurrentJobOf(request, setting) ?? new Job(request, 'barrier', setting.client)
}

/** Returns null for a barrier. */
function concurrentJobOf(request: PortRequest, setting: JobSetting): Job | null {
  const { client, servesAllCommands, mayRunEarly } = setting
  const { queue, database, watched } = client
  const { definition, args, argv } = request
  if (definition === undefined || definition.tokenIn !== undefined) return null
  if (queue !== null) {
    if (definition.inMulti === undefined) return mayRunEarly ? new Job(request, 'atOnce', client) : null
    const isPlain =
      definition.inMulti === 'commits' && args.length === 0 && watched.size === 0 && !client.hasFailedWatch
    const slot = isPlain && servesAllCommands ? slotOfTransaction(queue, database) : null
    return slot === null ? null : new Job(request, 'key', client, slot)
  }
  if (definition.pubsub !== undefined) {
    const isPublish = definition.pubsub === 'publish'
    if (mayTakeSteps(argv) || (isPublish && !servesAllCommands)) return null
    return new Job(request, isPublish ? 'inTurn' : definition.pubsub, client)
  }
  if (!servesAllCommands) return null
  if (definition.fitsProgram) return keyJobOf(request, setting)
  const order = definition.order ?? definition.orderOf?.(args, setting)
  return mayRunEarly && order !== undefined ? new Job(request, order, client) : null
}

/** Returns null for a command that fails or blocks, and for one with too many keys. */
function keyJobOf(request: PortRequest, { client }: JobSetting): Job | null {
  const { database } = client
  const { keys, definition, args } = request
  if (definition === undefined || keys.length > limits.sectionCommands) return null
  if (definition.mayBlock?.(args) === true || validateRequest(request) !== null) return null
  // Other commands take their slot: a script may use any of its keys, and the order of writing programs is promised (rule 33). So does a key
  // with a hash tag, because its client relies on the order of that tag's keys, as at Redis Cluster.
  const [first = EMPTY_BUFFER] = keys
  const takesOnlyKey =
    keys.length === 1 &&
    definition.takesSlot !== true &&
    !isPinnedDatabase(database) &&
    (definition.native !== undefined ||
      (definition.isReadOnly === true && definition.script === undefined)) &&
    slotOfPrefix(first) === null
  const key = takesOnlyKey ? storedKey(database, first).toString('latin1') : slotOfRequest(request, database)
  return key === null ? null : new Job(request, 'key', client, key)
}

const pinnedSlots: number[] = []

function slotOfRequest(request: PortRequest, database: number): number | null {
  if (!isPinnedDatabase(database)) return commonSlotOf(storedKeysOf(request, database))
  return (pinnedSlots[database] ??= slotOf(prefixOf(database)))
}

/** Returns null unless all commands fit one small program. Any other is a barrier. */
function slotOfTransaction(queue: MultiQueue, database: number): number | null {
  if (queue.isDirty) return null
  let slot: number | null = null
  let bytes = 0
  for (const queued of queue.commands) {
    const { definition, keys } = queued
    bytes += queued.bytes
    if (definition === undefined || bytes > TRANSACTION_BYTES_MAX) return null
    if (definition.pubsub === 'publish') continue
    if (!definition.fitsProgram || definition.crossesDatabases || keys.length > limits.sectionCommands)
      return null
    const own = slotOfRequest(queued, database)
    if (own === null || (slot ??= own) !== own) return null
  }
  return slot
}
