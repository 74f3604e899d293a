// Writes one key so that it appears whole or not at all. The value is built in a temporary key, and renamed when it is complete.
import type { Database } from './database.ts'
import { PAGE_BYTES } from './page.ts'
import { type Command, KeyError, sizeOf } from './resp.ts'
import { pagesOf, type SourceKey } from './source-key.ts'
import { temporaryKeyFor } from './temporary-key.ts'
import { MULTI_COMMANDS_MAX } from './transaction-batcher.ts'

/** Each transaction renews it, so only the temporary key of a copy that has died expires. */
const TEMPORARY_TTL_MS = String(10 * 60_000)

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
  #queued: Command[] = []
  #queuedBytes = 0
  /** If true, the key has been created, and has a time to live. */
  #exists = false

  constructor(target: Database, key: string) {
    this.#target = target
    this.#key = key
    this.name = temporaryKeyFor(key, target.slotPrefix)
  }

  async add(commands: readonly Command[]): Promise<void> {
    for (const command of commands) {
      const bytes = sizeOf(command)
      const isFull = this.#queuedBytes + bytes > PAGE_BYTES || this.#queued.length >= MULTI_COMMANDS_MAX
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
    const replies = await this.#target.transact(this.#key, [
      ...this.#queued,
      ...(deadline !== null ? [['PEXPIREAT', this.name, String(deadline)]] : []),
      ...(deadline === null && this.#exists ? [['PERSIST', this.name]] : []),
      [replaces ? 'RENAME' : 'RENAMENX', this.name, this.#key],
      ['DEL', this.name],
    ])
    return replies.at(-2) !== '0'
  }

  async #flush(): Promise<void> {
    const [found] = await this.#target.transact(this.#key, [
      ['EXISTS', this.name],
      ...this.#queued,
      ['PEXPIRE', this.name, TEMPORARY_TTL_MS],
    ])
    // Otherwise these commands have created the key anew, without the earlier pages.
    if (this.#exists && found === '0') throw new KeyError('the target evicted or deleted its temporary key')
    this.#exists = true
    this.#queued = []
    this.#queuedBytes = 0
  }
}
