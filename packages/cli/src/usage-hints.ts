// Hints for common command-line mistakes: an uppercase command, a command after its key, a command name from another data store, or
// unquoted text.
import { closestMatch } from '@quorate/protocol'
import type { Command, CommanderError } from 'commander'
import { shellCommand } from './bin-path.ts'
import { UsageError } from './exit-code.ts'

/** Maps each command to the names that other data stores use for it. */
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
  copy: ['migrate', 'sync'],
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

/** The words with which users try to add a node. No such command exists, because a node adds itself. */
const addsNode =
  /^(?:(?:node|cluster|members?) (?:add|join|create|new|start|meet)|join|meet|add[- ]node|grow|scale)(?: |$)/
const ADD_NODE_HINT =
  'start the new node with the peer address of a member: quorate serve --id NAME --data DIR --listen HOST:PORT --peer-listen HOST:PORT ' +
  '--join MEMBER:7500; for a local cluster, restart with more nodes: quorate dev --nodes 4, or npm start -- --nodes 4'

/** Adds hints for unknown commands. Call it after all commands are added. */
export function addUsageHints(program: Command): void {
  for (const command of program.commands)
    command.showHelpAfterError(`(run quorate ${command.name()} --help for usage)`)
  for (const group of [program, ...program.commands.filter(({ commands }) => commands.length > 0)]) {
    // Never suggest a command that is hidden from the help.
    const shown = group.createHelp().visibleCommands(group)
    const names = group.commands.filter((command) => shown.includes(command)).map((command) => command.name())
    const path = group === program ? [] : [group.name()]
    group.on('command:*', (words: readonly string[]) => {
      throw unknownCommand(path, words, names)
    })
  }
}

/** Returns a hint to add to Commander's error message, or null if none applies. */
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

/** `path` is the parent command, if any. `words` holds the unknown command and the arguments after it. */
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
  if (addsNode.test([...path, lower, ...rest].join(' '))) return ADD_NODE_HINT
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
