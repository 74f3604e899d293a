// Writes one key so that it appears whole or not at all. The value is built in a temporary key, and renamed when it is complete.
import type { Database } from './database.ts'
import { SOURCE_PAGE_BYTES } from './page.ts'
import { pagesOf } from './paged-key.ts'
import { type RespCommand, KeyError, listOf, type RespReply, sizeOf } from './resp.ts'
import type { SourceKey } from './source-key.ts'
import { temporaryKeyFor } from './temporary-key.ts'

/** Each transaction renews it, so only the temporary key of a copy that has died expires. */
const TEMPORARY_TTL_MS = String(10 * 60_000)
const MULTI_COMMANDS_MAX = 500

/** Resolves with the bytes written, or with null if the target has the key and `replaces` is false. */
export async function writeKey(
  described: SourceKey,
  target: Database,
  replaces: boolean,
): Promise<number | null> {
  const temporary = new TemporaryKey(target, described.key)
  let bytes = 0
  try {
    for await (const page of pagesOf(described)) {
      bytes += page.bytes
      await temporary.add(page.writes(temporary.name, target))
    }
    return (await temporary.rename(described.deadline, replaces)) ? bytes : null
  } catch (error) {
    if (error instanceof KeyError)
      await target
        .nodeOf(described.key)
        .send(['DEL', temporary.name])
        .catch(() => null)
    throw error
  }
}

class TemporaryKey {
  readonly name: string
  readonly #key: string
  readonly #target: Database
  #queued: RespCommand[] = []
  #queuedBytes = 0
  /** If true, the key has been created, and has a time to live. */
  #exists = false

  constructor(target: Database, key: string) {
    this.#target = target
    this.#key = key
    this.name = temporaryKeyFor(key, target.slotPrefix)
  }

  async add(commands: readonly RespCommand[]): Promise<void> {
    for (const command of commands) {
      const bytes = sizeOf(command)
      const isFull =
        this.#queuedBytes + bytes > SOURCE_PAGE_BYTES || this.#queued.length >= MULTI_COMMANDS_MAX
      if (isFull && this.#queued.length > 0) await this.#flush()
      this.#queued.push(command)
      this.#queuedBytes += bytes
    }
  }

  /** Resolves with false if the key exists and `replaces` is false. */
  async rename(deadline: number | null, replaces: boolean): Promise<boolean> {
    // A transaction goes on after a failed command. So the rename may share one only with a command that writes the whole value: if that
    // command fails, there is nothing to rename.
    if (this.#queued.length > (this.#exists ? 0 : 1)) await this.#flush()
    const persists = deadline === null && this.#exists
    const writes = [...this.#queued, ...(persists ? [['PERSIST', this.name]] : [])]
    return wasRenamed(await this.#send(renaming(writes, this.name, { key: this.#key, deadline }, replaces)))
  }

  #send(commands: readonly RespCommand[]): Promise<readonly RespReply[]> {
    return this.#target.nodeOf(this.#key).pipeline(commands)
  }

  async #flush(): Promise<void> {
    const renewal = ['PEXPIRE', this.name, TEMPORARY_TTL_MS]
    const [found] = executed(
      await this.#send([['MULTI'], ['EXISTS', this.name], ...this.#queued, renewal, ['EXEC']]),
    )
    // Otherwise these commands have created the key anew, without the earlier pages.
    if (this.#exists && found === '0') throw new KeyError('the target evicted or deleted its temporary key')
    this.#exists = true
    this.#queued = []
    this.#queuedBytes = 0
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

/** Takes the replies from MULTI to EXEC, and returns those of the commands. Throws the first error, which is the cause of any others. */
function executed(replies: readonly RespReply[]): readonly RespReply[] {
  const last = replies.at(-1)
  const error = [...replies, ...(Array.isArray(last) ? last : [])].find((reply) => reply instanceof KeyError)
  if (error !== undefined) throw error
  return listOf(last)
}
