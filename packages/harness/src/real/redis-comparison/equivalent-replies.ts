// Decides whether the port's reply to a generated command says the same as that of Redis 8.
import { FIRST_MOMENT_SECONDS } from './collection-commands.ts'

interface SentCommand {
  readonly words: readonly string[]
  readonly way: string
}

const UNORDERED = /^(?:HKEYS|HVALS|HGETALL|SMEMBERS|SINTER|SUNION|SDIFF|SPOP|.RAND.*|.SCAN)$/
/** The fields that Redis 8 adds to XINFO STREAM. */
const NEWER_FIELDS = /"(?:idmp-\w+|[ip]ids-\w+|nacked-count)", :\d+(?:, )?/g

export const areEquivalent = (command: SentCommand, expected: string, actual: string): boolean =>
  normalize(command, asRedis74(expected)) === normalize(command, withDeadlinesOf(command, expected, actual))

/** Removes what Redis 8 has added to a reply of 7.4. */
export const asRedis74 = (reply: string): string =>
  reply
    .replaceAll(NEWER_FIELDS, '')
    .replaceAll(/, (?=[\]}])/g, '')
    .replace("an ID, '+', or '$'", () => "an ID or '$'")

/** The servers run a command at different moments. The generated times to live differ by much more than this. */
const DELAY_SECONDS_MAX = 600

/** Replaces each time to live in the reply, or deadline that follows from one, by the expected one if that is close. An absolute time must be exact. */
function withDeadlinesOf({ words: [name = ''] }: SentCommand, expected: string, reply: string): string {
  if (!/(?:TTL|EXPIRETIME)$/.test(name)) return reply
  const unit = /^H?P/.test(name) ? 1_000 : 1
  const times = expected.match(/(?<=:)\d+/g) ?? []
  return reply.replaceAll(/(?<=:)\d+/g, (time) => {
    const other = Number(times.shift())
    const isClose = Math.abs(other - Number(time)) <= DELAY_SECONDS_MAX * unit
    return isClose && other < FIRST_MOMENT_SECONDS * unit ? String(other) : time
  })
}

/** Removes the idle times and the times of deliveries, which come before the count at the end of a pending entry. */
const withoutTimes = (name: string, reply: string): string =>
  name === 'XPENDING' || name === 'XINFO'
    ? reply
        .replaceAll(/("(?:idle|inactive|seen-time|active-time)", ):-?\d+/g, '$1')
        .replaceAll(/(?<=", ):\d+(?=, :-?\d+\])/g, '')
    : reply

/**
 * Removes what may differ: the order of unordered members, the shape of Redis's radix tree, the sign of a score of zero, and the spelling
 * of a long score, for which Redis does not always find the shortest digits.
 */
function normalize({ words: [name = ''], way }: SentCommand, reply: string): string {
  const text = withoutTimes(name, reply)
    .replaceAll(/("radix-tree-\w+", ):\d+/g, '$1')
    .replaceAll(/(?<=[",])-0(?![.\d])/g, '0')
    .replaceAll(/(?<=[",]-?)(?=[\d.]{16})\d+\.\d+(?:e[+-]\d+)?/g, (score) => String(Number(score)))
    .replaceAll(/(?<=[",]-?)(?=\d{22})\d{15,}[1-9]0*\b/g, (score) => String(Number(score)))
  // A map loses its order in a Lua table.
  const isUnordered =
    UNORDERED.test(name) ||
    (way === 'script with RESP3' && text.includes('"') && /^X(?:READ|INFO)/.test(name))
  return isUnordered
    ? text
        .split(/, |([[\]{}])/)
        .filter(Boolean)
        .toSorted()
        .join(' ')
    : text
}
