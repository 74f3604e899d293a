// Hints for mistyped command lines: a command in capitals, behind its key, or by its name in another store; text without quotes.
import type { Command, CommanderError } from 'commander'
import { shellCommand } from './bin-path.ts'
import { closestMatch } from './config/closest-match.ts'
import { UsageError } from './exit-code.ts'

/** Names of other stores for each command. */
const foreignCommandNames: Readonly<Record<string, readonly string[]>> = {
  get: ['mget', 'read', 'fetch', 'show', 'exists'],
  'get KEY -o json': ['ttl', 'pttl', 'getentry'],
  set: ['put', 'add', 'write', 'store', 'setex', 'setnx', 'mset'],
  del: ['delete', 'remove', 'rm', 'unset', 'unlink'],
  'incr KEY -1': ['decr', 'decrby'],
  'incr KEY BY': ['incrby', 'count'],
  'touch KEY TTL': ['expire', 'pexpire'],
  scan: ['keys', 'list', 'ls', 'prefix'],
  watch: ['follow', 'tail'],
  export: ['dump'],
  import: ['load', 'seed'],
  dev: ['start', 'up', 'run'],
  status: ['info', 'cluster', 'ping', 'members'],
  top: ['monitor', 'stats'],
  doctor: ['check', 'diagnose', 'diagnostics', 'verify'],
  'node drain': ['drain', 'evacuate', 'cordon'],
  'node undrain': ['undrain', 'uncordon'],
  'node label': ['label'],
  'node remove': ['forget', 'decommission'],
  'rebalance plan': ['plan', 'balance', 'reshard'],
  'rebalance apply --move SHARD=NODES': ['move', 'reassign'],
  'rebalance pause': ['pause'],
  'rebalance resume': ['resume'],
  'shard transfer-leader': ['transfer', 'failover', 'leader', 'transfer-leader'],
}

/** Adds hints for unknown commands. Call it after all commands are added. */
export function addUsageHints(program: Command): void {
  for (const command of program.commands)
    command.showHelpAfterError(`(run quorate ${command.name()} --help for usage)`)
  for (const group of [program, ...program.commands.filter(({ commands }) => commands.length > 0)]) {
    // Nobody is led to a command that help does not show.
    const shown = group.createHelp().visibleCommands(group)
    const names = group.commands.filter((command) => shown.includes(command)).map((command) => command.name())
    const path = group === program ? [] : [group.name()]
    group.on('command:*', (words: readonly string[]) => {
      throw unknownCommand(path, words, names)
    })
  }
}

/** Returns the hint that Commander's own message lacks; null if there is none. */
export function usageHintFor(
  { code }: CommanderError,
  program: Command,
  args: readonly string[],
): string | null {
  const command = program.commands.find((one) => args.includes(one.name()))
  const takesText = command?.registeredArguments.some((one) => ['key', 'value'].includes(one.name())) === true
  if (!takesText) return null
  if (code === 'commander.excessArguments') return "put text that contains spaces between quotes: 'two words'"
  if (code === 'commander.unknownOption') return 'put -- before a key or value that begins with -'
  return null
}

/** `path`: the group of commands, if it was typed in one. `words`: the unknown command and what follows it, as typed. */
function unknownCommand(
  path: readonly string[],
  words: readonly string[],
  commands: readonly string[],
): UsageError {
  const [name = '', ...rest] = words
  const fullName = [...path, name].join(' ')
  return new UsageError(`unknown command "${fullName}"`, hintFor(path, name, rest, commands))
}

function hintFor(
  path: readonly string[],
  name: string,
  rest: readonly string[],
  commands: readonly string[],
): string {
  const group = ['quorate', ...path]
  const lower = name.toLowerCase()
  if (commands.includes(lower)) return `did you mean ${shellCommand([...group, lower, ...rest])}?`
  const late = rest.find((word) => commands.includes(word))
  if (late !== undefined) {
    const others = [name, ...rest].filter((word) => word !== late)
    return `the command comes first: ${shellCommand([...group, late, ...others])}`
  }
  if (path.length > 0) {
    const suggestion = closestMatch(lower, commands)
    const typed = group.join(' ')
    return suggestion === null ? `${typed} --help lists the commands` : `did you mean ${typed} ${suggestion}?`
  }
  const known = Object.entries(foreignCommandNames).find(([, names]) => names.includes(lower))?.[0]
  const suggestion = known ?? closestMatch(lower, commands)
  return suggestion === null ? 'quorate --help lists the commands' : `did you mean quorate ${suggestion}?`
}
