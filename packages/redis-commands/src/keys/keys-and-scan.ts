// KEYS and SCAN in scripts. They work in pinned databases, because each of those is one slot.
import { bufferOf, Glob, isDataKind, keyKindOf, limits, type Reply } from '@quorate/protocol'
import { EMPTY_BUFFER, integerOf, keywordOf, syntaxError } from '../arguments.ts'
import { type CommandContext, type KeyCommands, keyOf } from '../command.ts'
import { isPinnedDatabase, prefixOf } from '../databases.ts'
import { sampleOf } from '../draft-entry.ts'
import type { Draft } from '../draft.ts'
import { CommandError, TooLarge } from '../errors.ts'
import type { LargeProgramHost } from '../host.ts'
import { type ListedKind, KeyListing, type ListedKey } from '../key-listing.ts'
import { limitError, programLimitError } from '../limit-errors.ts'

/** Redis takes 10. Here each script lists the keys anew, so a caller that runs one script for each SCAN needs larger steps. */
const COUNT_DEFAULT = 1_000
/** A cursor is the CRC-32 of a key. */
const CURSOR_MAX = 2 ** 32 - 1
/** As for KEYS outside a script. */
const PATTERN_BYTES_MAX = 16_384
const PATTERN_BYTE_WORK = 0.5
const LISTED_KEY_WORK = 3
const VISITED_KEY_WORK = 0.3
const MATCHED_BYTES_PER_WORK = 200
const EVERYTHING = Buffer.from('*')

const needsLargeProgram = limitError(
  'key_listing',
  'ERR KEYS and SCAN in a script need a large program; nothing was done',
)

interface Query {
  readonly cursor: number
  readonly pattern: Buffer
  readonly count: number
  readonly type: string | null
}

function largeHostOf({ database, draft, host }: CommandContext): LargeProgramHost {
  if (!isPinnedDatabase(database))
    throw new CommandError('ERR This Redis command is not allowed from script, except at the --redis port')
  // The script may have selected the database itself, and run in another slot.
  draft.checkKey(prefixOf(database))
  if (host.large === undefined || host.large === null) throw new TooLarge(needsLargeProgram)
  return host.large
}

function listingOf(
  { draft, budget }: CommandContext,
  large: LargeProgramHost,
  prefix: Buffer,
  cursor: number,
): KeyListing {
  const name = prefix.toString('latin1')
  let listing = draft.listings.get(name)
  if (listing === undefined) {
    const stored = draft.hasFlushed ? [] : large.listKeys(prefix)
    if (stored.length > large.limits.keys) throw new TooLarge(programLimitError('keys', 0, large.limits))
    listing = new KeyListing()
    budget.charge(listing.add(stored) * LISTED_KEY_WORK)
    draft.keepListing(name, listing)
  }
  // As in Redis, a scan may miss a key that was created after its start. Later steps thus need not look at all writes.
  if (cursor === 0) {
    const written = draft.writtenKeys(prefix).map((key) => ({ key, kind: null }))
    const added = listing.add(written)
    if (added > 0) budget.charge(added * LISTED_KEY_WORK + listing.keys.length * VISITED_KEY_WORK)
  }
  return listing
}

function kindOf(draft: Draft, { key, name, kind }: ListedKey): ListedKind | null {
  const written = draft.writtenEntry(name)
  if (written === undefined) return kind
  return written === null ? null : keyKindOf(key, sampleOf(written.value))
}

function find(
  context: CommandContext,
  large: LargeProgramHost,
  { cursor, pattern, count, type }: Query,
): { next: number; names: Buffer[] } {
  const { draft, budget, database } = context
  if (pattern.length > PATTERN_BYTES_MAX)
    throw new CommandError(`ERR a pattern must not exceed ${PATTERN_BYTES_MAX} bytes`)
  budget.charge(pattern.length * PATTERN_BYTE_WORK)
  const glob = new Glob(pattern)
  const prefix = keyOf(context, bufferOf(glob.literalPrefix))
  const names: Buffer[] = []
  if (prefix.length > limits.storedKeyBytes) return { next: 0, names }
  const listing = listingOf(context, large, prefix, cursor)
  const nameAt = prefixOf(database).length
  // The part of the pattern after its first star can be tried at each byte of a name.
  const attempts = pattern.includes('*') ? pattern.length - pattern.indexOf('*') : 1
  for (let rank = listing.rankOf(cursor); ; rank += 1) {
    const listed = listing.keys[rank]
    // The engine ends a script whose budget is exhausted before it sees the reply.
    if (listed === undefined || budget.isExhausted) return { next: 0, names }
    // Keys with equal hashes must be in the same reply.
    if (names.length >= count && listed.hash !== listing.keys[rank - 1]?.hash)
      return { next: listed.hash, names }
    const name = listed.key.subarray(nameAt)
    budget.charge(VISITED_KEY_WORK + (name.length * Math.min(attempts, name.length)) / MATCHED_BYTES_PER_WORK)
    const kind = kindOf(draft, listed)
    if (kind !== null && isDataKind(kind) && (type ?? kind) === kind && glob.matches(name)) names.push(name)
  }
}

function scan([given = EMPTY_BUFFER, ...options]: readonly Buffer[], context: CommandContext): Reply {
  const large = largeHostOf(context)
  const text = given.toString('latin1')
  if (!/^\d{1,20}$/.test(text)) throw new CommandError('ERR invalid cursor')
  let [pattern, count]: [Buffer, number] = [EVERYTHING, COUNT_DEFAULT]
  let type: string | null = null
  for (let at = 0; at < options.length; at += 2) {
    const option = keywordOf(options[at])
    const value = options[at + 1] ?? syntaxError()
    if (option === 'MATCH') pattern = value
    else if (option === 'COUNT') count = integerOf(value)
    else if (option === 'TYPE') type = keywordOf(value).toLowerCase()
    else syntaxError()
    if (count < 1) syntaxError()
  }
  // A larger cursor may come from a SCAN outside a script. Starting over repeats keys, whereas ending the scan would skip them.
  const cursor = Number(text) > CURSOR_MAX ? 0 : Number(text)
  const { next, names } = find(context, large, { cursor, pattern, count, type })
  return [String(next), names]
}

export const keyListingCommands: KeyCommands = {
  keys: {
    arguments: [1, 1],
    isReadOnly: true,
    run: ([pattern = EMPTY_BUFFER], context) =>
      find(context, largeHostOf(context), { cursor: 0, pattern, count: Infinity, type: null }).names,
  },
  scan: { arguments: [1, Infinity], isReadOnly: true, run: scan },
}
