// Runs Redis commands one at a time over entries in memory, and shows their replies as a connection would get them.
import assert from 'node:assert/strict'
import {
  decodeProgramReply,
  defaultCommandSettings,
  DoubleReply,
  encodeProgram,
  ErrorReply,
  flatten,
  MapReply,
  NULL_ARRAY,
  PairsReply,
  type ProgramEntry,
  type Reply,
  SetReply,
  StatusReply,
} from '@quorate/protocol'
import { isPinnedDatabase, type ProgramHost, ProgramRunner } from '@quorate/redis-commands'
import { SeededRandom } from '../seeded-random.ts'
import { textOf, type Words } from './command-log.ts'

export type RespVersion = 2 | 3

/** The keys of one slot of one stored database. */
export interface Keyspace {
  readonly slot: number
  readonly database: number
}

/** Only connections whose token lacks the right to such a key name it, so the reference need not know their tokens. */
export const DENIED_PREFIX = 'denied:'

export class SingleCommands implements ProgramHost {
  now = 0
  readonly slot: number
  readonly isReadOnly = false
  readonly collectionBytesMax: number = Infinity
  readonly pageBytes = 2_048
  readonly #database: number
  readonly #scripts: readonly Buffer[]
  readonly #runner = new ProgramRunner()
  readonly #entries = new Map<string, ProgramEntry>()
  readonly #random = new SeededRandom(0, 'single-commands')

  constructor({ slot, database }: Keyspace, scripts: readonly string[]) {
    this.slot = slot
    this.#database = database
    this.#scripts = scripts.map((source) => Buffer.from(source))
  }

  /** Returns the reply, and for each key that the command has changed, whether it existed before. */
  run(words: Words): { readonly reply: Reply; readonly existed: ReadonlyMap<string, boolean> } {
    const body = encodeProgram({
      commands: [{ database: this.#database, argv: words.map((word) => Buffer.from(word, 'latin1')) }],
      scripts: words[0] === 'evalsha' ? this.#scripts : [],
      settings: { ...defaultCommandSettings, isCluster: !isPinnedDatabase(this.#database) },
    })
    const steps = this.#runner.run(body, this)
    let step = steps.next()
    while (step.done !== true) step = steps.next()
    const existed = new Map<string, boolean>()
    for (const effect of step.value.effects) {
      assert(effect.op !== 'flush', 'the reference cannot flush')
      const [name, before] = [textOf(effect.key), this.read(effect.key)]
      const source = effect.op === 'put' ? effect : before
      existed.set(name, before !== null)
      if (effect.op === 'delete' || source === null) this.#entries.delete(name)
      else this.#entries.set(name, { ...source, expiresAt: effect.expiresAt, version: 1 })
    }
    const reply = decodeProgramReply(step.value.reply)
    assert(reply.type === 'ran', `the reference ended ${words.join(' ')} as ${reply.type}`)
    return { reply: reply.replies[0] ?? null, existed }
  }

  read(key: Uint8Array): ProgramEntry | null {
    const entry = this.#entries.get(textOf(key))
    return entry === undefined || (entry.expiresAt > 0 && entry.expiresAt <= this.now) ? null : entry
  }

  may(_access: 'read' | 'write', key: Uint8Array): boolean {
    return !textOf(key).includes(DENIED_PREFIX)
  }

  receivers(): number {
    return 0
  }

  random(): number {
    return this.#random.next()
  }
}

/** Returns the text that `parseReply` makes of the reply's encoding. It shares no code with the port, and escapes nothing. */
export function shownIn(version: RespVersion, reply: Reply): string {
  const list = (replies: readonly Reply[]): string => replies.map((one) => shownIn(version, one)).join(', ')
  const isResp3 = version === 3
  if (reply === null) return isResp3 ? '_' : 'nil'
  if (reply === NULL_ARRAY) return isResp3 ? '_' : 'nil list'
  if (typeof reply === 'number') return `:${reply}`
  if (Buffer.isBuffer(reply)) return `"${textOf(reply)}"`
  if (reply instanceof StatusReply) return `+${reply.text}`
  if (reply instanceof ErrorReply) return `-${reply.text}`
  if (reply instanceof DoubleReply) return isResp3 ? `,${reply.printed}` : `"${reply.printed}"`
  if (reply instanceof SetReply) return `${isResp3 ? 'set ' : ''}[${list(reply.members)}]`
  if (reply instanceof PairsReply) return `[${list(isResp3 ? reply.pairs : flatten(reply.pairs))}]`
  if (reply instanceof MapReply)
    return isResp3 ? `{${list(flatten(reply.entries))}}` : `[${list(flatten(reply.entries))}]`
  assert(Array.isArray(reply), 'the reference cannot show this type of reply')
  return `[${list(reply)}]`
}
