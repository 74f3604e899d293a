// Runs programs against entries in memory, as a leader does, and shows replies as plain values.
import {
  decodeProgramReply,
  type Effect,
  encodeProgram,
  ErrorReply,
  keyKindOf,
  largeProgramLimits,
  type LargeProgramLimits,
  NULL_ARRAY,
  type ProgramBody,
  type ProgramEntry,
  type Reply,
  slotOf,
  StatusReply,
} from '@quorate/protocol'
import { expect } from 'vitest'
import {
  limitOf,
  type LargeProgramHost,
  type ProgramHost,
  ProgramRunner,
  type RowWaits,
  storedKey,
} from '../src/index.ts'

export const bytes = (text: string): Buffer => Buffer.from(text, 'latin1')
const nameOf = (key: Uint8Array): string => Buffer.from(key).toString('latin1')

/** An error is a string that begins with a minus sign and its code. */
export function shown(reply: Reply): unknown {
  if (Array.isArray(reply)) return reply.map(shown)
  if (reply instanceof ErrorReply) return `-${reply.text}`
  if (reply instanceof StatusReply) return reply.text
  return Buffer.isBuffer(reply) ? reply.toString('latin1') : reply === NULL_ARRAY ? null : reply
}

const runner = new ProgramRunner()

/** Serves the slot of the hash tag `{a}`, or that of a pinned database. */
export class MemoryHost implements ProgramHost {
  readonly entries = new Map<string, ProgramEntry>()
  now = 1_000_000
  database = 0
  isReadOnly = false
  /** If set, the programs share a draft. */
  lane: { last: null } | undefined
  collectionBytesMax = Infinity
  pageBytes = 2_048
  rowBytes = 1_048_576
  may: ProgramHost['may'] = () => true
  receivers: ProgramHost['receivers'] = () => 0
  large: LargeProgramHost | null = null
  waits: RowWaits | null = null
  enabledEvents = 0
  #version = 0
  #random = 1

  get slot(): number {
    return slotOf(storedKey(this.database, bytes('{a}')))
  }

  random(): number {
    this.#random = (this.#random * 48_271) % 2_147_483_647
    return this.#random / 2_147_483_647
  }

  read(key: Uint8Array): ProgramEntry | null {
    const entry = this.entries.get(nameOf(key))
    return entry === undefined || (entry.expiresAt > 0 && entry.expiresAt <= this.now) ? null : entry
  }

  /** Runs all later programs as large ones. */
  enlarge(limits: Partial<LargeProgramLimits> = {}): this {
    const listKeys: LargeProgramHost['listKeys'] = (prefix) =>
      [...this.entries]
        .filter(([name]) => name.startsWith(nameOf(prefix)))
        .map(([name, { value }]) => ({ key: bytes(name), kind: keyKindOf(bytes(name), value) }))
        .filter(({ key }) => this.read(key) !== null && this.may('read', key))
    this.large = { limits: { ...largeProgramLimits, ...limits }, listKeys }
    return this
  }

  apply(effects: readonly Effect[]): void {
    for (const effect of effects) {
      const source = effect.op === 'put' ? effect : this.read(effect.key)
      if (effect.op === 'delete' || source === null) this.entries.delete(nameOf(effect.key))
      else
        this.entries.set(nameOf(effect.key), {
          value: source.value,
          pinned: source.pinned,
          entryClass: source.entryClass,
          expiresAt: effect.expiresAt,
          version: (this.#version += 1),
        })
    }
  }

  /** Runs a body, and applies its effects. */
  runBytes(body: Uint8Array) {
    const run = runner.run(body, this, this.lane)
    let [step, yields] = [run.next(), 0]
    for (; step.done !== true; step = run.next()) yields += 1
    this.apply(step.value.effects)
    const reply = decodeProgramReply(step.value.reply)
    const replies = reply.type === 'ran' ? reply.replies : 'error' in reply ? [reply.error] : []
    return { ...step.value, reply, replies: replies.map(shown), replyBytes: step.value.reply.length, yields }
  }

  run(commands: readonly (readonly string[])[], options: Omit<ProgramBody, 'commands'> = {}) {
    return this.runBytes(
      encodeProgram({
        ...options,
        commands: commands.map((words) => ({ database: this.database, argv: words.map(bytes) })),
      }),
    )
  }

  send(...words: readonly string[]): unknown {
    return this.run([words]).replies[0]
  }
}

/** Returns the limit with which a program has ended as too large, or null. */
export function exceededLimit({ reply, effects }: ReturnType<MemoryHost['run']>): string | null {
  if (reply.type !== 'tooLarge') return null
  expect(effects).toEqual([])
  return limitOf(reply.error)
}
