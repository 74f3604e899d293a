// A pipeline gives the replies, state and events of its commands sent one after the other (docs/correctness.md, rule 33).
import { createSeededRandom } from '@quorate/runtime'
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { delayCalls } from '../support/delayed-calls.ts'
import { type NodePort, startNodes } from '../support/node-ports.ts'

const RUNS = Number(process.env['REDIS_STREAMS'] ?? 25)
const ADMIN = 'first-admin-token'
/** Two keys share a hash tag, two have none, and the token may not use the last one. `@` becomes the name of the run. */
const KEYS = ['ok:{a}x@', 'ok:{a}y@', 'ok:{b}x@', 'ok:x@', 'ok:y@', 'no:{b}x@']

/** `#` becomes the number of the command, so that all values and times to live differ. */
const onKey = fc.constantFrom(
  'GET k',
  'GET k',
  'GET k',
  'STRLEN k',
  'LLEN k',
  'SET k #',
  'SET k #',
  'SET k same',
  'SET k # EX 9#00',
  'SET k # NX',
  'INCR k',
  'DEL k',
  'EXPIRE k 9#00',
)
const key = fc.constantFrom(...KEYS)
const onSeveralKeys = fc
  .tuple(fc.constantFrom('MGET', 'EXISTS', 'DEL', 'MSET'), fc.array(key, { minLength: 2, maxLength: 4 }))
  .map(([name, keys]) => [name, ...keys.map((one) => (name === 'MSET' ? `${one} #` : one))].join(' '))
const other = fc.constantFrom(
  'MSET ok:{a}written#@ 1 ok:{a}also:written#@ 1',
  'RPUSH ok:{a}pushed#@ 1',
  'PUBLISH ok:published#@ 1',
  'SELECT 0',
  'SELECT 1',
)
const onOneKey = fc
  .tuple(key, fc.array(onKey, { minLength: 1, maxLength: 6 }))
  .map(([name, texts]) => texts.map((text) => text.replace(' k', ` ${name}`)))
const group = fc.oneof(
  onOneKey,
  ...[onSeveralKeys, other].map((one) => fc.array(one, { minLength: 1, maxLength: 3 })),
)
const pipeline = fc
  .array(group, { minLength: 4, maxLength: 12, size: 'max' })
  .map((groups) => groups.flat().map((text, at) => text.replaceAll('#', String(at + 10))))

const readState = ['SELECT 0', 'SELECT 1'].flatMap((select) => [select, ...KEYS.map((one) => `GET ${one}`)])

/** An event's channel and payload. */
type Event = readonly [string, string]

/** Returns the messages, and the pushes with the same hash tag, that came before the keys of an earlier MSET in their database. */
function overtaking(events: readonly Event[]): string[] {
  const numberOf = (channel: string): number => Number(/(\d+)@$/.exec(channel)?.[1])
  const databaseOf = (channel: string): string => channel.slice(0, channel.indexOf(':'))
  return events.flatMap(([early], at) =>
    events
      .slice(at)
      .filter(([late]) => late.includes('written') && numberOf(late) < numberOf(early))
      .filter(
        ([late]) =>
          early.includes('published') || (early.includes('pushed') && databaseOf(early) === databaseOf(late)),
      )
      .map(([late]) => `${early} has overtaken ${late}`),
  )
}

it('a pipeline has the replies, state and events of single commands, despite delays, refusals and slot moves', async () => {
  const { cluster, open } = await startNodes(['n1'], 2, { redisNotify: 'KAn', tokens: { admin: ADMIN } })
  const { admin } = (await open({ token: ADMIN })).cache
  const logIn = async (name: string, prefixes: string[]): Promise<NodePort> => {
    const token = await cluster.wait(admin.createToken(name, { rights: ['read', 'write'], prefixes }))
    const port = await open({ token })
    expect(await port.ask(`AUTH ${token}`)).toEqual(['+OK'])
    return port
  }
  const subscriber = await logIn('subscriber', [])
  await subscriber.ask('PSUBSCRIBE __keyspace@*__:* ok:*')
  const [prompt, delayed] = [await logIn('prompt', ['ok:']), await logIn('delayed', ['ok:'])]
  let random = createSeededRandom(0)
  delayCalls(delayed.cache, cluster.time.timers, () => 20 * random.next() ** 3)

  let runs = 0
  const run = async (port: NodePort, batches: readonly string[][]) => {
    const name = `run${(runs += 1)}.`
    const replies: string[] = []
    for (const lines of [...batches, [...readState, 'SELECT 0']])
      replies.push(...(await port.ask(...lines.map((line) => line.replaceAll('@', name)))))
    const heard = (await subscriber.ask('PING')).map((line) => line.replace(name, '@'))
    const events = heard.flatMap((line, at): Event[] =>
      line === 'pmessage' ? [[heard[at + 2] ?? '', heard[at + 3] ?? '']] : [],
    )
    return { replies: replies.map((line) => line.replace(/^(-\w+) .*/, '$1')), events }
  }
  const byChannel = (events: readonly Event[]) => events.toSorted(([one], [two]) => one.localeCompare(two))

  let eventCount = 0
  await cluster.wait(admin.apply({ shards: { do: 'add' } }))
  const property = fc.property(fc.integer(), pipeline, async (seed, lines) => {
    random = createSeededRandom(seed)
    const actual = await run(delayed, [lines])
    const singly = lines.map((line) => [line])
    const expected = await run(prompt, singly)
    expect(actual.replies).toEqual(expected.replies)
    expect(byChannel(actual.events)).toEqual(byChannel(expected.events))
    expect(overtaking(actual.events)).toEqual([])
    eventCount += actual.events.length
  })
  await fc.assert(property, { numRuns: RUNS, endOnFailure: true })
  expect(eventCount).toBeGreaterThan(RUNS)
  expect(cluster.leader(3)?.shard(3)?.slots).toBeGreaterThan(0)
})
