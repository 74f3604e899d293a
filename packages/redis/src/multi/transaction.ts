// Decides what the EXEC of a MULTI runs, or refuses it whole (decision 32). It does no reads or writes.
//
// The commands on keys become one program on one slot. Commands about the connection or the server, such as CLIENT SETNAME and TIME, run
// after its commit. A script that reaches another slot only through an undeclared key fails alone.
import { CommandError, crossSlot, isPinnedDatabase, parseCopy, prefixOf } from '@quorate/redis-commands'
import { type CommandSettings, slotOf } from '@quorate/protocol'
import { storedKeysOf } from '../cluster/slots.ts'
import type { ClientState, PortRequest } from '../context.ts'
import { databaseAfter } from '../tracking/key-uses.ts'

export interface QueuedCommand {
  readonly request: PortRequest
  /** The keys with their database prefix. */
  readonly keys: readonly Buffer[]
  /** The position of the command in the MULTI. */
  readonly commandIndex: number
  /** The database that is selected at this position. */
  readonly database: number
}

export interface QueuedTransaction {
  /** A stored key of the program's slot, or null if no command has a slot. */
  readonly key: Buffer | null
  readonly program: readonly QueuedCommand[]
  /** These commands run after the commit, because a program may be repeated and they must run only once. */
  readonly last: readonly QueuedCommand[]
}

/** @throws CommandError if one program cannot run the commands. None may run then, because the client relies on all of them. */
export async function transactionOf(
  requests: readonly PortRequest[],
  client: ClientState,
): Promise<QueuedTransaction> {
  const { slice, settings, watched } = client
  let { database } = client
  let key: Buffer | null = null
  let slot: number | undefined
  const use = (one: Buffer): void => {
    key ??= one
    if (slotOf(one) !== (slot ??= slotOf(one))) throw new CommandError(crossSlot)
  }
  await slice.forEach(watched.values(), (one) => use(one.key))
  const all = await slice.map(requests, (request, commandIndex): QueuedCommand => {
    const command = { request, keys: storedKeysOf(request, database), commandIndex, database }
    for (const one of slotKeysOf(command, settings)) use(one)
    if (request.name === 'select') database = databaseAfter(request.args[0], database, settings)
    return command
  })
  const program = all.filter(joinsProgram)
  const wide = program.filter(({ request }) => request.definition?.databaseWide === true)
  const isAlone = program.length === 1 && watched.size === 0
  for (const { request } of wide) checkDatabaseWide(request, isAlone, settings)
  // By itself, such a command needs no program, and so has none of a program's limits.
  if (isAlone && wide.length === 1) return { key: null, program: [], last: all }
  return { key, program, last: all.filter((command) => !joinsProgram(command)) }
}

/** A blocking command joins even without keys, because it would otherwise take the path on which it waits. */
const joinsProgram = ({ request: { definition } }: QueuedCommand): boolean =>
  definition?.fitsProgram === true || definition?.databaseWide === true || definition?.pubsub === 'publish'

/** Returns keys of all slots that the command is known to use. */
function slotKeysOf(
  { request: { name, definition, args }, keys, database }: QueuedCommand,
  settings: CommandSettings,
): readonly Buffer[] {
  if (definition?.crossesDatabases === true) return copiedKeysOf(args, database, settings) ?? keys
  const usesDatabase =
    definition?.fitsProgram === true || (definition?.databaseWide === true && name !== 'flushall')
  // All keys of such a database share its slot.
  return usesDatabase && isPinnedDatabase(database) ? [keys[0] ?? prefixOf(database)] : keys
}

/** Returns null for invalid arguments, which the COPY reports itself when it runs. */
function copiedKeysOf(args: readonly Buffer[], database: number, settings: CommandSettings): Buffer[] | null {
  try {
    const { source, target } = parseCopy(args, database, settings)
    return [source, target]
  } catch (error) {
    if (error instanceof CommandError) return null
    throw error
  }
}

function checkDatabaseWide({ name }: PortRequest, isAlone: boolean, { isCluster }: CommandSettings): void {
  if (name === 'flushall' ? isAlone : !isCluster) return
  throw new CommandError(
    name === 'flushall'
      ? 'EXECABORT Transaction discarded because FLUSHALL cannot be atomic with other commands or WATCH; use FLUSHDB, or send FLUSHALL by itself'
      : `EXECABORT Transaction discarded because ${name.toUpperCase()} covers several slots at the cluster port; send it outside MULTI`,
  )
}
