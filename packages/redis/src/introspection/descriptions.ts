// Describes the port's commands as COMMAND INFO of Redis does. Their definitions give the arity, the keys and most flags.
import { type Reply, SetReply } from '@quorate/protocol'
import { commandsByCategory } from '@quorate/redis-commands'
import type { PortCommand, Commands } from '../context.ts'
import { subcommands } from '../protocol/subcommands.ts'
import { type KeyPositions, keyPositionsOf, keySpecsOf, statusSet } from './key-specs.ts'
import { listedTraits, tips } from './traits.ts'

export type Definition = Omit<PortCommand, 'run'>

export interface Description {
  /** With their `@`. */
  readonly categories: readonly string[]
  readonly reply: Reply
}

/** The order in which Redis lists them. */
const FLAGS =
  `write readonly denyoom admin pubsub noscript blocking loading stale skip_monitor skip_slowlog fast no_auth
  no_mandatory_keys allow_busy movablekeys`.split(/\s+/)
const CATEGORIES =
  `@keyspace @read @write @set @sortedset @list @hash @string @bitmap @hyperloglog @stream @pubsub @admin
  @fast @slow @blocking @dangerous @connection @transaction @scripting`.split(/\s+/)

/** The categories that follow from a flag. */
const implied: Readonly<Record<string, readonly string[]>> = {
  write: ['@write'],
  readonly: ['@read'],
  admin: ['@admin', '@dangerous'],
  pubsub: ['@pubsub'],
  blocking: ['@blocking'],
}

/** Any node serves sharded channels, so their definitions name no keys. Cluster clients still expect to route them by slot. */
const shardedChannels: Readonly<Record<string, KeyPositions>> = {
  spublish: { keyAt: 0 },
  ssubscribe: { keys: 'all' },
  sunsubscribe: { keys: 'all' },
}

/** Adds what the table leaves out: the connection handles QUIT itself, and WATCH is never redirected. */
export function definitionsOf(commands: Commands): ReadonlyMap<string, Definition> {
  return new Map<string, Definition>(Object.entries(commands))
    .set('quit', { arguments: [0, Infinity] })
    .set('watch', { arguments: [1, Infinity], keys: 'all' })
}

/** Returns the descriptions of the commands and of their subcommands, which have names such as `config|get`. */
export function describeAll(definitions: ReadonlyMap<string, Definition>): ReadonlyMap<string, Description> {
  const all = new Map<string, Description>()
  for (const [name, definition] of definitions) {
    const [min, max] = definition.arguments
    const traits = traitsOf(name, definition)
    const children = Object.entries(subcommands[name] ?? {}).map(([child, arity]) => {
      const description =
        child === 'help'
          ? describe(`${name}|help`, arity, ['loading', 'stale', ...traits.filter(isCategory)], {}, [])
          : describe(`${name}|${child}`, arity, traits, definition, [])
      all.set(`${name}|${child}`, description)
      return description.reply
    })
    const arity = min === max ? min + 1 : -(min + 1)
    // A command with subcommands leaves its keys and flags to them.
    all.set(
      name,
      children.length > 0
        ? describe(name, arity, [], {}, children)
        : describe(name, arity, traits, definition, []),
    )
  }
  return all
}

const isCategory = (trait: string): boolean => trait.startsWith('@')

function traitsOf(name: string, definition: Definition): string[] {
  const { isReadOnly, fitsProgram, databaseWide, script, pubsub, mayBlock, keys } = definition
  const traits = Object.entries(commandsByCategory).flatMap(([category, names]) =>
    names.includes(name) ? `@${category}` : [],
  )
  if (isReadOnly) traits.push('readonly')
  else if (databaseWide !== undefined || (fitsProgram && script === undefined)) traits.push('write')
  if (databaseWide !== undefined) traits.push('@keyspace')
  if (script !== undefined)
    traits.push('noscript', 'stale', 'skip_monitor', 'no_mandatory_keys', '@scripting')
  if (pubsub !== undefined) traits.push('pubsub', 'loading', 'stale')
  if (mayBlock !== undefined) traits.push('blocking')
  if (typeof keys === 'function') traits.push('movablekeys')
  return traits
}

function describe(
  name: string,
  arity: number,
  derived: readonly string[],
  keys: KeyPositions,
  children: readonly Reply[],
): Description {
  const traits = new Set([...derived, ...(listedTraits.get(name) ?? [])])
  const flags = FLAGS.filter((flag) => traits.has(flag))
  for (const category of flags.flatMap((flag) => implied[flag] ?? [])) traits.add(category)
  traits.add(traits.has('fast') ? '@fast' : '@slow')
  // A script reads only through the commands that it calls.
  if (traits.has('@scripting')) traits.delete('@read')
  const categories = CATEGORIES.filter((category) => traits.has(category))
  const layout = shardedChannels[name] ?? keys
  const reply: Reply = [
    name,
    arity,
    statusSet(flags),
    ...keyPositionsOf(layout),
    statusSet(categories),
    new SetReply(tips.get(name) ?? []),
    new SetReply(keySpecsOf(name, layout)),
    children.length > 0 ? children : new SetReply([]),
  ]
  return { categories, reply }
}
