// Looks that count as one moment were one.
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { isConsistentSnapshot, type KeyRead } from '../../src/keyspace/key-read.ts'

const KEYS = ['a', 'b', 'c']

interface Held {
  readonly version: number
  readonly expiresAt: number
}

/** A shard between two of its changes. */
interface State {
  readonly version: number
  readonly clock: number
  readonly held: ReadonlyMap<string, Held>
}

const key = fc.constantFrom(...KEYS)
const step = fc.oneof(
  fc.record({ op: fc.constant('set' as const), key, ttl: fc.constantFrom(0, 0, 1, 3) }),
  fc.record({ op: fc.constant('del' as const), key }),
  fc.record({ op: fc.constant('tick' as const), ms: fc.integer({ min: 1, max: 3 }) }),
  fc.record({ op: fc.constant('sweep' as const) }),
)

function after(state: State, change: typeof step extends fc.Arbitrary<infer Step> ? Step : never): State {
  const { version, clock } = state
  const held = new Map(state.held)
  if (change.op === 'tick') return { ...state, clock: clock + change.ms }
  if (change.op === 'set') {
    const expiresAt = change.ttl === 0 ? 0 : clock + change.ttl
    return { version: version + 1, clock, held: held.set(change.key, { version: version + 1, expiresAt }) }
  }
  const gone = change.op === 'del' ? [change.key] : KEYS.filter((one) => isExpired(held.get(one), clock))
  const removed = gone.filter((one) => held.delete(one)).length
  return { version: version + removed, clock, held }
}

const isExpired = (one: Held | undefined, t: number): boolean =>
  one !== undefined && one.expiresAt !== 0 && one.expiresAt <= t

/** Returns the version that a read at `t` shows; 0 for none. */
const shown = ({ held }: State, name: string, t: number): number =>
  isExpired(held.get(name), t) ? 0 : (held.get(name)?.version ?? 0)

/** A leader is ahead of the log clock, but answers nothing for which an entry would have to expire first. */
const canAnswer = ({ clock, held }: State, t: number): boolean =>
  t >= clock && [...held.values()].every((one) => isExpired(one, t) === isExpired(one, clock))

it('reads that isConsistentSnapshot accepts match one real state, even if keys were created, deleted or expired', async () => {
  const keyRead = fc.record({ key, at: fc.nat(), ahead: fc.nat(3) })
  let proved = 0
  await fc.assert(
    fc.property(
      fc.array(step, { minLength: 1, maxLength: 10 }),
      fc.array(keyRead, { minLength: 2, maxLength: 4 }),
      (steps, wanted) => {
        const first: State = { version: 5, clock: 10, held: new Map() }
        const states = [first]
        for (const one of steps) states.push(after(states.at(-1) ?? first, one))
        const reads = wanted.flatMap(({ key: name, at, ahead }) => {
          const index = at % states.length
          const state = states[index] ?? first
          const t = canAnswer(state, state.clock + ahead) ? state.clock + ahead : state.clock
          const version = shown(state, name, t)
          const expiresAt = version === 0 ? 0 : (state.held.get(name)?.expiresAt ?? 0)
          const seenAt = { epoch: 1, version: state.version, t }
          return {
            name,
            index,
            keyRead: { entry: undefined, version, expiresAt, bytes: 0, seenAt } satisfies KeyRead,
          }
        })
        const indexes = reads.map(({ index }) => index)
        const isSame = isConsistentSnapshot(reads.map((one) => one.keyRead))
        const moments = new Set(reads.map(({ keyRead: { seenAt } }) => `${seenAt.version} ${seenAt.t}`))
        expect(isSame || moments.size > 1).toBe(true)
        if (!isSame) return
        proved += 1
        const during = states.slice(Math.min(...indexes), Math.max(...indexes) + 1)
        const times = reads.map((one) => one.keyRead.seenAt.t)
        const wasSo = during.some((state) =>
          times.some(
            (t) =>
              canAnswer(state, t) && reads.every((one) => shown(state, one.name, t) === one.keyRead.version),
          ),
        )
        expect(wasSo).toBe(true)
      },
    ),
    { numRuns: 5_000 },
  )
  expect(proved).toBeGreaterThan(500)
})

it('a missing key that may have been created and deleted between two reads gives no consistent snapshot', () => {
  const seen = (version: number, at: number): KeyRead => ({
    bytes: 0,
    entry: undefined,
    version,
    expiresAt: 0,
    seenAt: { epoch: 1, version: at, t: 0 },
  })
  expect(isConsistentSnapshot([seen(0, 5), seen(7, 7), seen(0, 8)])).toBe(false)
  expect(isConsistentSnapshot([seen(0, 7), seen(7, 9)])).toBe(true)
  expect(isConsistentSnapshot([{ ...seen(0, 7), seenAt: null }])).toBe(false)
})
