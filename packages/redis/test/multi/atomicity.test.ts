// MULTI, scripts and commands about several keys, compared with a sequential model while others write and operations fail.
import { isDeepStrictEqual } from 'node:util'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { modelClient } from '../support/model-client.ts'
import { type Fault, ModelStore, places, slotOfName, type State } from '../support/model-store.ts'

const TAGS = ['{x}', '{y}']
const SLOTS = TAGS.map(slotOfName)
const NAMES = ['a', 'b', 'c']
/** Fails after a write and a message if the second key holds no number. */
const TRANSFER = `redis.call('decr', KEYS[1]) redis.call('publish', 'moved', KEYS[1]) return redis.call('incr', KEYS[2])`
/** Fails if only the first key exists. */
const TOTAL = `local one = redis.call('get', KEYS[1]) if not one then return 0 end return one + redis.call('get', KEYS[2])`
const ERROR = '-error'

type Words = readonly string[]

/** Runs one command after the other, as Redis does, except that a script that fails changes nothing. */
class Model {
  readonly state: Map<string, unknown>
  readonly messages: string[] = []

  constructor(state: State) {
    this.state = new Map(state)
  }

  run([name, ...given]: Words): unknown {
    const keys = keysOf([name ?? '', ...given])
    const [one = '', other = ''] = keys
    const { state } = this
    const text = (key: string) => (state.has(key) ? String(state.get(key)) : null)
    switch (name) {
      case 'mget':
        return keys.map(text)
      case 'exists':
        return keys.filter((key) => state.has(key)).length
      case 'del':
        return keys.filter((key) => state.delete(key)).length
      case 'mset':
        for (const [at, key] of keys.entries()) state.set(key, Number(given[2 * at + 1]))
        return 'OK'
      case 'rename': {
        const value = state.get(one)
        if (value === undefined) return ERROR
        state.delete(one)
        state.set(other, value)
        return 'OK'
      }
      case 'select':
        return 'OK'
      default:
        break
    }
    if (keys.some((key) => typeof state.get(key) === 'string'))
      return given[0] === TOTAL && !state.has(one) ? 0 : ERROR
    if (given[0] === TOTAL)
      return state.has(one) ? (state.has(other) ? Number(text(one)) + Number(text(other)) : ERROR) : 0
    state.set(one, Number(text(one)) - 1)
    state.set(other, Number(text(other)) + 1)
    this.messages.push(given[2] ?? '')
    return state.get(other)
  }
}

const keysOf = (command: Words): string[] => command.filter((word) => /^\{.\}.$/.test(word))
const spansSlots = (commands: readonly Words[]): boolean =>
  new Set(commands.flatMap(keysOf).map(slotOfName)).size > 1
const isError = (reply: unknown): reply is string => typeof reply === 'string' && /^-[a-z]/i.test(reply)
const plain = (reply: unknown): unknown => (isError(reply) ? ERROR : reply)
const inSlot = (state: State, slot: number): State =>
  new Map([...state].filter(([name]) => slotOfName(name) === slot))

const name = fc.constantFrom(...NAMES)
const tag = fc.oneof({ arbitrary: fc.constant('{x}'), weight: 12 }, fc.constant('{y}'))
/** Most commands stay in one slot. */
const keys = fc.array(
  fc.tuple(tag, name).map((parts) => parts.join('')),
  { minLength: 1, maxLength: 4 },
)
const pair = fc.tuple(tag, name, name).map(([both, one, other]) => [both + one, both + other])
const aboutKeys: fc.Arbitrary<Words> = fc.oneof(
  fc.tuple(fc.constantFrom('mget', 'exists', 'del'), keys).map((words) => words.flat()),
  fc.tuple(keys, fc.nat(50)).map(([all, value]) => ['mset', ...all.flatMap((key) => [key, String(value)])]),
  fc
    .tuple(fc.constantFrom(TRANSFER, TOTAL), pair)
    .map(([script, both]) => [script === TOTAL ? 'eval_ro' : 'eval', script, '2', ...both]),
  pair.map((both) => ['rename', ...both]),
)
const transactionOf = (...others: readonly Words[]) =>
  fc.array(fc.oneof(aboutKeys, aboutKeys, fc.constantFrom(...others)), { minLength: 1, maxLength: 6 })

const stored = fc.oneof(fc.nat(50), fc.constantFrom(undefined, undefined, undefined, 'text'))
/** Another client writes or deletes all keys of a slot at one moment. If it treats them alike, a torn read shows a state that never was. */
const write = fc
  .tuple(tag, fc.oneof(fc.tuple(stored), fc.tuple(stored), fc.tuple(stored, stored, stored)))
  .map(([all, values]) => NAMES.map((one, at) => [all + one, values[at % values.length]] as const))
const fault = fc.constantFrom<Fault>('refused', 'request lost', 'answer lost')
/** What happens before each of the port's first operations. */
const events = fc.array(
  fc.oneof({ arbitrary: write, weight: 6 }, { arbitrary: fc.constant(null), weight: 6 }, fault),
  { maxLength: 10, size: 'max' },
)
const start = fc.array(write, { minLength: 2, maxLength: 4 }).map((writes) => writes.flat())

/** Returns the states of a slot that a reply may show: the state before its commit, or without a commit any state since the request. */
function momentsOf(store: ModelStore, slot: number): State[] {
  const commit = store.commits.find((one) => one.slot === slot)
  const states = commit === undefined ? store.history.slice(1) : store.history.slice(commit.at - 1, commit.at)
  return states.map((state) => inSlot(state, slot))
}

/** Returns true if the commands, run on this state, give the replies and the commits of all slots without a fault. */
function explains(
  before: State,
  commands: readonly Words[],
  replies: readonly unknown[],
  store: ModelStore,
): boolean {
  const model = new Model(before)
  const repliesFit = commands.every((command, at) => {
    const expected = model.run(command)
    if (keysOf(command).some((key) => store.failedSlots.has(slotOfName(key)))) return isError(replies[at])
    // A failed EXEC has no reply for SELECT.
    return keysOf(command).length === 0 || isDeepStrictEqual(plain(replies[at]), expected)
  })
  const commitsFit = SLOTS.every((slot) => {
    const commit = store.commits.find((one) => one.slot === slot)
    if (commit === undefined && store.failedSlots.has(slot)) return true
    const after = commit === undefined ? before : (store.history[commit.at] ?? before)
    return isDeepStrictEqual(inSlot(model.state, slot), inSlot(after, slot))
  })
  return repliesFit && commitsFit
}

describe.each(places)('with reads at the %s', (place) => {
  it.each([
    ['a command', aboutKeys.map((command) => [command]), false],
    ['a script', pair.map((both) => [['eval_ro', TOTAL, '2', ...both]]), false],
    ['MULTI', transactionOf(['select', '0']), true],
  ])(
    '%s of one slot sees one snapshot, commits at most once and never denies a commit, and one of two slots is refused whole',
    async (_, sent, isMulti) => {
      await fc.assert(
        fc.property(start, sent, events, async (first, commands, happenings) => {
          const store = new ModelStore(place)
          store.write(first)
          const left = [...happenings]
          store.interfere = () => {
            const event = left.shift() ?? null
            if (!Array.isArray(event)) return event
            store.write(event)
            return null
          }
          const { send, multi } = modelClient(store)
          const reply = await (isMulti ? multi(...commands) : send(...commands.flat()))
          const replies = isMulti && Array.isArray(reply) ? reply : commands.map(() => reply)

          const committed = store.commits.map(({ slot }) => slot)
          const isRefused = typeof reply === 'string' && /^-(?:CROSSSLOT|EXECABORT) /.test(reply)
          expect(isRefused).toBe(spansSlots(commands))
          expect(committed.length).toBeLessThanOrEqual(isRefused ? 0 : 1)
          if (isRefused) return
          const denied = commands.filter(
            ([word], at) =>
              word !== 'mget' && word !== 'exists' && /TIMEOUT.*nothing was done/.test(String(replies[at])),
          )
          expect(denied.flatMap(keysOf).filter((key) => committed.includes(slotOfName(key)))).toEqual([])
          const [xs = [], ys = []] = SLOTS.map((slot) => momentsOf(store, slot))
          const moments = xs.flatMap((x) => ys.map((y) => new Map([...x, ...y])))
          const isExplained = moments.some((moment) => explains(moment, commands, replies, store))
          expect({ replies, isExplained }).toEqual({ replies, isExplained: true })
        }),
        { numRuns: place === 'leader' ? 150 : 400 },
      )
    },
  )

  it('MULTI answers, writes and publishes as if its commands ran one after the other', async () => {
    const sent = transactionOf(['select', '0']).filter((commands) => !spansSlots(commands))
    await fc.assert(
      fc.property(start, sent, async (first, commands) => {
        const store = new ModelStore(place)
        store.write(first)
        const model = new Model(store.state)
        const { multi, messages } = modelClient(store)
        const replies = (await multi(...commands)) as unknown[]
        expect(replies.map(plain)).toEqual(commands.map((command) => model.run(command)))
        expect([store.state, messages]).toEqual([model.state, model.messages])
      }),
      { numRuns: 400 },
    )
  })
})
