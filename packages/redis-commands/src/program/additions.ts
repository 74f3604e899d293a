// Runs neighbouring additions to one collection in one pass, so that they read and rewrite each page once (docs/internals/collections.md,
// "Many members").
import type { CollectionType, ProgramCommand, Reply } from '@quorate/protocol'
import assert from 'node:assert/strict'
import type { CommandContext } from '../command.ts'
import type { DraftEvents } from '../draft-events.ts'
import { CommandError } from '../errors.ts'
import type { EventName } from '../event-names.ts'
import { compareBytes } from '../formats/byte-ranges.ts'
import { NO_BYTES } from '../formats/page.ts'
import { commandNameOf } from '../table.ts'
import { argumentBytesOf } from '../work-limit.ts'
import { Collection } from '../collections/collection.ts'
import { pushEvents, pushTo } from '../collections/commands/lists.ts'
import { fieldsOf } from '../collections/commands/parsing.ts'
import { add as addToSet } from '../collections/commands/sets.ts'
import { parseAdd } from '../collections/commands/sorted-sets.ts'
import { Dictionary, type OnAdded } from '../collections/dictionary.ts'
import { type CollectionHost, withHost } from '../collections/host.ts'
import { checkCollectionSize } from '../collections/limits.ts'
import { RedisSortedSet } from '../collections/sorted-set.ts'

/** A member rewrites about three pages at most, so the writes of a pass fit easily into a log entry. */
const MEMBERS_MAX = 128
/** 64 KiB, which is far below the limits for a single member. */
const ARGUMENT_BYTES_MAX = 65_536
/** A generous bound on the growth of a collection for each byte of arguments. It covers both trees, and the pages that split. */
const GROWTH_PER_BYTE_MAX = 64
/** The charges for a single command and its arguments, apart from the work on the collection. */
const COMMAND_WORK = 1
const ARGUMENT_WORK = 0.5
/** The command's name and the key. */
const MEMBERS_AT = 2
/** The options of ZADD begin with a letter, and so does no score but `inf`. */
const FIRST_LETTER = 0x41

interface Addition {
  readonly type: CollectionType
  readonly event: EventName
  readonly argumentsPerMember: number
  /** `args` are the key and the members. Returns true if the command would save the collection. */
  readonly add: (collection: Collection, args: readonly Buffer[], onAdded?: OnAdded) => boolean
}

const push = (side: 'LEFT' | 'RIGHT'): Addition => ({
  type: 'list',
  event: pushEvents[side],
  argumentsPerMember: 1,
  add(list, args) {
    pushTo(list, side, args.slice(1))
    return true
  },
})

const additions: ReadonlyMap<string, Addition> = new Map(
  Object.entries<Addition>({
    zadd: {
      type: 'zset',
      event: 'zadd',
      argumentsPerMember: 2,
      add: (set, args, onAdded) =>
        new RedisSortedSet(set).set(parseAdd(args, []).members, undefined, onAdded).changed > 0,
    },
    sadd: {
      type: 'set',
      event: 'sadd',
      argumentsPerMember: 1,
      add: (set, args, onAdded) => addToSet(new Dictionary(set), args.slice(1), onAdded) > 0,
    },
    hset: {
      type: 'hash',
      event: 'hset',
      argumentsPerMember: 2,
      add(hash, args, onAdded) {
        // After this error the commands run singly, so no client sees it.
        if (hash.index.length > 0)
          throw new CommandError('ERR a field has a deadline, which only a single HSET removes')
        new Dictionary(hash).set(fieldsOf(args, 1, 'hset'), onAdded)
        return true
      },
    },
    lpush: push('LEFT'),
    rpush: push('RIGHT'),
  }),
)

/** Returns how many commands, beginning at `from`, can share one pass. Fewer than two means that none can. */
export function sharedAdditions(
  commands: readonly ProgramCommand[],
  from: number,
  events: DraftEvents | null,
): number {
  const first = commands[from]
  if (first === undefined || !hasSameTarget(first, commands[from + 1])) return 0
  const addition = additions.get(commandNameOf(first.argv))
  if (addition === undefined) return 0
  // A pass does not tell which commands have changed a score, and only those have an event.
  if (addition.type === 'zset' && events?.wants(addition.event) === true) return 0
  let members = 0
  let bytes = 0
  for (let at = from; ; at += 1) {
    const command = commands[at]
    if (!hasSameTarget(first, command) || !isPlain(addition, command)) return at - from
    members += memberCountOf(addition, command)
    bytes += argumentBytesOf(command.argv)
    if (members > MEMBERS_MAX || bytes > ARGUMENT_BYTES_MAX) return at - from
  }
}

/**
 * Runs the commands that `sharedAdditions` has counted, and returns the replies that they would have had singly. After any error, the
 * caller must undo the writes and run the commands singly, because the error may belong to only one of them, or to none.
 */
export function addInOnePass(commands: readonly ProgramCommand[], context: CommandContext): Reply[] {
  const argv = commands[0]?.argv ?? []
  const addition = additions.get(commandNameOf(argv)) ?? assert.fail('the commands are no additions')
  const name = argv[1] ?? NO_BYTES
  context.draft.beginCommand(true, false)
  return withHost(context, (host) => {
    for (const {
      argv: { length },
    } of commands)
      host.charge(COMMAND_WORK + ARGUMENT_WORK * (length - 1))
    const collection = Collection.open(host, name, addition.type)
    checkRoom(host, name, collection, commands)
    const { replies, isChanged } = (addition.type === 'list' ? pushAll : addAll)(
      addition,
      collection,
      commands,
    )
    if (isChanged) collection.save()
    if (context.draft.events !== null)
      for (const added of replies)
        if (added > 0 || addition.type === 'hash') host.notify(name, addition.event)
    return replies
  })
}

interface Outcome {
  readonly replies: number[]
  readonly isChanged: boolean
}

function pushAll(addition: Addition, list: Collection, commands: readonly ProgramCommand[]): Outcome {
  let { length } = list.tree
  const replies = commands.map((command) => (length += memberCountOf(addition, command)))
  return { replies, isChanged: addition.add(list, joinedArguments(commands)) }
}

function addAll(addition: Addition, collection: Collection, commands: readonly ProgramCommand[]): Outcome {
  const replies = commands.map(() => 0)
  /** For each member of the pass, the position of its command. */
  const senders: number[] = []
  let isChanged = false
  commands.forEach((command, at) => {
    if (collection.isHashed && !collection.fitsHead(0)) {
      for (let left = memberCountOf(addition, command); left > 0; left -= 1) senders.push(at)
      return
    }
    // A head takes one command at a time, because even a value that a later command replaces can end its order of insertion.
    const { length } = collection.tree
    isChanged = addition.add(collection, command.argv.slice(1)) || isChanged
    replies[at] = collection.tree.length - length
  })
  if (senders.length === 0) return { replies, isChanged }
  const isChangedByPass = addition.add(
    collection,
    joinedArguments(commands.slice(senders[0])),
    (position) => {
      const at = senders[position] ?? 0
      replies[at] = (replies[at] ?? 0) + 1
    },
  )
  return { replies, isChanged: isChanged || isChangedByPass }
}

/** Throws unless the collection is far from its size limit. `save` sees only the final size, but a single command could exceed it earlier. */
function checkRoom(
  host: CollectionHost,
  name: Buffer,
  { openedBytes }: Collection,
  commands: readonly ProgramCommand[],
): void {
  const bytes = commands.reduce((sum, { argv }) => sum + argumentBytesOf(argv), 0)
  checkCollectionSize(openedBytes + GROWTH_PER_BYTE_MAX * bytes, host.bytesMaxOf(host.keyOf(name)))
}

/** Returns the key, followed by the members of all commands. */
function joinedArguments(commands: readonly ProgramCommand[]): Buffer[] {
  const args = [commands[0]?.argv[1] ?? NO_BYTES]
  for (const { argv } of commands)
    for (let at = MEMBERS_AT; at < argv.length; at += 1) args.push(argv[at] ?? NO_BYTES)
  return args
}

const memberCountOf = ({ argumentsPerMember }: Addition, { argv }: ProgramCommand): number =>
  (argv.length - MEMBERS_AT) / argumentsPerMember

/** Returns true if the command has whole members and no options. */
function isPlain(addition: Addition, command: ProgramCommand): boolean {
  const count = memberCountOf(addition, command)
  if (count < 1 || !Number.isInteger(count)) return false
  return addition.type !== 'zset' || (command.argv[MEMBERS_AT]?.[0] ?? 0) < FIRST_LETTER
}

export const hasSameKey = (
  first: ProgramCommand,
  other: ProgramCommand | undefined,
): other is ProgramCommand =>
  other !== undefined && isEqual(first.argv[1], other.argv[1]) && first.database === other.database

/** Returns true if both have the same key and name. The key comes first, because neighbours differ most often in it. */
const hasSameTarget = (first: ProgramCommand, other: ProgramCommand | undefined): other is ProgramCommand =>
  hasSameKey(first, other) && isEqual(first.argv[0], other.argv[0])

/** Keys often share a long prefix, so the last bytes are compared first. */
function isEqual(left: Buffer = NO_BYTES, right: Buffer = NO_BYTES): boolean {
  const { length } = left
  if (length !== right.length) return false
  return length === 0 || (left[length - 1] === right[length - 1] && compareBytes(left, right) === 0)
}
