// Random pipelines of several connections share batches on a real node, and keep every promised order (docs/correctness.md, rule 33).
import { createSeededRandom } from '@quorate/runtime'
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { delayCalls } from '../support/delayed-calls.ts'
import { type NodePort, startNodes } from '../support/node-ports.ts'
import { PipelineModel, scripts } from '../support/pipeline-model.ts'

const RUNS = Number(process.env['REDIS_STREAMS'] ?? 30)

/** `x` and `y` become keys of the connection, `new` a key that no other command uses, and `n` a number that no other command uses. */
interface Template {
  readonly text: string
  readonly createsKey?: boolean
  readonly publishes?: boolean
}

const inSlot = fc.constantFrom<Template>(
  ...[
    'GET x',
    'GET y',
    'SET x n',
    'SET y n',
    'INCR x',
    'DEL x',
    'GETSET x n',
    'STRLEN x',
    'LLEN x',
    'MGET x y',
  ].map((text) => ({ text })),
  { text: `EVAL "${scripts.copy}" 2 x y` },
  { text: `EVAL "${scripts.fail}" 1 x` },
  { text: `EVAL "${scripts.createAndPublish}" 1 new n`, createsKey: true, publishes: true },
  { text: 'PUBLISH news n', publishes: true },
  { text: 'SET new 1', createsKey: true },
  { text: 'HSET new f 1', createsKey: true },
  { text: 'ZADD new 1 a', createsKey: true },
  { text: 'RPUSH new a', createsKey: true },
)
const withoutKey = fc.constantFrom<Template>(
  ...['SELECT 0', 'SELECT 1', 'SELECT 15', 'PING'].map((text) => ({ text })),
  { text: `EVAL "${scripts.publish}" 0 n`, publishes: true },
)
const unknown = fc.constant<Template>({ text: 'UNKNOWN' })
const tag = fc.constantFrom('{a}', '{b}', '{c}')
const rarely = <Value>(rare: fc.Arbitrary<Value>, usual: fc.Arbitrary<Value>, weight: number) =>
  fc.oneof(rare, { arbitrary: usual, weight })
const queued = rarely(fc.constantFrom<Template>({ text: 'UNKNOWN' }, { text: 'PING' }), inSlot, 15)

/** A command or a transaction. A command with a tag of its own makes its transaction use two slots. */
const step = fc.record({
  tag,
  isMulti: fc.constantFrom(false, false, true),
  alone: rarely(unknown, rarely(withoutKey, inSlot, 4), 30),
  queue: fc.array(fc.tuple(queued, rarely<string | null>(tag, fc.constant(null), 10)), {
    minLength: 1,
    maxLength: 3,
  }),
  replies: rarely(fc.constantFrom('SKIP', 'OFF'), fc.constant('ON'), 20),
  pauseMs: rarely(fc.constantFrom(1, 8), fc.constant(0), 6),
})
type Step = typeof step extends fc.Arbitrary<infer Value> ? Value : never

/** Something that a subscriber sees: the creation of a key, or a message. */
interface Event {
  readonly name: string
  readonly step: number
  /** Null for a message. */
  readonly slot: string | null
  /** For a message, the slot of its script or transaction if that has keys. */
  readonly from?: string
}

let numbers = 0

/** Returns the lines of each step, and the events in the order of their commands. */
function expand(steps: readonly Step[], isPlain: boolean): { lines: string[][]; events: Event[] } {
  const owner = (numbers += 1)
  const events: Event[] = []
  let database = '0'
  const slotOf = (hashTag: string): string => (isPlain ? 'one' : `${database} ${hashTag}`)
  const lines = steps.map(({ tag: common, isMulti, alone, queue, replies }, at) => {
    const commands = isMulti ? queue : [[alone, null] as const]
    const tags = commands.flatMap(([{ text }, own]) => (/ (?:x|y|new)\b/.test(text) ? [own ?? common] : []))
    const spansSlots = !isPlain && new Set(tags).size > 1
    const isAborted = spansSlots || commands.some(([{ text }]) => text === 'UNKNOWN')
    const texts = commands.map(([{ text, createsKey, publishes }, own]) => {
      const [slot, n] = [own ?? common, String((numbers += 1))]
      const words: Record<string, string> = {
        x: `${slot}x${owner}`,
        y: `${slot}y${owner}`,
        new: `${slot}new${n}`,
        n,
      }
      if (text.startsWith('SELECT')) database = text.slice(7)
      if (createsKey === true && !isAborted)
        events.push({
          name: `${slot}new${n}`,
          step: at,
          slot: slotOf(slot),
        })
      if (publishes === true && !isAborted)
        events.push({ name: n, step: at, slot: null, ...(tags[0] && { from: slotOf(tags[0]) }) })
      return text.replaceAll(/(?<= )\w+(?= |$)/g, (word) => words[word] ?? word)
    })
    const all = isMulti ? ['MULTI', ...texts, 'EXEC'] : texts
    if (replies === 'ON') return all
    return [`CLIENT REPLY ${replies}`, ...all, ...(replies === 'OFF' ? ['CLIENT REPLY ON'] : [])]
  })
  return { lines, events }
}

/**
 * A message follows all earlier events. A write follows the earlier PUBLISH commands, and the writes and messages of the earlier commands on
 * its hash tag. At the plain port, it follows all of them.
 */
const mustFollow = (later: Event, earlier: Event): boolean =>
  later.slot === null ||
  (earlier.step < later.step && (earlier.slot ?? earlier.from ?? later.slot) === later.slot)

it.each(['plain', 'cluster'])(
  'at the %s port, pipelines answer as a sequential model does, and their writes and messages keep the promised order',
  async (name) => {
    const isPlain = name === 'plain'
    const settings = () => ({ isCluster: !isPlain, lockPrefixes: null })
    const { cluster, open } = await startNodes(['n1'], 2, { redisNotify: 'En' })
    const subscriber = await open({ settings })
    await subscriber.ask('SUBSCRIBE news lost', 'PSUBSCRIBE __keyevent@*__:new')
    const { cache } = await open()
    let random = createSeededRandom(0)
    delayCalls(cache, cluster.time.timers, () => 20 * random.next() ** 3)

    const play = async (
      port: NodePort,
      steps: readonly Step[],
      lines: readonly string[][],
    ): Promise<void> => {
      for (const [at, { pauseMs }] of steps.entries()) {
        if (pauseMs > 0) await cluster.sleep(pauseMs)
        port.send(lines[at] ?? [])
      }
    }
    const pipelines = fc.array(fc.array(step, { minLength: 8, maxLength: 24, size: 'max' }), {
      minLength: 1,
      maxLength: 3,
    })
    const property = fc.property(fc.integer(), pipelines, async (seed, plans) => {
      random = createSeededRandom(seed)
      const connections = []
      for (const steps of plans)
        connections.push({ steps, port: await open({ cache, settings }), ...expand(steps, isPlain) })
      await cluster.wait(Promise.all(connections.map(({ port, steps, lines }) => play(port, steps, lines))))
      for (const { port, lines } of connections) {
        const model = new PipelineModel(isPlain)
        const replies = (await port.answers()).map((line) => line.replace(/^(-\w+) .*/, '$1'))
        expect(replies, `the replies to ${lines.flat().join('; ')}`).toEqual(
          lines.flat().flatMap((line) => model.answer(line)),
        )
      }
      const heard = await subscriber.ask('PING')
      expect(heard).not.toContain('lost')
      for (const { events, lines } of connections) {
        const positionOf = (event: Event): number => heard.indexOf(event.name)
        const faults = events.flatMap((event, at) =>
          heard.filter((one) => one === event.name).length === 1
            ? events
                .slice(0, at)
                .filter((earlier) => mustFollow(event, earlier) && positionOf(event) < positionOf(earlier))
                .map((earlier) => `${event.name} has overtaken ${earlier.name}`)
            : `${event.name} was not heard exactly once`,
        )
        expect(faults, `the events of ${lines.flat().join('; ')}`).toEqual([])
      }
    })
    await fc.assert(property, { numRuns: RUNS, endOnFailure: true })
  },
)
