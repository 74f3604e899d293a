// Decides whether the port's reply to a generated command says the same as that of Redis 8.

interface SentCommand {
  readonly words: readonly string[]
  readonly way: string
}

const UNORDERED = /^(?:HKEYS|HVALS|HGETALL|SMEMBERS|SINTER|SUNION|SDIFF|SPOP|.RAND.*|.SCAN)$/
/** The fields that Redis 8 adds to XINFO STREAM. */
const NEWER_FIELDS = /"(?:idmp-\w+|[ip]ids-\w+|nacked-count)", :\d+(?:, )?/g

export const areEquivalent = (command: SentCommand, expected: string, actual: string): boolean =>
  normalize(command, asRedis74(expected)) === normalize(command, actual)

/** Removes what Redis 8 has added to a reply of 7.4. */
export const asRedis74 = (reply: string): string =>
  reply
    .replaceAll(NEWER_FIELDS, '')
    .replaceAll(/, (?=[\]}])/g, '')
    .replace("an ID, '+', or '$'", () => "an ID or '$'")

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
