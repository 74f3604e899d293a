// Records the Redis commands that the shards have committed, in the order in which their leaders ran them.
//
// A log holds only the effects of programs, so their commands come from the requests that a leader has proposed, and the logged replies
// tell how many of them ran. Native writes come from the log itself.
import type { ObservedBatch } from '@quorate/node'
import {
  type Answer,
  type Command,
  decodeBundle,
  decodeBundleReply,
  decodeProgram,
  decodeSections,
  META_GROUP,
  PARTS_MARK,
  type ProgramResult,
  ReplyCursor,
  slotOf,
} from '@quorate/protocol'
import { prefixOf, redisStringOf } from '@quorate/redis-commands'
import { type AppliedEntry, isServed } from '@quorate/state-machine'
import { ReferenceShard } from './reference-shard.ts'

export type Words = readonly string[]

/** The commands that have run of one program, or one native write. */
export interface LoggedCall {
  readonly commands: readonly Words[]
  readonly isTransaction: boolean
}

/** What one log entry has done in one slot. */
export interface SlotEntry {
  /** When the first replica applied the entry. */
  readonly atMs: number
  readonly clock: number
  readonly calls: readonly LoggedCall[]
  /** The changes that watchers get, by stored key. Null if the shard was not watched before the entry. */
  readonly events: readonly KeyEvent[] | null
  /** The slot's pinned bytes after the entry. */
  readonly pinnedBytes: number
}

export interface KeyEvent {
  readonly key: string
  readonly exists: boolean
}

interface CallInSlot extends LoggedCall {
  readonly slot: number
}

interface Proposal {
  readonly term: number
  readonly section: Buffer
  readonly calls: readonly CallInSlot[]
  /** For each request, its programs that ran, and the number of its views. A lane has one view. */
  readonly requests: readonly { readonly calls: readonly CallInSlot[]; readonly views: number }[]
}

interface Group {
  readonly shard: ReferenceShard
  /** The proposals whose place in the log has not been applied yet, with the index of that place. */
  proposals: (Proposal & { readonly index: number })[]
}

export class CommandLog {
  /** These count only committed entries. */
  readonly counts = {
    'native writes in order': 0,
    'bundles of 8 programs or more': 0,
    'bundles with a lane': 0,
    'bundles with a lane of several keys': 0,
    'watched entries with several calls': 0,
    'unwatched entries with several calls': 0,
  }
  readonly #nowMs: () => number
  readonly #groups = new Map<number, Group>()
  readonly #slots = new Map<number, { readonly database: number; readonly entries: SlotEntry[] }>()
  /** The session and sequence of each native write, because the log also holds its retries. */
  readonly #nativeNames = new Set<string>()

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs
  }

  /** Returns the slot's entries from now on, as a list that grows. All keys that are written in the slot must be in this stored database. */
  follow(slot: number, database: number): readonly SlotEntry[] {
    const entries: SlotEntry[] = []
    this.#slots.set(slot, { database, entries })
    return entries
  }

  proposed({ group, term, section, runs, bodies }: ObservedBatch): void {
    const requests = runs.map(({ logged, views }, at) => {
      const last = typeof logged === 'string' ? undefined : logged.at(-1)?.logged
      const [body, result] = [bodies[at] ?? null, last?.result ?? null]
      const calls = last === undefined || body === null ? [] : callsOf(body, result, last.slot)
      return { calls, views: views.length }
    })
    const [effects] = decodeSections(section)
    if (effects?.kind !== 'effects') return
    this.#groupOf(group).proposals.push({
      index: effects.base + 1,
      term,
      section: Buffer.from(section),
      calls: requests.flatMap(({ calls }) => calls),
      requests,
    })
  }

  /** Call it whenever any replica applies an entry. */
  applying(number: number, entry: AppliedEntry): void {
    if (number === META_GROUP) return
    const group = this.#groupOf(number)
    const { shard } = group
    if (entry.index <= shard.lastIndex) return
    const { isWatched } = shard.state
    let events: KeyEvent[] = []
    shard.append(entry)
    const answers = shard.catchUp((changes) => {
      events = changes.map(({ key, value }) => ({ key: textOf(key), exists: value !== null }))
    })
    const all = [...this.#takePrograms(group, entry), ...this.#nativeCallsOf(entry, answers)]
    for (const [slot, { entries }] of this.#slots) {
      if (!isServed(shard.state.slotOwner(slot).state) && !all.some((call) => call.slot === slot)) continue
      const calls = all.filter((call) => call.slot === slot)
      if (calls.length > 1) this.counts[`${isWatched ? '' : 'un'}watched entries with several calls`] += 1
      entries.push({
        atMs: this.#nowMs(),
        clock: shard.state.clock,
        calls,
        events: isWatched ? events : null,
        pinnedBytes: shard.state.pinnedBytesIn(slot),
      })
    }
  }

  #takePrograms(group: Group, { index, term, payload }: AppliedEntry): readonly CallInSlot[] {
    const proposal = group.proposals.findLast(
      (one) =>
        one.index === index &&
        one.term === term &&
        one.section.equals(payload.subarray(0, one.section.length)),
    )
    group.proposals = group.proposals.filter((one) => one.index > index)
    for (const { calls, views } of proposal?.requests ?? []) {
      const keys = calls.map(({ commands }) => commands[0]?.[1])
      if (calls.length >= 8) this.counts['bundles of 8 programs or more'] += 1
      if (views < calls.length) this.counts['bundles with a lane'] += 1
      if (views < keys.filter((key, at) => key !== keys[at - 1]).length)
        this.counts['bundles with a lane of several keys'] += 1
    }
    return proposal?.calls ?? []
  }

  #nativeCallsOf({ type, payload }: AppliedEntry, answers: readonly (readonly Answer[])[]): CallInSlot[] {
    if (type !== 'commands' || payload[0] === PARTS_MARK) return []
    const calls: CallInSlot[] = []
    for (const [number, section] of decodeSections(payload).entries()) {
      if (section.kind !== 'commands') continue
      for (const [at, command] of section.commands.entries()) {
        const slot = slotOf(command.key)
        const database = this.#slots.get(slot)?.database
        const answer = answers[number]?.[at]
        const name = `${section.session.group}.${section.session.version}/${command.sequence}`
        if (database === undefined || answer?.type !== 'applied' || this.#nativeNames.has(name)) continue
        this.#nativeNames.add(name)
        // The port repeats such a write as a program.
        if (answer.result.type === 'notANumber') continue
        this.counts['native writes in order'] += 1
        calls.push({ slot, commands: [wordsOf(command, database)], isTransaction: false })
      }
    }
    return calls
  }

  #groupOf(number: number): Group {
    return this.#groups.getOrInsertComputed(number, () => ({
      shard: new ReferenceShard(number),
      proposals: [],
    }))
  }
}

function callsOf(body: Uint8Array, result: ProgramResult | null, slot: number): CallInSlot[] {
  if (result?.status !== 'replied') return []
  const bundle = decodeBundle(body)
  if (bundle !== null) {
    const results = decodeBundleReply(result.reply) ?? []
    return bundle.flatMap((one, at) => callsOf(one.body, results[at] ?? null, slotOf(one.key)))
  }
  const { replyCount } = new ReplyCursor(result.reply)
  if (replyCount === null) return []
  const { commands, isTransaction } = decodeProgram(body)
  return [
    { slot, isTransaction, commands: commands.slice(0, replyCount).map(({ argv }) => argv.map(textOf)) },
  ]
}

/** Returns the Redis command that the port sends as this native write. */
function wordsOf(command: Command, database: number): Words {
  const key = textOf(command.key.subarray(prefixOf(database).length))
  if (command.op === 'set') return ['SET', key, textOf(redisStringOf(command.value))]
  if (command.op === 'incr') return ['INCRBY', key, String(command.by)]
  if (command.op === 'touch') return ['PEXPIRE', key, String(command.ttl)]
  return [command.op.toUpperCase(), key]
}

export const textOf = (bytes: Uint8Array): string => Buffer.from(bytes).toString('latin1')
