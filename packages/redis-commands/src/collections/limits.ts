// The limits of collections, and their errors (docs/operations/limits.md, "Limits of Redis commands").
import { type LargeProgramLimits, limits } from '@quorate/protocol'
import { CommandError, TooLarge } from '../errors.ts'
import { limitError, memoryAdvice, programLimitError } from '../limit-errors.ts'
import { LARGE_WORK_MAX } from '../work-limit.ts'
import { largeValuesMax } from '../reply-size.ts'

/**
 * Members of a sorted set that have the same score must differ within this many bytes (256 KiB). A separator is as long as the common
 * prefix of two members, and an inner page with three separators must still fit into one value.
 */
export const COMMON_PREFIX_BYTES_MAX = 262_144
/** The size of the largest member (8 MiB). */
const MEMBER_BYTES_MAX = 8_388_608
/** The room in a page beside the largest member, for field names, a score or id, and lengths (64 KiB). */
const MEMBER_SLACK_BYTES = 65_536
/** The longest name of a consumer or a group (64 KiB). Names are keys of a tree, whose root must fit into the head. */
const NAME_BYTES_MAX = 65_536
/** The pages that one command of an ordinary program may read. The leader keeps them in memory together. */
const PAGES_READ_MAX = 4_096
/** The work of one command of an ordinary program, even without `mainThreadBudget`. It also decides how long a partial result is. */
const COMMAND_WORK_MAX = 100_000
/** A command that can return a partial result stops at this fraction of the two limits. */
const PARTIAL_FRACTION = 0.95

const ADVICE = 'work on fewer members at a time, with a count, a range, or HSCAN, SSCAN or ZSCAN'

export const commonPrefixTooLong = (): CommandError =>
  new CommandError(
    limitError(
      'member_bytes',
      `ERR members of a sorted set that have the same score must differ within their first ${COMMON_PREFIX_BYTES_MAX} bytes`,
    ),
  )

/** Only a page with a single member can be too large. */
export function checkPageSize({ length }: Buffer): void {
  if (length > MEMBER_BYTES_MAX + MEMBER_SLACK_BYTES)
    throw new CommandError(
      limitError(
        'member_bytes',
        `ERR a member of a collection must not exceed ${MEMBER_BYTES_MAX} bytes, and this one needs ${length} with its field names`,
      ),
    )
}

/** A head has no overflow rows. Only long separators can make it this large. */
export function checkHeadSize(length: number): void {
  if (length > limits.valueBytes) throw commonPrefixTooLong()
}

export function checkNameSize({ length }: Buffer): void {
  if (length > NAME_BYTES_MAX)
    throw new CommandError(
      limitError(
        'member_bytes',
        `ERR the name of a consumer or a group must not exceed ${NAME_BYTES_MAX} bytes`,
      ),
    )
}

export const needsOverflowRows = (): TooLarge =>
  new TooLarge(
    limitError('member_bytes', 'ERR the member is too large for an ordinary program; nothing was done'),
  )

export function checkPagesRead(pages: number, large: LargeProgramLimits | undefined): void {
  if (pages <= (large?.keys ?? PAGES_READ_MAX)) return
  throw new TooLarge(
    large === undefined
      ? limitError(
          'pages',
          `ERR one command may read at most ${PAGES_READ_MAX} pages of collections (about 8 MiB): ${ADVICE}`,
        )
      : programLimitError('keys', pages, large),
  )
}

export function checkWork(work: number, large: LargeProgramLimits | undefined): void {
  const workMax = large === undefined ? COMMAND_WORK_MAX : LARGE_WORK_MAX
  if (work > workMax)
    throw new TooLarge(
      limitError(
        'command_work',
        `ERR the command would block its ${large === undefined ? 'node' : 'shard'} for more than ${workMax / 1000} ms: ${ADVICE}`,
      ),
    )
}

/** Bounds the memory of a command in a large program. In an ordinary one, the limit of work is reached first. */
export function checkMembersHeld(members: number, large: LargeProgramLimits): void {
  const membersMax = largeValuesMax(large)
  if (members > membersMax)
    throw new TooLarge(
      limitError(
        'command_work',
        `ERR one command may work on at most ${membersMax} members: ${ADVICE}${memoryAdvice('reply_bytes', large)}`,
      ),
    )
}

export const isNearLimit = (pages: number, work: number): boolean =>
  pages > PARTIAL_FRACTION * PAGES_READ_MAX || work > PARTIAL_FRACTION * COMMAND_WORK_MAX

export function checkCollectionSize(bytes: number, bytesMax: number): void {
  if (bytes > bytesMax)
    throw new CommandError(
      limitError(
        'collection_bytes',
        `OOM a collection may take at most ${Math.floor(bytesMax)} bytes, half of its shard's size limit: ` +
          'raise --max-bytes, or use the --redis port',
      ),
    )
}
