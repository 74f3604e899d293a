/**
 * Clients that count in slots that move. Each does one increment after the other, and sends as many attempts as it likes by the rule of
 * docs/internals/sessions.md; they arrive late, or never.
 */
import { type Section, slotOf } from '@quorate/protocol'
import { expect } from 'vitest'
import type { ShardScenarioRun } from './run-scenario.ts'

const text = (key: string): Uint8Array => new TextEncoder().encode(key)
const never = Number.MAX_SAFE_INTEGER

/** The parts of a slot: a counter, which clients increment, and other entries, which expire or stay. */
const tags = ['{a}', '{b}', '{c}']
export const slots: readonly number[] = tags.map((tag) => slotOf(text(tag))).toSorted((a, b) => a - b)
export const counterOf = (slot: number): Uint8Array =>
  text(tags.find((tag) => slotOf(text(tag)) === slot) ?? '')
export const othersOf = (slot: number): readonly Uint8Array[] =>
  [0, 1, 2, 3].map((at) => text(`${new TextDecoder().decode(counterOf(slot))}${at}`))

interface Attempt {
  readonly to: number
  /** The name: the home shard, whose session it is, and the number there. */
  readonly home: number
  readonly sequence: number
  readonly isMarked: boolean
  readonly ackedUpTo: number
  verdict: 'flying' | 'counted' | 'MOVED' | 'SESSION_EXPIRED' | 'STALE'
  isReceived: boolean
}

/** One increment of a client. */
interface Operation {
  readonly slot: number
  readonly attempts: Attempt[]
  executions: number
  end: 'ok' | 'not-done' | 'unknown' | null
}

interface Client {
  /** As 0.1.0: it keeps its name when it asks another shard, and marks nothing. */
  readonly isOld: boolean
  readonly session: number
  /** Numbers that were given, by shard. */
  readonly sequences: number[]
  readonly operations: Operation[]
}

export type Event = () => void

/** Numbers that follow from one (mulberry32), so that equal numbers lead to equal worlds. */
export class Dice {
  #number = 0

  begin(number: number): void {
    this.#number = number
  }

  below(below: number): number {
    this.#number = (this.#number + 0x6d2b79f5) >>> 0
    let mixed = Math.imul(this.#number ^ (this.#number >>> 15), this.#number | 1)
    mixed ^= mixed + Math.imul(mixed ^ (mixed >>> 7), mixed | 61)
    return ((mixed ^ (mixed >>> 14)) >>> 0) % Math.max(1, below)
  }

  some<Item>(items: readonly Item[]): Item[] {
    const all = this.below(2) === 0
    return items.filter(() => all || this.below(2) === 0)
  }
}

export class CountingClients {
  readonly #shards: readonly ShardScenarioRun[]
  readonly #clients: readonly Client[]
  readonly #dice: Dice
  readonly #reached: Set<string>
  /** Increments that were executed, and the newest version, by slot. */
  readonly #counts = new Map(slots.map((slot) => [slot, { count: 0, version: 0 }]))

  constructor(shards: readonly ShardScenarioRun[], old: number, dice: Dice, reached: Set<string>) {
    this.#shards = shards
    this.#dice = dice
    this.#reached = reached
    this.#clients = [1, 2].map((session) => ({
      isOld: session <= old,
      session,
      sequences: shards.map(() => 0),
      operations: [],
    }))
  }

  counted(slot: number): { readonly count: number; readonly version: number } {
    return this.#counts.get(slot) ?? { count: 0, version: 0 }
  }

  /** Returns what clients can do now, and attempts that can arrive. */
  events(): Event[] {
    const events: Event[] = []
    for (const client of this.#clients) {
      const operation = client.operations.at(-1)
      if (operation === undefined || operation.end !== null)
        events.push(() => {
          const slot = slots[this.#dice.below(slots.length)] ?? 0
          client.operations.push({ slot, attempts: [], executions: 0, end: null })
        })
      else events.push(...this.#operationEvents(client, operation))
      // Also attempts of operations that have ended arrive.
      for (const each of client.operations)
        for (const attempt of each.attempts)
          if (attempt.verdict === 'flying') events.push(() => this.#deliver(client, each, attempt))
    }
    return events
  }

  #operationEvents(client: Client, operation: Operation): Event[] {
    const { attempts } = operation
    const newest = attempts.at(-1)
    const isRefused = ({ isReceived, verdict }: Attempt): boolean =>
      isReceived && verdict !== 'flying' && verdict !== 'counted'
    const mine = attempts.filter(
      ({ home, sequence }) => home === newest?.home && sequence === newest.sequence,
    )
    const isOpen = mine.some((attempt) => !isRefused(attempt))
    // A marked refusal speaks for the name.
    const isSettled =
      !isOpen ||
      (!client.isOld && mine.some((one) => one.isMarked && one.isReceived && one.verdict === 'MOVED'))
    const isExpired = mine.some(({ isReceived, verdict }) => isReceived && verdict === 'SESSION_EXPIRED')
    const send = (to: number, isNew: boolean, isMarked: boolean): void => {
      const home = isNew || newest === undefined ? to : newest.home
      const sequence = isNew || newest === undefined ? (client.sequences[to] ?? 0) + 1 : newest.sequence
      client.sequences[home] = Math.max(client.sequences[home] ?? 0, sequence)
      // All earlier names are settled, or given up. The client need not say so at once.
      const ackedUpTo = this.#dice.below(4) === 0 ? sequence - 1 : 0
      attempts.push({ to, home, sequence, isMarked, ackedUpTo, verdict: 'flying', isReceived: false })
    }
    const events: Event[] = []
    for (const to of this.#shards.keys()) {
      if (newest === undefined) events.push(() => send(to, true, false))
      else if (client.isOld) {
        if (!isOpen && isExpired) events.push(() => send(to, true, false))
        else if (!isExpired) events.push(() => send(to, false, false))
      } else if (isSettled) events.push(() => send(to, true, false))
      else if (to === newest.home) events.push(() => send(to, false, true))
    }
    for (const attempt of attempts)
      if (!attempt.isReceived && attempt.verdict !== 'flying')
        events.push(() => {
          attempt.isReceived = true
        })
    if (attempts.length > 0)
      events.push(() => {
        const isDone = attempts.some(({ isReceived, verdict }) => isReceived && verdict === 'counted')
        // Nobody gives up early what is still open.
        if (!isDone && !isSettled && this.#dice.below(9) > 0) return
        operation.end = isDone ? 'ok' : isSettled ? 'not-done' : 'unknown'
        this.#reached.add(operation.end)
      })
    return events
  }

  #deliver(client: Client, operation: Operation, attempt: Attempt): void {
    const { to, home, sequence, isMarked, ackedUpTo } = attempt
    const { slot } = operation
    const shard = this.#shards[to]
    if (shard === undefined) throw new Error(`shard ${to}`)
    const before = shard.model.lastVersion
    const command = { op: 'incr', by: 1, sequence, notAfter: never, key: counterOf(slot) } as const
    const section: Section = {
      kind: 'commands',
      group: to + 1,
      session: { group: home + 1, version: client.session },
      ackedUpTo,
      commands: [isMarked ? { ...command, settles: true } : command],
    }
    const [[answer] = []] = shard.append(this.#dice.below(40), section)
    if (answer === undefined) throw new Error('no answer')
    attempt.verdict = (answer.type === 'refused' ? answer.code : answer.result.type) as Attempt['verdict']
    this.#reached.add(`${attempt.verdict}${isMarked ? ', marked' : ''}`)
    if (shard.model.lastVersion === before) return
    operation.executions += 1
    expect(operation.executions, 'executed once').toBe(1)
    expect(operation.end, 'no effect after a definite error').not.toBe('not-done')
    const done = this.#counts.get(slot)
    if (done === undefined || answer.type !== 'applied' || answer.result.type !== 'counted')
      throw new Error('not counted')
    expect(answer.result.integer, 'no acknowledged write is lost').toBe(done.count + 1)
    expect(answer.result.version, 'versions never go back').toBeGreaterThan(done.version)
    this.#counts.set(slot, { count: answer.result.integer, version: answer.result.version })
  }
}
