// Sends the programs of a batch in bundles, and sends alone what a bundle has not run (docs/internals/programs.md, "Bundles").
//
// The Redis port sends the commands of its connections in this way, and the client its calls on collections. When a bundle is sent again, its skipped programs keep their places, so a stored reply fits every attempt.
import {
  type BundledProgram,
  bundleLimits,
  type BundleResults,
  decodeBundleReply,
  encodeBundle,
  mapKeyOf,
  type Program,
  type ProgramResult,
  QuorateError,
  REFUSED,
  type Refused,
  type SharedProgram,
  slotOf,
} from '@quorate/protocol'
import { asError, type Timers } from '@quorate/runtime'

export type ProgramEnd = ProgramResult | Error

/** Programs of one slot that must run in their order. Either all are read-only, or none is. */
export interface ProgramSequence {
  readonly type: 'programs'
  readonly programs: readonly [Program, ...Program[]]
  /** Gets the ends of the first programs, and at least one. The others have had no effect. */
  readonly resolve: (ends: readonly ProgramEnd[]) => void
  /** Set once the call has been put into a further bundle. */
  deadline?: Deadline
}

/** Runs a program or a bundle. `calls` has the sequences from which it was made. A program that is no bundle is the first of its sequence. */
export interface BundleSender {
  runProgram(bundle: SharedProgram, calls: readonly ProgramSequence[]): Promise<ProgramResult | Refused>
  runProgram(program: Program, calls: readonly ProgramSequence[]): Promise<ProgramResult>
}

interface Deadline {
  hasPassed: boolean
}

/** A bundle ends before this size (1 MiB), which is half of what a node accepts. */
export const BUNDLE_BYTES_MAX = 1_048_576
/** The framing of a program in a bundle. */
const PROGRAM_BYTES = 7
/** Each bundle has a deadline of its own, so a write that keeps waiting behind slow scripts needs another (rule 19). */
const RESEND_MS_MAX = 5_000

const awaitsReply = ({ programs }: ProgramSequence): boolean =>
  programs.some((one) => one.awaitsReply?.() === true)

const outlastsDeadline = ({ programs }: ProgramSequence): boolean =>
  programs.some((one) => one.awaitsReply !== undefined)

const bytesOf = ({ programs }: ProgramSequence): number =>
  programs.reduce((sum, { key, body }) => sum + PROGRAM_BYTES + key.length + body.length, 0)

export class Bundles {
  readonly #client: BundleSender
  readonly #timers: Timers
  readonly #requeue: (calls: readonly ProgramSequence[]) => void

  /** `requeue` gets the writing calls that the leader has not come to. */
  constructor(client: BundleSender, timers: Timers, requeue: (calls: readonly ProgramSequence[]) => void) {
    this.#client = client
    this.#timers = timers
    this.#requeue = requeue
  }

  /** The calls belong to one shard, and either all are read-only, or none is. The promises never reject. */
  send(calls: readonly ProgramSequence[]): Promise<void>[] {
    // A bundle with a pop is resent for minutes, and would apply other writes long after their deadlines.
    const kinds = [calls.filter(outlastsDeadline), calls.filter((call) => !outlastsDeadline(call))]
    return kinds
      .flatMap((some) => splitBySize(inOrderForLanes(some)))
      .map((some) =>
        some.length === 1 && some[0].programs.length === 1
          ? this.#sendAlone(some[0])
          : this.#sendBundle(some),
      )
  }

  /** `discardedUs` is the work of the program's run in a bundle that had no room for its result. */
  #sendAlone(call: ProgramSequence, discardedUs = 0): Promise<void> {
    const { programs, resolve } = call
    return this.#client.runProgram(programs[0], [call]).then(
      (result) =>
        resolve([
          discardedUs === 0 ? result : { ...result, workUs: [(result.workUs?.[0] ?? 0) + discardedUs] },
        ]),
      (error: unknown) => resolve([asError(error)]),
    )
  }

  async #sendBundle(calls: Calls): Promise<void> {
    const skipped: Skipped = new Map()
    let results: BundleResults | Refused
    let workUs: ProgramResult['workUs']
    try {
      const result = await this.#client.runProgram(bundleOf(calls, skipped), calls)
      if (result !== REFUSED) workUs = result.workUs
      results = resultsOf(result)
    } catch (error) {
      for (const { programs, resolve } of calls) resolve(programs.map(() => asError(error)))
      return
    }
    const unreached: ProgramSequence[] = []
    let at = 0
    for (const call of calls) {
      const firstUs = workUs?.[at]
      const own = results === REFUSED ? [] : results.slice(at, (at += call.programs.length))
      const ran = own.filter((result) => result !== null)
      if (ran.length > 0) call.resolve(ran)
      else if (skipped.has(call) || call.deadline?.hasPassed === true)
        call.resolve([skipped.get(call) ?? deadlinePassed()])
      else if (results !== REFUSED && own.length === 0) unreached.push(call)
      // The cause may last, as a frozen slot or a full shard does, so the next batch does not wait for this call.
      else void this.#sendAlone(call, firstUs)
    }
    if (unreached.length > 0) this.#sendAgain(unreached, calls.length - unreached.length)
  }

  /** The leader has ended a bundle after `reached` calls, for their work or the size of their replies. */
  #sendAgain(calls: readonly ProgramSequence[], reached: number): void {
    if (calls[0]?.programs[0].isReadOnly === true) {
      // Several bundles share a read round, whereas each further batch would need its own.
      const size = Math.max(1, reached)
      for (let at = 0; at < calls.length; at += size) void this.send(calls.slice(at, at + size))
      return
    }
    let deadline: Deadline | undefined
    for (const call of calls) call.deadline ??= deadline ??= newDeadline(this.#timers)
    this.#requeue(calls)
  }
}

/** A bundle is also refused if it exceeds a limit as a whole. */
const resultsOf = (result: ProgramResult | Refused): BundleResults | Refused =>
  result === REFUSED || result.status !== 'replied'
    ? REFUSED
    : (decodeBundleReply(result.reply, result.workUs) ?? REFUSED)

type Calls = [ProgramSequence, ...ProgramSequence[]]
/** The calls that further attempts leave out, each with its error in case no earlier attempt has run it. No call ever leaves this map. */
type Skipped = Map<ProgramSequence, Error>

/**
 * Makes neighbours of the calls of each slot, and among them of each key, because only neighbours share a lane at the leader. Calls that
 * are sent again stay in front, or the new calls of a busy slot would overtake them for ever.
 */
function inOrderForLanes(calls: readonly ProgramSequence[]): readonly ProgramSequence[] {
  if (calls.length <= 2 || calls[0]?.programs[0].isReadOnly === true) return calls
  const ordered: ProgramSequence[] = []
  const slots = new Map<number, ProgramSequence[]>()
  for (const call of calls)
    if (call.deadline !== undefined) ordered.push(call)
    else slots.getOrInsert(slotOf(call.programs[0].key), []).push(call)
  for (const ofSlot of slots.values())
    for (const ofKey of Map.groupBy(ofSlot, ({ programs }) => mapKeyOf(programs[0].key)).values())
      ordered.push(...ofKey)
  return ordered
}

function splitBySize(calls: readonly ProgramSequence[]): Calls[] {
  const bundles: Calls[] = []
  let [bytes, count] = [Infinity, 0]
  for (const call of calls) {
    const more = bytesOf(call)
    if (bytes + more > BUNDLE_BYTES_MAX || count + call.programs.length > bundleLimits.programs) {
      bundles.push([call])
      bytes = count = 0
    } else bundles.at(-1)?.push(call)
    bytes += more
    count += call.programs.length
  }
  return bundles
}

/**
 * Before each attempt, the aborted calls join `skipped`. At each deadline, so do the calls whose connections have ended, so that no later
 * attempt pops an element for them.
 */
function bundleOf(calls: Calls, skipped: Skipped): SharedProgram {
  const encode = (): Uint8Array => {
    const bundled: BundledProgram[] = []
    for (const call of calls) {
      const isSkipped = skipped.has(call)
      for (const program of call.programs)
        bundled.push({
          key: program.key,
          body: program.body,
          followsPrevious: program !== call.programs[0],
          isSkipped,
        })
    }
    return encodeBundle(bundled)
  }
  const [{ key, isReadOnly }] = calls[0].programs
  let body = encode()
  /** Returns true if a call is left. */
  const skip = (isUnwanted: (call: ProgramSequence) => boolean, errorOf: () => Error): boolean => {
    const { size } = skipped
    for (const call of calls) if (!skipped.has(call) && isUnwanted(call)) skipped.set(call, errorOf())
    if (skipped.size > size) body = encode()
    return skipped.size < calls.length
  }
  return {
    key,
    body,
    isReadOnly,
    isShared: true,
    laterBody: () => body,
    isAborted: (isOpen) => !skip(({ programs }) => programs[0].isAborted?.(isOpen) === true, aborted),
    awaitsReply: outlastsDeadline(calls[0])
      ? () => skip((call) => !awaitsReply(call), deadlinePassed)
      : undefined,
  }
}

function newDeadline(timers: Timers): Deadline {
  const deadline = { hasPassed: false }
  timers.after(RESEND_MS_MAX, () => (deadline.hasPassed = true)).keepAlive?.(false)
  return deadline
}

const aborted = (): Error => new QuorateError('ABORTED', 'not-done', 'the operation was aborted')
const deadlinePassed = (): Error => new QuorateError('TIMEOUT', 'not-done', 'the deadline passed')
