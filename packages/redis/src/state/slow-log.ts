// The slowest recent commands of a node, for SLOWLOG (docs/guide/from-redis.md, "Slow commands").
//
// The time is the command's own work (command-work.ts), up to the moment at which it blocks. A transaction appears as its EXEC. A
// plain GET, SET or other native operation on a small value is not timed.
import { tokenHash } from '@quorate/protocol'
import { unpooledWords } from '../protocol/unpooled.ts'

/** Redis's default is 10 ms, but commands on collections take about ten times as long here. */
export const SLOW_MS = 100
export const SLOW_ENTRIES_MAX = 128
/** Redis shortens commands to the same sizes. */
const ARGUMENTS_MAX = 32
const ARGUMENT_BYTES_MAX = 128

const REDACTED = Buffer.from('(redacted)')

export interface SlowEntry {
  readonly id: number
  /** When the command ended, in wall-clock ms. */
  readonly at: number
  readonly durationMs: number
  readonly argv: readonly Buffer[]
  readonly address: string
  readonly name: string
}

interface TimedCommand {
  /** In lower case. */
  readonly name: string
  readonly argv: readonly Buffer[]
  /** Undefined if the command is unknown. */
  readonly definition: object | undefined
}

/** The part of the log that one token may see. */
export interface SlowLogView {
  /** Returns the newest entry first. */
  entries(): readonly SlowEntry[]
  reset(): void
}

export class SlowLog {
  /** Oldest first. `owner` is the hash of the client's token. */
  #entries: (SlowEntry & { readonly owner: string | null })[] = []
  #nextId = 0

  add(
    command: TimedCommand,
    { address, name }: Pick<SlowEntry, 'address' | 'name'>,
    { token, at, durationMs }: { token: string | null; at: number; durationMs: number },
  ): void {
    const shown = { argv: shortened(command), address, name: name.slice(0, ARGUMENT_BYTES_MAX) }
    this.#entries.push({ id: this.#nextId, at, durationMs, ...shown, owner: ownerOf(token) })
    this.#nextId += 1
    if (this.#entries.length > SLOW_ENTRIES_MAX) this.#entries.shift()
  }

  /** Entries show keys and values, so a token sees only its own, unless it reads all keys. To remove the others, it must write all too. */
  viewFor(token: string | null, readsAll: () => boolean, writesAll: () => boolean): SlowLogView {
    return {
      entries: () => {
        const own = ownerOf(token)
        return (readsAll() ? this.#entries : this.#entries.filter(({ owner }) => owner === own)).toReversed()
      },
      reset: () => {
        const own = ownerOf(token)
        this.#entries = readsAll() && writesAll() ? [] : this.#entries.filter(({ owner }) => owner !== own)
      },
    }
  }
}

const ownerOf = (token: string | null): string | null => (token === null ? null : tokenHash(token))

/** Returns copies, because a view would keep a large argument in memory. */
function shortened({ name, argv, definition }: TimedCommand): Buffer[] {
  // An unknown command, such as MIGRATE or ACL SETUSER, may carry a password too.
  const hasSecrets = name === 'auth' || name === 'hello' || definition === undefined
  const kept = argv.slice(0, argv.length > ARGUMENTS_MAX ? ARGUMENTS_MAX - 1 : ARGUMENTS_MAX)
  const shown = kept.map((word, at) => {
    if (hasSecrets && at > 0) return REDACTED
    const more = word.length - ARGUMENT_BYTES_MAX
    const suffix = Buffer.from(more > 0 ? `... (${more} more bytes)` : '')
    return Buffer.concat([word.subarray(0, ARGUMENT_BYTES_MAX), suffix])
  })
  if (kept.length < argv.length) shown.push(Buffer.from(`... (${argv.length - kept.length} more arguments)`))
  return unpooledWords(shown)
}
