// Checks that the connections of a slot got the replies of their commands run singly, in the order of the log (`command-log.ts`).
//
// A command carries no name. A reply to a write therefore needs a run of the same words between its call and its return, which explains no
// other reply. A read may not be in the log, so any state in that time may explain it.
import { isCollectionKey, type Reply } from '@quorate/protocol'
import type { KeyEvent, LoggedCall, SlotEntry, Words } from './command-log.ts'
import { type RespVersion, shownIn, type SingleCommands } from './single-commands.ts'

/** A command or transaction that a connection has sent. Scripts appear as `evalsha`, as the port sends them. */
export interface SentCommand extends LoggedCall {
  readonly isRead: boolean
  readonly version: RespVersion
  readonly callMs: number
  /** The command before it in its pipeline. */
  readonly previous: SentCommand | null
  /** `refused` if an error has promised that nothing was done. */
  end: { readonly reply: string; readonly returnMs: number } | 'refused' | 'unknown'
}

interface Run {
  /** Ascends in the order of the log. */
  readonly position: number
  readonly atMs: number
  readonly reply: Reply
}

interface Answered {
  readonly command: SentCommand
  readonly reply: string
  readonly returnMs: number
}

/** With a new element, these grow a collection in any layout of its pages. The workload adds no element twice. */
const ADDITIONS = new Set(['HSET', 'SADD', 'LPUSH', 'RPUSH'])
/** The order of these replies depends on a collection's random seed. Each pattern matches one item. */
export const UNORDERED_ITEMS: ReadonlyMap<string, RegExp> = new Map([
  ['SMEMBERS', /"[^"]*"/g],
  ['HGETALL', /"[^"]*", "[^"]*"/g],
])
const SHOWN_LENGTH = 300

/** Returns a message for each violation. `quotaBytes` is that of the slot's database, or `Infinity`. */
export function checkSerialOrder(
  reference: SingleCommands,
  entries: readonly SlotEntry[],
  sent: readonly SentCommand[],
  quotaBytes: number,
): string[] {
  const answered = sent.flatMap((command) =>
    typeof command.end === 'string' ? [] : [{ command, ...command.end }],
  )
  const replay = new Replay(
    reference,
    answered.filter(({ command }) => command.isRead),
    quotaBytes,
  )
  replay.explainReads(-Infinity, entries[0]?.atMs ?? Infinity)
  for (const [at, entry] of entries.entries()) replay.apply(entry, entries[at + 1]?.atMs ?? Infinity)
  const writes = answered.filter(({ command }) => !command.isRead)
  return [
    ...checkWrites(writes, replay.runs, sent),
    ...checkRunCounts(sent, replay.runs),
    ...replay.messages,
    ...replay.unexplainedReads.map((read) => `no state explains that ${describe(read)}`),
  ]
}

class Replay {
  readonly messages: string[] = []
  /** By `nameOf`. */
  readonly runs = new Map<string, Run[]>()
  unexplainedReads: readonly Answered[]
  readonly #reference: SingleCommands
  readonly #quotaBytes: number
  #position = 0

  constructor(reference: SingleCommands, reads: readonly Answered[], quotaBytes: number) {
    this.#reference = reference
    this.unexplainedReads = reads
    this.#quotaBytes = quotaBytes
  }

  /** The state after the entry lasts until `untilMs`. */
  apply({ atMs, clock, calls, events, pinnedBytes }: SlotEntry, untilMs: number): void {
    this.#reference.now = clock
    const expected: KeyEvent[] = []
    let endsWithAddition = false
    for (const call of calls) {
      const existed = this.#run(call, atMs)
      for (const [key, before] of existed) {
        const exists = this.#reference.read(Buffer.from(key, 'latin1')) !== null
        if (exists !== before) expected.push({ key, exists })
      }
      // An addition that replaces an expired key may shrink the database.
      if (existed.size > 0)
        endsWithAddition = call.commands.every(isAddition) && existed.values().every(Boolean)
    }
    if (endsWithAddition && pinnedBytes > this.#quotaBytes)
      this.messages.push(
        `at ${atMs}, an addition left ${pinnedBytes} bytes, above the quota of ${this.#quotaBytes}`,
      )
    const missed = events === null ? undefined : firstMissed(expected, events)
    if (missed !== undefined)
      this.messages.push(
        `at ${atMs}, watchers missed a ${missed.exists ? 'creation' : 'deletion'} of ${JSON.stringify(missed.key)}`,
      )
    this.explainReads(atMs, untilMs)
  }

  /** Returns for each key that the call has changed, whether it existed before the call. */
  #run(call: LoggedCall, atMs: number): Map<string, boolean> {
    const existed = new Map<string, boolean>()
    const record = (one: LoggedCall, reply: Reply): void =>
      void this.runs.getOrInsert(nameOf(one), []).push({ position: (this.#position += 1), atMs, reply })
    const replies = call.commands.map((words) => {
      const result = this.#reference.run(words)
      for (const [key, before] of result.existed)
        if (!isCollectionKey(Buffer.from(key, 'latin1'))) existed.getOrInsert(key, before)
      if (!call.isTransaction) record({ commands: [words], isTransaction: false }, result.reply)
      return result.reply
    })
    if (call.isTransaction) record(call, replies)
    return existed
  }

  /** Removes the reads that the present state explains, which lasts for this time. */
  explainReads(fromMs: number, untilMs: number): void {
    const replies = new Map<string, Reply>()
    this.unexplainedReads = this.unexplainedReads.filter((read) => {
      const { command, returnMs } = read
      if (command.callMs > untilMs || returnMs < fromMs) return true
      const name = nameOf(command)
      const reply = replies.getOrInsertComputed(
        name,
        () => this.#reference.run(command.commands[0] ?? []).reply,
      )
      return !isReplyOf(read, reply) && this.runs.get(name)?.some((run) => explains(run, read)) !== true
    })
  }
}

/** Each reply takes the earliest run that explains it. In the order of their returns, no reply thus takes a run that another needs more. */
function checkWrites(
  writes: readonly Answered[],
  runs: ReadonlyMap<string, readonly Run[]>,
  sent: readonly SentCommand[],
): string[] {
  const messages: string[] = []
  const taken = new Set<Run>()
  const namesakes = Map.groupBy(sent, nameOf)
  /** Only for commands whose words are unique, because the others could have swapped their runs. */
  const positions = new Map<SentCommand, number>()
  for (const write of writes.toSorted((one, other) => one.returnMs - other.returnMs)) {
    const { command } = write
    const candidates =
      runs.get(nameOf(command))?.filter((run) => !taken.has(run) && isDuring(run, write)) ?? []
    const run = candidates.find(({ reply }) => isReplyOf(write, reply))
    if (run === undefined) {
      const replies = candidates.map(({ reply }) => shortened(shownIn(command.version, reply)))
      messages.push(
        `${describe(write)}, but ${replies.length === 0 ? 'did not run' : `singly gets ${replies.join(' or ')}`}`,
      )
      continue
    }
    taken.add(run)
    if (namesakes.get(nameOf(command))?.length !== 1) continue
    positions.set(command, run.position)
    for (let earlier = command.previous; earlier !== null; earlier = earlier.previous)
      if ((positions.get(earlier) ?? 0) > run.position)
        messages.push(`${shortened(nameOf(command))} overtook ${shortened(nameOf(earlier))} in its pipeline`)
  }
  return messages
}

function checkRunCounts(sent: readonly SentCommand[], runs: ReadonlyMap<string, readonly Run[]>): string[] {
  const writes = Map.groupBy(
    sent.filter(({ isRead }) => !isRead),
    nameOf,
  )
  return [...writes].flatMap(([name, commands]) => {
    const allowed = commands.filter(({ end }) => end !== 'refused').length
    const count = runs.get(name)?.length ?? 0
    return count > allowed ? [`${shortened(name)} ran ${count} times, but at most ${allowed} may have`] : []
  })
}

/** The events may hold more, such as rewrites and expiries. */
function firstMissed(expected: readonly KeyEvent[], events: readonly KeyEvent[]): KeyEvent | undefined {
  const from = new Map<string, number>()
  return expected.find(({ key, exists }) => {
    const start = from.get(key) ?? 0
    const found = events.findIndex((one, at) => at >= start && one.key === key && one.exists === exists)
    from.set(key, found + 1)
    return found === -1
  })
}

const isAddition = ([name = '']: Words): boolean => ADDITIONS.has(name)

const nameOf = ({ commands, isTransaction }: LoggedCall): string =>
  (isTransaction ? 'MULTI ' : '') + commands.map((words) => words.join(' ')).join('; ')

const isDuring = ({ atMs }: Run, { command, returnMs }: Answered): boolean =>
  atMs >= command.callMs && atMs <= returnMs

function isReplyOf({ command, reply }: Answered, expected: Reply): boolean {
  const shown = shownIn(command.version, expected)
  const item = command.isRead ? UNORDERED_ITEMS.get(command.commands[0]?.[0] ?? '') : undefined
  if (item === undefined) return reply === shown
  const sorted = (text: string): string =>
    [text.replaceAll(item, ''), ...(text.match(item) ?? []).toSorted()].join()
  return sorted(reply) === sorted(shown)
}

const explains = (run: Run, read: Answered): boolean => isDuring(run, read) && isReplyOf(read, run.reply)

const describe = ({ command, reply, returnMs }: Answered): string =>
  `${shortened(nameOf(command))} got ${shortened(reply)} in RESP${command.version} [${command.callMs}, ${returnMs}]`

const shortened = (text: string): string =>
  text.length > SHOWN_LENGTH ? `${text.slice(0, SHOWN_LENGTH / 2)}...${text.slice(-SHOWN_LENGTH / 2)}` : text
