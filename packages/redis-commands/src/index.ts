// The package's entry point. A node needs `ProgramRunner`, the host's types and the errors of limits; the rest serves the Redis port.
export { type Lookups, NO_LOOKUPS } from './host.ts'
export * from './arguments.ts'
export { commandsByCategory } from './categories.ts'
export { parseTimeout } from './collections/commands/parsing.ts'
export { parseGroupRead, parseStreamRead } from './collections/commands/stream-arguments.ts'
export { rowsOfSmallCollection } from './collections/small-collection.ts'
export { collectionCommands } from './collections/table.ts'
export { acceptsCount, type CommandSpec, fullNameOf, keysIn } from './command.ts'
export * from './databases.ts'
export * from './errors.ts'
export { type EventName, isEventEnabled } from './event-names.ts'
export { helpOf } from './help.ts'
export type {
  KeyEvent,
  LargeProgramHost,
  ProgramEvents,
  ProgramHost,
  ProgramOutcome,
  RowWaits,
} from './host.ts'
export { hyperLogLogCommands } from './strings/hyperloglog.ts'
export { timeReply } from './keyless.ts'
export { parseCopy } from './keys/copy.ts'
export { sortDestinationOf } from './keys/sort.ts'
export { futureTtlOf, ttlOf, type Unit, units } from './ttl.ts'
export { leftOutMessageOf, noFunctions } from './left-out.ts'
export {
  isLiftedWhenLarge,
  limitError,
  type LimitName,
  limitNames,
  limitOf,
  type ProgramLimit,
  programLimitError,
} from './limit-errors.ts'
export type { LaneOutcome, LaneResult, LaneSharing, BodyAt } from './program/lane.ts'
export { ProgramRunner, type ReadLane } from './program/runner.ts'
export * from './reply-size.ts'
export { declaresNoWrites, evalCommands, type EvalSpec, parseKeyCount, type Script } from './scripts/eval.ts'
export { ScriptLru, shaOf } from './scripts/script-lru.ts'
export { isString } from './strings/access.ts'
export { isUnderLockPrefix } from './lock-prefixes.ts'
export { isLockSized } from './strings/locks.ts'
export { parseSetArguments } from './strings/strings.ts'
export { commandNameOf, keyCommands } from './table.ts'
export * from './values.ts'
export { lowerCaseOf } from './words.ts'
export { mainThreadBudget } from './work-limit.ts'
export { areFlushOptions } from './keys/flush.ts'
export { redisVersionOf } from './version.ts'
export { waitAofReply, waitReply } from './wait.ts'
