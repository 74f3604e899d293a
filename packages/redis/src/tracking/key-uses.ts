// Lists the keys that a command or a transaction reads and writes.
import { CommandError, parseDatabase, storedKey } from '@quorate/redis-commands'
import { type CommandSettings, ErrorReply, limits } from '@quorate/protocol'
import type { PortReply } from '../protocol/reply.ts'

/** The parts of a request that tracking looks at. */
export interface TrackedRequest {
  readonly name: string
  readonly args: readonly Buffer[]
  readonly keys: readonly Buffer[]
  /** The size of all arguments. */
  readonly bytes: number
  readonly definition:
    | { readonly isReadOnly?: boolean | undefined; readonly script?: string | undefined }
    | undefined
}

export interface KeyUse {
  /** The stored key. */
  readonly key: Buffer
  readonly database: number
  readonly isWrite: boolean
  /** The command's position in its transaction, or null outside MULTI. */
  readonly commandIndex: number | null
}

export interface UseSetting {
  readonly database: number
  readonly settings: CommandSettings
  readonly isTransaction: boolean
  readonly tracksReads: boolean
}

/** Yields the uses in their order. A script counts as reading the keys that it declares. */
export function* keyUsesOf(requests: readonly TrackedRequest[], setting: UseSetting): Iterable<KeyUse> {
  let { database } = setting
  for (const [at, { name, args, keys, definition }] of requests.entries()) {
    if (name === 'select') database = databaseAfter(args[0], database, setting.settings)
    const writes = definition?.isReadOnly !== true
    const reads = setting.tracksReads && (!writes || definition?.script !== undefined)
    const commandIndex = setting.isTransaction ? at : null
    for (const given of keys) {
      if (given.length === 0 || given.length > limits.keyBytes) continue
      const key = storedKey(database, given)
      if (writes) yield { key, database, isWrite: true, commandIndex }
      if (reads) yield { key, database, isWrite: false, commandIndex }
    }
  }
}

/** Returns the error in the reply of a command, or of one command of a transaction. */
export function errorIn(reply: PortReply, commandIndex: KeyUse['commandIndex']): ErrorReply | null {
  const own: unknown = commandIndex !== null && Array.isArray(reply) ? reply[commandIndex] : reply
  return own instanceof ErrorReply ? own : null
}

/** Returns the database in use after a SELECT of `number`. */
export function databaseAfter(
  number: Buffer | undefined,
  database: number,
  settings: CommandSettings,
): number {
  try {
    return parseDatabase(number, settings)
  } catch (error) {
    // The SELECT reports the error itself when it runs.
    if (error instanceof CommandError) return database
    throw error
  }
}
