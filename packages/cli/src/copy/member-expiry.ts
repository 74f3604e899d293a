// Finds members that expire by themselves. A copy would make them permanent, and the comparison would not notice.
import type { Database } from './database.ts'
import type { PagedKey } from './page.ts'
import { type RespCommand, KeyError, textOf, textsOf, UnsupportedKey } from './resp.ts'

/** For each database, whether its server has a command. Each server is asked once, because most have neither of the two commands. */
const knownCommands = new WeakMap<Database, Map<string | undefined, Promise<boolean>>>()

/** Resolves with the command for the deadlines of this type's members, or with null. `key` is any key of the type. */
export async function memberExpiryCommandOf(
  source: Database,
  type: 'hash' | 'set',
  key: string,
): Promise<PagedKey['memberExpiryCommand']> {
  // INFO counts such hashes, but a field can get its deadline at any time during the copy.
  if (source.isQuorate) return null
  if (type === 'hash' && (await hasCommand(source, ['HPEXPIRETIME', key, 'FIELDS', '1', 'field'])))
    return 'HPEXPIRETIME'
  // Dragonfly has this command instead, and lets the members of sets expire too.
  return (await hasCommand(source, ['FIELDTTL', key, 'field'])) ? 'FIELDTTL' : null
}

/** @throws UnsupportedKey if one of these fields of a hash, or members of a set, has a deadline. */
export async function checkMemberExpiry(
  { source, key, memberExpiryCommand: command }: PagedKey,
  members: readonly RespCommand[],
): Promise<void> {
  if (command === null || members.length === 0) return
  const names = members.map(([name = '']) => name)
  const times =
    command === 'HPEXPIRETIME'
      ? textsOf(await source.send([command, key, 'FIELDS', String(names.length), ...names]))
      : (await source.pipeline(names.map((name) => [command, key, name]))).map(textOf)
  if (times.some((time) => Number(time) >= 0))
    throw new UnsupportedKey(
      `Quorate does not support the expiry of single ${members[0]?.length === 2 ? 'fields' : 'members'}`,
    )
}

function hasCommand(source: Database, example: RespCommand): Promise<boolean> {
  const [name, key = ''] = example
  const known = knownCommands.get(source) ?? new Map<string | undefined, Promise<boolean>>()
  const answer =
    known.get(name) ??
    source
      .nodeOf(key)
      .pipeline([example])
      // Any other error comes again when the caller sends the command.
      .then(
        ([reply]) => !(reply instanceof KeyError && reply.isGeneric(/unknown|unsupported|not supported/i)),
      )
  knownCommands.set(source, known.set(name, answer))
  return answer
}
