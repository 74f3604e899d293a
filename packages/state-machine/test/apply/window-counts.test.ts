// A count within a window of time, as clients send it: `set` if absent with a ttl, then `incr`, in one section (protocol README,
// Section).
import type { Answer, Command, Section } from '@quorate/protocol'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { plain } from '../support/plain.ts'
import { commandsEntry, foundFor, GROUP, StateTestReplica } from '../support/replica.ts'

const key = new TextEncoder().encode('requests')
const TTL = 100

/** Returns the commands of the nth operation of a session. */
function count(operation: number, notAfter: number): readonly [Command, Command] {
  const value = { type: 'integer', integer: 0 } as const
  const begin = { op: 'set', value, condition: { type: 'ifAbsent' }, ttl: TTL } as const
  return [
    { ...begin, sequence: 2 * operation - 1, notAfter, key },
    { op: 'incr', sequence: 2 * operation, notAfter, key, by: 1 },
  ]
}

/** Session 1 counts, session 2 deletes. */
function sent(version: 1 | 2, ackedUpTo: number, ...commands: readonly Command[]): Section {
  return { kind: 'commands', group: GROUP, session: { group: GROUP, version }, ackedUpTo, commands }
}

type Step =
  | { readonly type: 'count'; readonly operation: number; readonly acked: number; readonly isLate: boolean }
  | { readonly type: 'wait'; readonly ms: number }
  | { readonly type: 'evict' | 'delete' | 'checkpoint' | 'restart' }

const step: fc.Arbitrary<Step> = fc.oneof(
  {
    weight: 4,
    arbitrary: fc.record({
      type: fc.constant('count' as const),
      operation: fc.integer({ min: 1, max: 12 }),
      acked: fc.nat(2),
      isLate: fc.nat(9).map((chance) => chance === 0),
    }),
  },
  fc.record({ type: fc.constant('wait' as const), ms: fc.nat(TTL) }),
  fc.constantFrom<Step>({ type: 'evict' }, { type: 'delete' }, { type: 'checkpoint' }, { type: 'restart' }),
)

/** A replica, beside the count that it has to show. */
class Counter {
  readonly #replica = new StateTestReplica(0)
  #clock = 1_000
  #deletions = 0
  #window = { count: 0, end: 0 }
  /** The first answers, by operation. */
  readonly #answers = new Map<number, string>()

  constructor() {
    const open: Section = { kind: 'openSession', group: GROUP, notAfter: this.#clock }
    this.#append(foundFor([key], 1), open, open)
  }

  /** Returns what is wrong after the step; null if nothing is. */
  take(now: Step): string | null {
    const wrong = now.type === 'count' ? this.#count(now) : this.#other(now)
    const entry = this.#entry()
    const [value, end] = entry === null ? [0, 0] : [plain(entry.value), entry.expiresAt]
    const { count: wanted, end: until } = this.#window
    const isRight =
      until <= this.#clock
        ? entry === null
        : end === until && value === plain({ type: 'integer', integer: wanted })
    return wrong ?? (isRight ? null : `${value} until ${end}, not ${wanted} until ${until}`)
  }

  #count({ operation, acked, isLate }: Step & { readonly type: 'count' }): string | null {
    const commands = count(operation, isLate ? this.#clock - 1 : this.#clock)
    const [begun, counted] = this.#append(sent(1, 2 * acked, ...commands))
    if (begun?.type !== counted?.type) return `one is ${begun?.type}, the other ${counted?.type}`
    if (counted?.type !== 'applied') return null
    const first = this.#answers.get(operation)
    if (first !== undefined) return first === plain(counted) ? null : 'a repetition has another answer'
    this.#answers.set(operation, plain(counted))
    if (this.#window.end <= this.#clock) this.#window = { count: 0, end: this.#clock + TTL }
    this.#window.count += 1
    return null
  }

  #other(now: Exclude<Step, { readonly type: 'count' }>): null {
    const entry = this.#entry()
    if (now.type === 'wait') {
      this.#clock += now.ms
      this.#append({ kind: 'tick', group: GROUP })
    } else if (now.type === 'checkpoint') this.#replica.checkpoint()
    else if (now.type === 'restart') this.#replica.restart()
    else if (entry !== null) {
      this.#window = { count: 0, end: 0 }
      this.#deletions += 1
      const name = { sequence: this.#deletions, notAfter: this.#clock, key }
      if (now.type === 'delete')
        this.#append(sent(2, this.#deletions - 1, { op: 'del', ...name, condition: { type: 'always' } }))
      else this.#append({ kind: 'evict', group: GROUP, victims: [{ key, version: entry.version }] })
    }
    return null
  }

  #append(...sections: readonly Section[]): readonly Answer[] {
    return this.#replica.append(commandsEntry(this.#clock, ...sections))[0] ?? []
  }

  #entry(): Extract<Extract<Answer, { type: 'applied' }>['result'], { type: 'entry' }> | null {
    const [answer] = this.#replica.read([key], this.#clock)
    return answer?.type === 'applied' && answer.result.type === 'entry' ? answer.result : null
  }
}

test('a windowed count (set if absent, then incr) applies atomically and once under retries, and always has a deadline', async () => {
  const property = fc.property(fc.array(step, { size: 'max', maxLength: 40 }), (steps) => {
    const counter = new Counter()
    expect(steps.map((now) => counter.take(now)).filter((wrong) => wrong !== null)).toEqual([])
  })
  await fc.assert(property, { numRuns: 40 })
})
