// Writes one key so that it appears whole or not at all. The value is built in a temporary key, and renamed when it is complete.
//
// The connection repeats a transaction whose outcome is unknown. Each transaction therefore moves the value on to a new temporary name. A
// repeat finds that name taken, and has only written into a key of its own, which it deletes. An attempt that arrives after later ones
// can leave a temporary key behind, which expires. The comparison finds the errors in a reply that was lost.
import type { Database } from './database.ts'
import { gatheredBytesOf } from './large-keys.ts'
import { checkFieldExpiry } from './member-expiry.ts'
import { SOURCE_PAGE_BYTES } from './page.ts'
import { differenceOf, pagesOf } from './paged-key.ts'
import { ELEMENT_BYTES } from './reply-parser.ts'
import { type RespCommand, KeyError, listOf, type RespReply, sizeOf } from './resp.ts'
import { isExpiring, type SourceKey } from './source-key.ts'
import { temporaryKeyFor } from './temporary-key.ts'

/** Each transaction renews it, so only the temporary key of a copy that has died expires. */
const TEMPORARY_TTL_MS = String(10 * 60_000)
const MULTI_COMMANDS_MAX = 500
/** Stands for the temporary key in queued commands. No word of the data equals it, because those have one byte in each character. */
const PLACEHOLDER = '\u0100'

export class TemporaryKeyGone extends KeyError {
  constructor() {
    super('the target evicted or deleted its temporary key')
  }
}

/** Resolves with the bytes written, or with null if the target has the key and `replaces` is false. */
export async function writeKey(
  described: SourceKey,
  target: Database,
  replaces: boolean,
): Promise<number | null> {
  const temporary = new TemporaryKey(target, described)
  let [bytes, lastDeadline, isRead] = [0, 0, false]
  try {
    for await (const page of pagesOf(described)) {
      await checkFieldExpiry(page, target.nodeOf(described.key), described.key)
      bytes += page.bytes
      lastDeadline = Math.max(lastDeadline, page.lastDeadline ?? Infinity)
      await temporary.add(page.writes(PLACEHOLDER, target))
    }
    isRead = true
    return (await temporary.rename(described.deadline, replaces)) ? bytes : null
  } catch (error) {
    if (!(error instanceof KeyError)) throw error
    await temporary.delete()
    const isGone = error instanceof TemporaryKeyGone || error.isGeneric(/no such key/i)
    // The hash has gone with its last field, and would have done so just after the rename too.
    if (isGone && isRead && replaces && hasOnlyExpiringFields(described, lastDeadline))
      await target.nodeOf(described.key).send(['DEL', described.key])
    // The repeat of a rename that had succeeded finds no temporary key either.
    if (isGone && (await differenceOf(described, target)) === null) return bytes
    throw error
  }
}

/** `lastDeadline` is 0 if no live field was read. Redis keeps a hash whose fields have all expired for a while, and lists none of them. */
const hasOnlyExpiringFields = ({ source, type }: SourceKey, lastDeadline: number): boolean =>
  type === 'hash' && isExpiring(lastDeadline, source)

class TemporaryKey {
  #name: string
  readonly #key: string
  readonly #target: Database
  readonly #gatheredBytes: number
  #queued: string[][] = []
  #queuedBytes = 0
  /** If true, the key has been created, and has a time to live. */
  #exists = false

  constructor(target: Database, described: SourceKey) {
    this.#target = target
    this.#key = described.key
    this.#gatheredBytes = gatheredBytesOf(described)
    this.#name = temporaryKeyFor(described.key, target.slotPrefix)
  }

  async add(commands: readonly RespCommand[]): Promise<void> {
    for (const command of commands) {
      const bytes = sizeOf(command) + (this.#gatheredBytes > 0 ? command.length * ELEMENT_BYTES : 0)
      const isFull =
        this.#queuedBytes + bytes > (this.#gatheredBytes || SOURCE_PAGE_BYTES) ||
        this.#queued.length >= MULTI_COMMANDS_MAX
      if (isFull && this.#queued.length > 0) await this.#flush()
      const last = this.#queued.at(-1)
      const isGathered = this.#gatheredBytes > 0 && command[0] === last?.[0] && command[0] !== 'HPEXPIREAT'
      if (isGathered) for (const word of command.slice(2)) last?.push(word)
      else this.#queued.push([...command])
      this.#queuedBytes += bytes
    }
  }

  /** Resolves with false if the key exists and `replaces` is false. */
  async rename(deadline: number | null, replaces: boolean): Promise<boolean> {
    // A transaction goes on after a failed command. So the rename may share one only with a command that writes the whole value: if that
    // command fails, there is nothing to rename.
    if (this.#queued.length > (this.#exists ? 0 : 1)) await this.#flush()
    const persists = deadline === null && this.#exists
    const writes = [...this.#takeQueued(), ...(persists ? [['PERSIST', this.#name]] : [])]
    const replies = await this.#send(renaming(writes, this.#name, { key: this.#key, deadline }, replaces))
    const renamed = resultsOf(replies).at(-2)
    if (this.#exists && renamed instanceof KeyError && renamed.isGeneric(/no such key/i))
      throw new TemporaryKeyGone()
    return wasRenamed(replies)
  }

  /** A temporary key that stays after an error expires by itself. */
  async delete(): Promise<void> {
    await this.#send([['DEL', this.#name]]).catch(() => null)
  }

  #send(commands: readonly RespCommand[]): Promise<readonly RespReply[]> {
    return this.#target.nodeOf(this.#key).pipeline(commands)
  }

  #takeQueued(): RespCommand[] {
    const commands = this.#queued.map((command) => command.with(command.indexOf(PLACEHOLDER), this.#name))
    this.#queued = []
    this.#queuedBytes = 0
    return commands
  }

  async #flush(): Promise<void> {
    const [name, next] = [this.#name, temporaryKeyFor(this.#key, this.#target.slotPrefix)]
    const replies = await this.#send([
      ['MULTI'],
      ['EXISTS', next],
      ['EXISTS', name],
      ...this.#takeQueued(),
      ['RENAMENX', name, next],
      ['DEL', name],
      ['PEXPIRE', next, TEMPORARY_TTL_MS],
      ['EXEC'],
    ])
    const [wasApplied, found] = resultsOf(replies)
    if (wasApplied !== undefined) this.#name = next
    if (wasApplied !== '1') {
      // Otherwise these commands have created the key anew, without the earlier pages.
      if (this.#exists && found === '0') throw new TemporaryKeyGone()
      executed(replies)
    }
    this.#exists = true
  }
}

/** Returns the transaction that completes a temporary key with `writes`, and gives it the key's name. */
export const renaming = (
  writes: readonly RespCommand[],
  name: string,
  { key, deadline }: Pick<SourceKey, 'key' | 'deadline'>,
  replaces: boolean,
): RespCommand[] => [
  ['MULTI'],
  ...writes,
  ...(deadline === null ? [] : [['PEXPIREAT', name, String(deadline)]]),
  [replaces ? 'RENAME' : 'RENAMENX', name, key],
  ['DEL', name],
  ['EXEC'],
]

/** Takes the replies to `renaming`. */
export const wasRenamed = (replies: readonly RespReply[]): boolean => executed(replies).at(-2) !== '0'

/** Takes the replies from MULTI to EXEC, and returns those of the commands, or none if the transaction has not run. */
function resultsOf(replies: readonly RespReply[]): readonly RespReply[] {
  const last = replies.at(-1)
  return Array.isArray(last) ? last : []
}

/** Like `resultsOf`, but throws the first error, which is the cause of any others. */
function executed(replies: readonly RespReply[]): readonly RespReply[] {
  const error = [...replies, ...resultsOf(replies)].find((reply) => reply instanceof KeyError)
  if (error !== undefined) throw error
  return listOf(replies.at(-1))
}
