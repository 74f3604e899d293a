// Searches for an order of the model's steps that explains a recorded run, as a checker of linearizability does.
import { inspect } from 'node:util'
import { comesAfter } from './call-order.ts'
import { advance, type Progress, step } from './execution.ts'
import { ClientModel } from './model.ts'
import { type CallEvent, type RecordedCall, TICK_MS, type Version } from './program.ts'
import { redisModel } from './redis-model.ts'
import { pass, type State } from './state.ts'
import { Surroundings } from './surroundings.ts'
import { tripModel } from './trip-model.ts'

export interface Disagreement {
  readonly call: RecordedCall
  readonly problem: string
}

interface Configuration {
  readonly state: State
  readonly numbers: Record<Version, number>
  /** By call. Null if the call has not begun. */
  readonly progress: readonly (Progress | null)[]
}

interface Process {
  readonly call: RecordedCall
  readonly code: () => unknown
  readonly mayBeAborted: boolean
  /** The earlier calls for which this call's steps on a key wait. */
  readonly predecessors: readonly { readonly index: number; readonly key: string }[]
}

/** Returns null if the model allows the run. Otherwise names the call at which the longest explanation fails. */
export function disagreementOf(calls: readonly RecordedCall[]): Disagreement | null {
  return new Search(calls).run()
}

class Search {
  readonly #processes: Process[] = []
  readonly #deadEnds = new Set<string>()
  #furthest: { depth: number; call: RecordedCall; expected: Set<string> } | null = null

  constructor(calls: readonly RecordedCall[]) {
    for (const call of calls) {
      const around = new Surroundings(call, calls)
      const predecessors = this.#processes.flatMap((earlier, index) =>
        earlier.call.keys.filter((key) => waits(call, earlier, key, calls)).map((key) => ({ index, key })),
      )
      this.#processes.push({
        call,
        code: codeOf(call, around),
        mayBeAborted: around.mayBeAborted,
        predecessors,
      })
    }
  }

  run(): Disagreement | null {
    const progress = this.#processes.map(() => null)
    if (this.#explains({ state: { now: 0, keys: {} }, numbers: {}, progress }, 0)) return null
    const { call = this.#process(0).call, expected = [] } = this.#furthest ?? {}
    return { call, problem: `the model expects: ${[...expected].join(', or ')}` }
  }

  #process(index: number): Process {
    return this.#processes.at(index) as Process
  }

  #explains(configuration: Configuration, depth: number): boolean {
    if (configuration.progress.every((progress) => progress?.next === null)) return true
    if (this.#deadEnds.size > 0 && this.#deadEnds.has(JSON.stringify(configuration))) return false
    for (const index of this.#candidates(configuration))
      for (const next of this.#successors(configuration, index, depth))
        if (this.#explains(next, depth + 1)) return true
    this.#deadEnds.add(JSON.stringify(configuration))
    return false
  }

  /** Returns the calls that can go on without leaving another call's next step behind its window, the most urgent first. */
  #candidates({ progress }: Configuration): number[] {
    const steps = progress.flatMap((made, index) => (made?.next ? [{ index, ...made.next }] : []))
    const deadline = Math.min(...steps.map(({ to }) => to))
    // The code before a call's first step does not depend on the state, so it runs as soon as it can.
    const beginning = progress.indexOf(null)
    if (beginning !== -1 && this.#process(beginning).call.from <= deadline) return [beginning]
    const isHeldBack = (index: number, keys: readonly string[]): boolean =>
      this.#process(index).predecessors.some(({ index: earlier, key }) => {
        const { next, passed } = progress[earlier] as Progress
        return next !== null && keys.includes(key) && !passed.includes(key)
      })
    return steps
      .filter(({ index, from, keys }) => from <= deadline && !isHeldBack(index, keys))
      .toSorted((left, right) => left.to - right.to)
      .map(({ index }) => index)
  }

  /** Yields the configurations after the call's next step, for all answers to `either`. */
  *#successors(before: Configuration, index: number, depth: number): Generator<Configuration> {
    const { call, code, mayBeAborted } = this.#process(index)
    const mismatch = (expected: Omit<CallEvent, 'at'>): void => this.#note(depth, call, expected)
    const choices: boolean[] = []
    do {
      const state = { ...before.state, keys: { ...before.state.keys } }
      const numbers = { ...before.numbers }
      const progress = advance(code, before.progress[index] ?? null, {
        call,
        mayBeAborted,
        state,
        numbers,
        choices,
        mismatch,
      })
      if (progress !== null && !(isNotDone(call) && hasWritten(before.state, state)))
        yield { state, numbers, progress: before.progress.with(index, progress) }
      while (choices.at(-1) === true) choices.pop()
      if (choices.length > 0) choices[choices.length - 1] = true
    } while (choices.length > 0)
  }

  #note(depth: number, call: RecordedCall, { name, value }: Omit<CallEvent, 'at'>): void {
    if (this.#furthest === null || depth > this.#furthest.depth)
      this.#furthest = { depth, call, expected: new Set() }
    if (this.#furthest.call === call && this.#furthest.depth === depth)
      this.#furthest.expected.add(
        `${name} ${inspect(value, { breakLength: Infinity, compact: true, depth: 3, sorted: true })}`,
      )
  }
}

function waits(
  call: RecordedCall,
  { call: earlier, predecessors }: Process,
  key: string,
  calls: readonly RecordedCall[],
): boolean {
  if (earlier.client !== call.client || earlier.inDatabase !== call.inDatabase || earlier.to < call.from)
    return false
  const hasWaited =
    predecessors.some((one) => earlier.keys.includes(one.key)) || calls.some((one) => mayHold(one, earlier))
  if (call.client !== 'redis') return comesAfter(call, earlier, key, hasWaited)
  // The cluster port keeps only the order of each key.
  return call.inDatabase === true || call.keys.length > 0
}

/** Whether one of the steps of a call with several may be a write for which the read has waited. */
const mayHold = (one: RecordedCall, read: RecordedCall): boolean =>
  /^(update|transaction|getOrSet|clear)$/.test(one.method) &&
  one.client === read.client &&
  one.from < read.from &&
  // A reload in the background writes after its call has resolved.
  (one.to > read.from || one.method === 'getOrSet') &&
  (one.method === 'clear' || one.keys.some((key) => read.keys.includes(key)))

function codeOf(call: RecordedCall, around: Surroundings): () => unknown {
  if (call.client === 'redis') return () => redisModel(call)
  if (call.client === 'clock') return () => step([], () => pass(TICK_MS))
  const model = new ClientModel(call, around)
  return () => (call.client === 'cli' ? tripModel(call, model) : model.carryOut())
}

/** A load may store its value after its caller has gone, a wait may get its lock for a moment, and a batch has an outcome for each key. */
const isNotDone = ({ method, events }: RecordedCall): boolean =>
  events.some(({ value }) => value === 'CLOSED') && !/^(getOrSet|lock|setMany|delMany)$/.test(method)

const hasWritten = (before: State, after: State): boolean =>
  Object.entries(after.keys).some(
    ([key, { history }]) => history.length > (before.keys[key]?.history.length ?? 0),
  )
