// Reads, writes and compares the deadlines of a hash's fields. It also finds the members of a set that expire, which Dragonfly allows.
//
// It asks for every hash. INFO counts those with such fields, but a field can get its deadline at any time during the copy.
import type { SourcePage } from './page.ts'
import type { RedisConnection } from './redis-connection.ts'
import { type RespCommand, KeyError, listOf, textOf, textsOf, UnsupportedKey } from './resp.ts'
import { isExpiring, isSameDeadline, type SourceKey } from './source-key.ts'
import { bytesOfPage, hashFormat, type ValuePage, writesOfPage } from './value-pages.ts'

/** The deadline of a member that has expired, or was deleted, since it was listed. */
const GONE = 0

/** For each connection, the result of `refusalOf`. It is asked once, because many servers have neither of the two commands. */
const knownCommands = new WeakMap<RedisConnection, Map<string | undefined, Promise<KeyError | null>>>()

/** Resolves with the deadline of each member in ms since 1970, or with null if no member has one. */
export async function readDeadlines(
  server: RedisConnection,
  { key, type }: SourceKey,
  { members }: ValuePage,
): Promise<(number | null)[] | null> {
  const names = members.map(([name = '']) => name)
  if (type === 'hash' && (await refusalOfFieldExpiry(server, key)) === null) {
    const isRelative = server.clockLeadMs === null
    const reply = await server.send([isRelative ? 'HPTTL' : 'HPEXPIRETIME', key, ...fieldsArguments(names)])
    return deadlinesOf(textsOf(reply), (ms) => (isRelative ? server.now() + ms : ms))
  }
  // Dragonfly has this command instead, which tells the seconds that are left.
  if (server.isQuorate || (await refusalOf(server, ['FIELDTTL', key, 'field'])) !== null) return null
  const replies = await server.pipeline(names.map((name) => ['FIELDTTL', key, name]))
  return deadlinesOf(replies.map(textOf), (seconds) => server.now() + 1_000 * seconds)
}

const deadlinesOf = (times: string[], convert: (time: number) => number): (number | null)[] | null =>
  times.every((time) => time === '-1')
    ? null
    : times.map(Number).map((time) => (time === -1 ? null : time < 0 ? GONE : convert(time)))

export async function hashPage(described: SourceKey, page: ValuePage): Promise<SourcePage> {
  const deadlines = await readDeadlines(described.source, described, page)
  const fields = page.members.map((words, at) => ({ words, deadline: deadlines?.[at] ?? null }))
  const present = fields.filter(({ deadline }) => deadline !== GONE)
  const expiring = present.filter(({ deadline }) => deadline !== null)
  return {
    members: fields.length,
    bytes: bytesOfPage(page),
    hasDeadlines: deadlines !== null,
    writesDeadlines: expiring.length > 0,
    lastDeadline: fields.reduce((last, { deadline }) => Math.max(last, deadline ?? Infinity), GONE),
    writes: (name) => [
      ...writesOfPage(hashFormat, { ...page, members: present.map(({ words }) => words) }, name),
      ...[...Map.groupBy(expiring, ({ deadline }) => String(deadline))].map(([time, group]) => [
        'HPEXPIREAT',
        name,
        time,
        ...fieldsArguments(group.map(({ words: [field = ''] }) => field)),
      ]),
    ],
    difference: async (target) => {
      const [values, others] = await Promise.all([
        target.send(page.check, 2 * described.replyBytesMax).then(listOf),
        readDeadlines(target, described, page),
      ])
      for (const [at, { words, deadline }] of fields.entries()) {
        if (isExpiring(deadline, described.source)) continue
        if (values[at] !== words[1]) return hashFormat.part
        if (!isSameDeadline(deadline, others?.[at] ?? null)) return 'deadlines of fields'
      }
      return null
    },
  }
}

/** @throws KeyError if the target would make the fields of this page permanent. */
export async function checkFieldExpiry(
  page: SourcePage,
  target: RedisConnection,
  key: string,
): Promise<void> {
  const refusal = page.writesDeadlines === true ? await refusalOfFieldExpiry(target, key) : null
  if (refusal === null) return
  if (!refusal.isGeneric(/finalize-upgrade/))
    throw new UnsupportedKey('some of its fields expire, and the target lacks HPEXPIREAT and HPEXPIRETIME')
  // The operator can follow this advice while the copy runs, so the next attempt asks again.
  knownCommands.delete(target)
  throw refusal
}

/** @throws UnsupportedKey if a member of this page of a set has a deadline. */
export async function checkMemberExpiry(described: SourceKey, page: ValuePage): Promise<void> {
  const deadlines = await readDeadlines(described.source, described, page)
  if (deadlines?.some((deadline) => deadline !== null && deadline !== GONE) === true)
    throw new UnsupportedKey('Quorate does not support the expiry of single members')
}

const fieldsArguments = (names: readonly string[]): string[] => ['FIELDS', String(names.length), ...names]

const refusalOfFieldExpiry = (server: RedisConnection, key: string): Promise<KeyError | null> =>
  refusalOf(server, ['HPEXPIRETIME', key, ...fieldsArguments(['field'])])

/** Resolves with the error of a server that lacks the command, or with null. */
function refusalOf(server: RedisConnection, example: RespCommand): Promise<KeyError | null> {
  const known = knownCommands.getOrInsertComputed(server, () => new Map())
  return known.getOrInsertComputed(example[0], async () => {
    const [reply] = await server.pipeline([example])
    // Any other error comes again when the caller sends the command.
    return reply instanceof KeyError && reply.isGeneric(/unknown|unsupported|not supported/i) ? reply : null
  })
}
