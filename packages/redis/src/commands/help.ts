// HELP for the port's own commands. It lists the table of subcommands, from which COMMAND and INFO take them too.
import type { Reply } from '@quorate/protocol'
import { CommandError, helpOf, wrongArgumentCount } from '@quorate/redis-commands'
import { subcommands } from '../protocol/subcommands.ts'

/** The arguments of each subcommand, and what it does here. */
const usages: Readonly<Record<string, readonly [operands: string, purpose: string]>> = {
  'client|caching': ['YES|NO', 'Says whether the next command is tracked, with OPTIN or OPTOUT.'],
  'client|getname': ['', "Returns this connection's name."],
  'client|getredir': ['', 'Returns the id of the connection that gets the invalidations.'],
  'client|id': ['', "Returns this connection's id."],
  'client|info': ['', 'Describes this connection.'],
  'client|kill': [
    '<address> | [ID <id>] [ADDR <address>] [LADDR <address>] [TYPE <type>] [USER <token name>] [MAXAGE <seconds>] [SKIPME YES|NO]',
    'Closes the matching connections that use your token. With the right admin, ID, ADDR and USER reach those of all tokens.',
  ],
  'client|list': [
    '[TYPE <type> | ID <id> ...]',
    'Describes the connections that use your token, or all with the right admin.',
  ],
  'client|no-evict': ['ON|OFF', 'Has no effect.'],
  'client|no-touch': ['ON|OFF', 'Has no effect.'],
  'client|reply': ['ON|OFF|SKIP', 'Turns replies on or off, or leaves out the next reply.'],
  'client|setinfo': [
    'LIB-NAME|LIB-VER <value>',
    "Names this connection's library or its version, for CLIENT LIST.",
  ],
  'client|setname': ['<name>', 'Names this connection.'],
  'client|tracking': [
    'ON|OFF [REDIRECT <id>] [BCAST] [PREFIX <prefix> ...] [OPTIN|OPTOUT] [NOLOOP]',
    'Sends an invalidation when a key that this connection has read changes.',
  ],
  'client|trackinginfo': ['', "Describes this connection's tracking."],
  'client|unblock': ['<id> [TIMEOUT|ERROR]', 'Ends the wait of a blocked connection.'],
  'cluster|info': ['', 'Reports whether all slots are served.'],
  'cluster|keyslot': ['<key>', "Returns the key's slot."],
  'cluster|myid': ['', "Returns this node's id."],
  'cluster|myshardid': ['', "Returns this node's id, because each node is one shard."],
  'cluster|nodes': ['', 'Lists the nodes with their slots, as text.'],
  'cluster|shards': ['', 'Lists the nodes with their slots, each as one shard.'],
  'cluster|slots': ['', 'Lists the ranges of slots with their nodes.'],
  'command|count': ['', 'Counts the supported commands.'],
  'command|docs': ['[<command> ...]', 'Returns an empty map.'],
  'command|getkeys': ['<command> <arg> ...', 'Returns the keys among the arguments.'],
  'command|info': ['[<command> ...]', 'Describes the named commands, or all.'],
  'command|list': ['[FILTERBY ACLCAT|MODULE|PATTERN <value>]', 'Names the supported commands.'],
  'config|get': ['<pattern> ...', 'Returns the matching settings.'],
  'config|resetstat': ['', "Resets this port's statistics."],
  'config|set': [
    'notify-keyspace-events <classes> | tracking-table-max-keys <count>',
    'Changes one of these two settings. No other can be set.',
  ],
  'function|flush': ['', 'Has no effect.'],
  'function|list': ['', 'Returns an empty list, because Quorate does not support functions. Use EVAL.'],
  'latency|doctor': ['', 'Says that Quorate has no latency monitor. Use SLOWLOG GET.'],
  'latency|graph': ['<event>', 'Finds no samples.'],
  'latency|histogram': ['[<command> ...]', 'Finds no samples.'],
  'latency|history': ['<event>', 'Finds no samples.'],
  'latency|latest': ['', 'Finds no samples.'],
  'latency|reset': ['[<event> ...]', 'Has no effect.'],
  'pubsub|channels': ['[<pattern>]', 'Lists the channels that have subscribers.'],
  'pubsub|numpat': ['', 'Counts the patterns that have subscribers.'],
  'pubsub|numsub': [
    '[<channel> ...]',
    'Counts the subscribers of each channel, excluding pattern subscribers.',
  ],
  'pubsub|shardchannels': ['[<pattern>]', 'Lists the sharded channels that have subscribers.'],
  'pubsub|shardnumsub': ['[<channel> ...]', 'Counts the subscribers of each sharded channel.'],
  'script|exists': ['<sha1> ...', 'Reports for each script whether the cluster knows it.'],
  'script|flush': ['', 'Forgets all scripts.'],
  'script|kill': ['', 'Answers NOTBUSY, because a script ends by itself at its limit of work.'],
  'script|load': ['<script>', 'Keeps the script for EVALSHA, and returns its SHA-1.'],
  'slowlog|get': [
    '[<count>]',
    "Lists this node's newest slow commands, or all with -1: id, Unix time, microseconds, arguments, address and name.",
  ],
  'slowlog|len': ['', 'Counts the entries.'],
  'slowlog|reset': ['', 'Deletes the entries.'],
}

/** `command` is in lower case, and `args` are the arguments after HELP. */
export function help(command: string, args: readonly Buffer[]): Reply {
  if (args.length > 0) throw new CommandError(wrongArgumentCount(`${command}|help`))
  const names = Object.keys(subcommands[command] ?? {}).filter((name) => name !== 'help')
  const forms = names.toSorted().flatMap((name) => {
    const usage = usages[`${command}|${name}`]
    const word = name.toUpperCase()
    return usage === undefined ? [word] : [`${word} ${usage[0]}`.trimEnd(), `    ${usage[1]}`]
  })
  return helpOf(command.toUpperCase(), forms)
}
