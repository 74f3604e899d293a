// Names a command as CLIENT LIST does.
import { keywordOf } from '@quorate/commands'
import type { Request } from '../context.ts'
import { subcommands } from './traits.ts'

const containers = new Map(Object.entries(subcommands))

/** Returns a name such as `get` or `client|list`. Unknown words are left out, because they could be secrets or break the line. */
export function commandNameOf({ name, definition, args }: Request): string {
  if (definition === undefined || name === '') return 'NULL'
  const known = containers.get(name)
  if (known === undefined) return name
  const subcommand = keywordOf(args[0]).toLowerCase()
  return Object.hasOwn(known, subcommand) ? `${name}|${subcommand}` : name
}
