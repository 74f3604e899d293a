// Lists the commands, and calls one.
import { NATIVE_COLLECTIONS_LEVEL, type Reply } from '@quorate/protocol'
import { EMPTY_BUFFER } from './arguments.ts'
import { groupPollCommands } from './collections/commands/group-read.ts'
import { collectionCommands } from './collections/table.ts'
import { type CommandContext, type KeyCommands, keyOf, keysIn } from './command.ts'
import { hyperLogLogCommands } from './strings/hyperloglog.ts'
import { keylessCommands } from './keyless.ts'
import { type CountedCommand, withLookupRules } from './lookups.ts'
import { copyCommands } from './keys/copy.ts'
import { flushCommands } from './keys/flush.ts'
import { inspectingCommands } from './keys/inspect.ts'
import { genericCommands } from './keys/keys.ts'
import { sortCommands } from './keys/sort.ts'
import { keyListingCommands } from './keys/keys-and-scan.ts'
import { waitCommands } from './wait.ts'
import { bitCountCommands } from './strings/bit-counts.ts'
import { bitFieldCommands } from './strings/bit-fields.ts'
import { bitCommands } from './strings/bits.ts'
import { counterCommands } from './strings/counters.ts'
import { nativeValueCommands } from './native/large-values.ts'
import { popValueCommands } from './native/pop-value.ts'
import { nativeTransactionCommands } from './native/transactions.ts'
import { requiringLevel } from './requiring-level.ts'
import { stringCommands } from './strings/strings.ts'
import { lowerCaseOf } from './words.ts'

/** The Redis port serves every command of this table. */
export const keyCommands: KeyCommands = {
  ...genericCommands,
  ...copyCommands,
  ...inspectingCommands,
  ...sortCommands,
  ...stringCommands,
  ...counterCommands,
  ...bitCommands,
  ...bitCountCommands,
  ...bitFieldCommands,
  ...hyperLogLogCommands,
  ...collectionCommands,
}

export const commandsInScripts: ReadonlyMap<string, CountedCommand> = withLookupRules({
  ...keyCommands,
  ...keylessCommands,
  ...keyListingCommands,
  ...waitCommands,
})

export const commandsInPrograms: ReadonlyMap<string, CountedCommand> = withLookupRules({
  ...keyCommands,
  ...keylessCommands,
  ...nativeValueCommands,
  ...requiringLevel(
    { ...nativeTransactionCommands, ...popValueCommands },
    NATIVE_COLLECTIONS_LEVEL,
    'this call',
  ),
  ...groupPollCommands,
  ...flushCommands,
})

/** Longer than any command's name. */
const NAME_BYTES_MAX = 32
const COMMAND_WORK = 1
const ARGUMENT_WORK = 0.2
/** The extra work charged for a failed command, because its exception captures a stack trace. */
export const FAILURE_WORK = 10
/** Checking this many keys takes a few milliseconds. */
const KEYS_PER_SLICE = 2_048

export function commandNameOf(argv: readonly Buffer[]): string {
  const word = argv[0] ?? EMPTY_BUFFER
  return lowerCaseOf(word.length > NAME_BYTES_MAX ? word.subarray(0, NAME_BYTES_MAX) : word)
}

/**
 * The caller has checked the number of arguments.
 * @throws CommandError
 */
export function callCommand(
  command: CountedCommand,
  args: readonly Buffer[],
  context: CommandContext,
): Reply {
  context.budget.charge(COMMAND_WORK + ARGUMENT_WORK * args.length)
  // Check all keys first, so that a cross-slot command is refused even if it would finish without using them all.
  if (command.keys !== undefined)
    for (const name of keysIn(command, args)) context.draft.checkKey(keyOf(context, name))
  const { draft } = context
  draft.beginCommand(command.touches, context.scriptArgs !== null)
  try {
    return command.run(args, context)
  } finally {
    // As in Redis, a key of the wrong type is a hit.
    for (const name of command.countedKeys(args)) draft.countLookup(keyOf(context, name))
    draft.touches = true
  }
}

/** Like `callCommand`, but yields while it checks the keys. At the port, a command may have hundreds of thousands of them. */
export function* callCommandInSlices(
  command: CountedCommand,
  args: readonly Buffer[],
  context: CommandContext,
): Generator<void, Reply> {
  context.budget.charge(COMMAND_WORK + ARGUMENT_WORK * args.length)
  const names = command.keys === undefined ? [] : keysIn(command, args)
  for (const [at, name] of names.entries()) {
    context.draft.checkKey(keyOf(context, name))
    if ((at + 1) % KEYS_PER_SLICE === 0) yield
  }
  return command.run(args, context)
}
