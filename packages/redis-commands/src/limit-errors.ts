// The errors of commands that exceed a limit (docs/operations/limits.md, "Limits of Redis commands"). Each carries its limit's name in its
// text, which survives Lua's error handling and the stored reply, so that the Redis port can count it.
import type { ScriptLimit } from '@quorate/lua'
import {
  ErrorReply,
  type LargeProgramLimits,
  largeProgramLimits,
  limits,
  programLimits,
} from '@quorate/protocol'

/** The limits that the leader checks for a whole program. */
export type ProgramLimit =
  | 'argument_bytes'
  | 'keys'
  | 'read_bytes'
  | 'written_bytes'
  | 'reply_bytes'
  | 'transaction_work'
  | 'read_only_work'
  | 'fetches'
  | 'pattern_work'

/** The limits of one command. */
type CommandLimit =
  | 'value_bytes'
  | 'member_bytes'
  | 'pages'
  | 'command_work'
  | 'collection_bytes'
  | 'key_listing'
  | 'consumer_groups'

export type LimitName = ProgramLimit | CommandLimit | ScriptLimit

const ORDINARY_REPLY_LIMITS = `${programLimits.replyBytes}, or ${programLimits.storedReplyBytes} if it may write`

type LimitText = (amount: number, large?: LargeProgramLimits) => string

const programLimitTexts: Readonly<Record<ProgramLimit, LimitText>> = {
  argument_bytes: (amount, large) =>
    `has ${amount} bytes of arguments, and the limit is ${(large ?? programLimits).bodyBytes}; send smaller batches`,
  keys: (_, large) =>
    `uses more than ${(large ?? programLimits).keys} keys and pages, not counting missing keys; work on fewer keys at a time`,
  read_bytes: (_, large) =>
    `reads more than ${(large ?? programLimits).readBytes} bytes of values and pages; work on fewer keys or members at a time`,
  written_bytes: (amount, large) =>
    `needs ${amount} bytes of log for its changes and its reply, and the limit is ${large?.entryBytes ?? limits.sectionBytes}; change less at a time`,
  reply_bytes: (amount, large) =>
    `has a reply of ${amount} bytes or more, and the limit is ${large?.replyBytes ?? ORDINARY_REPLY_LIMITS}; use a smaller range or count, or HSCAN, SSCAN or ZSCAN`,
  transaction_work: (amount) => `takes more than ${amount} ms of work; send smaller transactions`,
  read_only_work: (amount) =>
    `takes more than ${amount} ms of work, which is the limit for a token that may not write; read less at a time`,
  fetches: (amount) =>
    `had to start over ${amount} times for keys that were not in memory; try again, now that more of them are`,
  pattern_work: () =>
    'publishes more messages than its node can match against patterns at once; publish fewer',
}

const otherLimits: Readonly<Record<Exclude<LimitName, ProgramLimit>, true>> = {
  value_bytes: true,
  member_bytes: true,
  pages: true,
  command_work: true,
  collection_bytes: true,
  key_listing: true,
  consumer_groups: true,
  script_work: true,
  script_operation_work: true,
  script_memory: true,
}

export const limitNames = Object.keys({ ...programLimitTexts, ...otherLimits }) as readonly LimitName[]

export const limitError = (limit: LimitName, text: string): ErrorReply =>
  new ErrorReply(`${text} (limit: ${limit})`)

/** The limits of a large program that depend on the memory of its node. */
const largeLimitFields: Readonly<Partial<Record<ProgramLimit, keyof LargeProgramLimits>>> = {
  argument_bytes: 'bodyBytes',
  keys: 'keys',
  read_bytes: 'readBytes',
  written_bytes: 'entryBytes',
  reply_bytes: 'replyBytes',
}

/** Returns the end of a sentence that recommends more memory, or nothing if that would not raise the limit. */
export function memoryAdvice(limit: ProgramLimit, large: LargeProgramLimits | undefined): string {
  const field = largeLimitFields[limit]
  const isLowered = large !== undefined && field !== undefined && large[field] < largeProgramLimits[field]
  return isLowered ? ', or give the node more memory (2 GiB for the highest limits)' : ''
}

/** Pass `large` if the program ran as a large one. */
export function programLimitError(limit: ProgramLimit, amount = 0, large?: LargeProgramLimits): ErrorReply {
  const advice = memoryAdvice(limit, large)
  return limitError(
    limit,
    `ERR the command, script or transaction ${programLimitTexts[limit](amount, large)}${advice}; nothing was done`,
  )
}

/** Returns the limit that an error names, or null. The last name counts, because a script's own text can precede it. */
export function limitOf({ text }: ErrorReply): LimitName | null {
  const name = /^.*\(limit: (\w+)\)/s.exec(text)?.[1]
  return limitNames.find((known) => known === name) ?? null
}

const fixedLimits: ReadonlySet<LimitName> = new Set(['pattern_work', 'collection_bytes', 'script_memory'])

/** Returns true if a program that has ended as `tooLarge` for this limit is worth sending again as a large one. */
export const isLiftedWhenLarge = (limit: LimitName | null): boolean =>
  limit !== null && !fixedLimits.has(limit)
