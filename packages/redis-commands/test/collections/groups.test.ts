// What consumer groups store and read. Their replies are compared with those of Redis in packages/redis/suite/answers.
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { MapReply, type Reply } from '@quorate/protocol'
import { decodeHead, trailerOf } from '../../src/formats/head.ts'
import { exceededLimit, MemoryHost, shown } from '../memory-host.ts'
import { GroupModel } from './group-model.ts'
import { checkRows, rowsOf } from './rows.ts'

const KEY = '{a}'
const hostWith = (pageBytes: number): MemoryHost => Object.assign(new MemoryHost(), { pageBytes })
const headOf = (host: MemoryHost): Buffer =>
  rowsOf(host).find(({ name }) => name === KEY)?.value ?? Buffer.alloc(0)

/** Shows a map as its pairs, and every integer as a number. */
function plain(reply: unknown): unknown {
  if (reply instanceof MapReply) return plain(reply.entries)
  if (Array.isArray(reply)) return reply.map(plain)
  return typeof reply === 'bigint' ? Number(reply) : shown(reply as Reply)
}

const send = (host: MemoryHost, ...words: readonly (string | number)[]): unknown =>
  plain(host.send(...words.map(String)))
const read = (consumer: string, ...options: readonly string[]): string[] => [
  'XREADGROUP',
  'GROUP',
  'g',
  consumer,
  ...options,
]

/** Returns a stream of `length` entries, which the group `g` has yet to read. */
function streamOf(length: number, pageBytes = 2_048): MemoryHost {
  const host = hostWith(pageBytes)
  const adds = Array.from({ length }, (_, at) => ['XADD', KEY, String(at + 1), 'job', 'x'])
  host.run([['XGROUP', 'CREATE', KEY, 'g', '0', 'MKSTREAM'], ...adds], { isTransaction: true })
  return host
}

const kinds =
  'add add add read read read noack history ack ack claim autoclaim xdel trim setid delconsumer destroy copy'
const step = fc.record({
  kind: fc.constantFrom(...kinds.split(' ')),
  name: fc.constantFrom('g', 'g', 'g', '', 'long'.repeat(30)),
  consumer: fc.constantFrom('a', 'ab', '', 'c'.repeat(100)),
  count: fc.integer({ min: 1, max: 25 }),
  /** Distances from the last id. */
  backs: fc.array(fc.nat(60), { minLength: 1, maxLength: 12 }),
})
type Step = typeof step extends fc.Arbitrary<infer Value> ? Value : never

/** Runs the step on both, and returns the two replies. */
function runStep(
  host: MemoryHost,
  model: GroupModel,
  { kind, name, consumer, count, backs }: Step,
): [unknown, unknown] {
  const group = model.groups.get(name)
  if (group === undefined) {
    model.create(name)
    return [send(host, 'XGROUP', 'CREATE', KEY, name, 0, 'MKSTREAM'), 'OK']
  }
  const ids = backs.map((back) => Math.max(0, model.lastId - back))
  const [id = 0] = ids
  const readAs = (...options: (string | number)[]): unknown =>
    send(host, 'XREADGROUP', 'GROUP', name, consumer, 'COUNT', count, ...options)
  switch (kind) {
    case 'add':
      return [
        backs.map((back, at) => send(host, 'XADD', KEY, model.lastId + 1 + at, 'job', back)),
        backs.map((back) => model.add(String(back))),
      ]
    case 'read':
    case 'noack': {
      const entries = model.readNew(group, consumer, count, kind === 'read')
      return [
        readAs(...(kind === 'read' ? [] : ['NOACK']), 'STREAMS', KEY, '>'),
        entries.length === 0 ? null : [[KEY, entries]],
      ]
    }
    case 'history':
      return [readAs('STREAMS', KEY, id), [[KEY, model.readHistory(group, consumer, id, count)]]]
    case 'ack':
      return [send(host, 'XACK', KEY, name, ...ids), ids.filter((one) => group.pending.delete(one)).length]
    case 'claim':
      return [
        send(host, 'XCLAIM', KEY, name, consumer, count - 1, ...ids),
        model.claim(group, consumer, count - 1, ids),
      ]
    case 'autoclaim':
      return [
        send(host, 'XAUTOCLAIM', KEY, name, consumer, count, id, 'COUNT', ids.length),
        model.autoClaim(group, consumer, count, id, ids.length),
      ]
    case 'xdel':
      return [send(host, 'XDEL', KEY, id), Number(model.entries.delete(id))]
    case 'trim':
      return [send(host, 'XTRIM', KEY, 'MAXLEN', 3 * count), model.trim(3 * count)]
    case 'setid':
      group.lastDelivered = id
      return [send(host, 'XGROUP', 'SETID', KEY, name, id), 'OK']
    case 'delconsumer':
      return [send(host, 'XGROUP', 'DELCONSUMER', KEY, name, consumer), model.deleteConsumer(group, consumer)]
    case 'destroy':
      return [send(host, 'XGROUP', 'DESTROY', KEY, name), Number(model.groups.delete(name))]
    default:
      return [
        [send(host, 'COPY', KEY, '{a}copy'), send(host, 'RENAME', '{a}copy', KEY)],
        [1, 'OK'],
      ]
  }
}

it('groups on tiny pages answer as a model does, and leave no record or page behind', async () => {
  await fc.assert(
    fc.property(
      fc.array(step, { minLength: 60, maxLength: 90 }),
      fc.constantFrom(64, 200),
      (steps, pageBytes) => {
        const [host, model] = [hostWith(pageBytes), new GroupModel()]
        let garbage = 0
        for (const each of steps) {
          model.now = host.now += 1
          const [actual, expected] = runStep(host, model, each)
          expect(actual).toEqual(expected)
          expect(trailerOf(decodeHead(headOf(host))).index.length).toBe(model.records)
          // Only a replaced or rebuilt stream leaves pages to the collector.
          if (each.kind === 'copy' || each.kind === 'trim') garbage = checkRows(host)
        }
        expect(checkRows(host)).toBe(garbage)
        for (const [name, group] of model.groups) {
          const owners = [...group.consumers].toSorted()
          const lists = owners.map((owner) => model.listPending(group, owner))
          expect(send(host, 'XPENDING', KEY, name, '-', '+', 9_999)).toEqual(model.listPending(group))
          expect(owners.map((owner) => send(host, 'XPENDING', KEY, name, '-', '+', 9_999, owner))).toEqual(
            lists,
          )
          expect(send(host, 'XINFO', 'CONSUMERS', KEY, name)).toEqual(
            owners.map((owner, at) => [
              ['name', owner],
              ['pending', lists[at]?.length],
              ['idle', expect.any(Number)],
              ['inactive', expect.any(Number)],
            ]),
          )
        }
      },
    ),
    { numRuns: 10 },
  )
})

it('a stream whose last group is destroyed has the bytes of a stream that never had one', () => {
  const [host, plainHost] = [streamOf(3), hostWith(2_048)]
  for (const id of [1, 2, 3]) send(plainHost, 'XADD', KEY, id, 'job', 'x')
  host.send(...read('a', 'STREAMS', KEY, '>'))
  expect(rowsOf(host)).not.toEqual(rowsOf(plainHost))
  send(host, 'XGROUP', 'DESTROY', KEY, 'g')
  expect(rowsOf(host)).toEqual(rowsOf(plainHost))
})

it('a trim that rewrites the stream under a new id keeps its groups', () => {
  const host = streamOf(600, 64)
  host.send(...read('a', 'COUNT', '5', 'STREAMS', KEY, '>'))
  const pending = send(host, 'XPENDING', KEY, 'g', '-', '+', 10)
  expect(send(host, 'XTRIM', KEY, 'MAXLEN', 2)).toBe(598)
  expect(checkRows(host)).toBeGreaterThan(100)
  expect(pending).toHaveLength(5)
  expect(send(host, 'XPENDING', KEY, 'g', '-', '+', 10)).toEqual(pending)
})

it('a known consumer that finds nothing writes nothing', () => {
  const host = streamOf(1)
  host.send(...read('a', 'NOACK', 'STREAMS', KEY, '>'))
  host.now += 1_000
  host.isReadOnly = true
  expect(send(host, ...read('a', 'STREAMS', KEY, '>'))).toBeNull()
  expect(send(host, ...read('a', 'STREAMS', KEY, '0'))).toEqual([[KEY, []]])
  expect(send(host, 'XAUTOCLAIM', KEY, 'g', 'a', 0, 0)).toEqual(['0-0', [], []])
})

it('XREADGROUP without a count delivers a long stream in ordinary programs, and its later commands read few pages', () => {
  const host = streamOf(2_500)
  const pendingCount = (): unknown => (send(host, 'XPENDING', KEY, 'g') as unknown[])[0]
  host.send(...read('a', 'STREAMS', KEY, '>'))
  expect(pendingCount()).toBe(2_000)
  host.send(...read('b', 'COUNT', '499', 'STREAMS', KEY, '>'))
  expect(host.entries.size).toBeGreaterThan(100)
  const readRow = host.read.bind(host)
  for (const words of [
    ['XACK', KEY, 'g', '700'],
    ['XPENDING', KEY, 'g', '-', '+', '10', 'b'],
    read('c', 'STREAMS', KEY, '>'),
  ]) {
    let rows = 0
    host.read = (key) => {
      rows += 1
      return readRow(key)
    }
    expect(host.send(...words)).not.toEqual(expect.stringMatching(/^-/))
    expect(rows).toBeLessThan(20)
  }
})

it.each([
  ['few', 12, 288],
  ['most', 288, 12],
])(
  'DELCONSUMER of a consumer with %s of the pending entries keeps those of the other',
  (consumer, count, rest) => {
    const host = streamOf(300, 200)
    for (let turn = 0; turn < 12; turn += 1) {
      host.send(...read('few', 'COUNT', '1', 'STREAMS', KEY, '>'))
      host.send(...read('most', 'COUNT', '24', 'STREAMS', KEY, '>'))
    }
    const kept = send(host, 'XPENDING', KEY, 'g', '-', '+', 300, consumer === 'few' ? 'most' : 'few')
    expect(send(host, 'XGROUP', 'DELCONSUMER', KEY, 'g', consumer)).toBe(count)
    expect(kept).toHaveLength(rest)
    expect(send(host, 'XPENDING', KEY, 'g', '-', '+', 300)).toEqual(kept)
    expect(checkRows(host)).toBe(0)
  },
)

it("XPENDING filters 30,000 entries of one consumer within an ordinary program's work, and needs few fetches", () => {
  const host = streamOf(1)
  const fill =
    "for id = 2, 30000 do redis.call('XADD', KEYS[1], id, 'a', 'b') end return #redis.call(unpack(ARGV))"
  expect(send(host.enlarge(), 'EVAL', fill, 1, KEY, ...read('a', 'STREAMS', KEY, '>'))).toBe(1)
  host.large = null
  const fetched = new Set<string>()
  const missed: string[] = []
  host.read = (key) => {
    const name = Buffer.from(key).toString('latin1')
    if (!fetched.has(name)) missed.push(name)
    return fetched.has(name) ? (host.entries.get(name) ?? null) : null
  }
  let [runs, reply]: [number, unknown] = [0, null]
  do {
    for (const name of missed.splice(0)) fetched.add(name)
    reply = send(host, 'XPENDING', KEY, 'g', 'IDLE', 1, '-', '+', 1_000, 'a')
    runs += 1
  } while (missed.length > 0)
  expect(reply).toEqual([])
  expect(runs).toBeLessThan(30)
})

it('an XAUTOCLAIM that finds only large entries that are not idle returns its cursor after 16 MiB', () => {
  const host = streamOf(0)
  for (let id = 1; id <= 20; id += 1) {
    send(host, 'XADD', KEY, id, 'job', 'x'.repeat(1_000_000))
    host.send(...read('a', 'STREAMS', KEY, '>'))
  }
  expect(send(host, 'XAUTOCLAIM', KEY, 'g', 'b', 1, 0, 'COUNT', 2)).toEqual(['17-0', [], []])
  expect(send(host, 'XAUTOCLAIM', KEY, 'g', 'b', 1, 17, 'COUNT', 2)).toEqual(['0-0', [], []])
})

it('a listing of 13,000 consumers needs a large program, because sorting them would hold up the node', () => {
  const host = streamOf(1)
  const fill = "for at = 1, 13000 do redis.call('XGROUP', 'CREATECONSUMER', KEYS[1], 'g', at) end"
  send(host.enlarge(), 'EVAL', fill, 1, KEY)
  const list = ['XINFO', 'CONSUMERS', KEY, 'g']
  expect(host.send(...list)).toHaveLength(13_000)
  host.large = null
  expect(exceededLimit(host.run([list]))).toBe('command_work')
})

it('a read of the history returns an entry of each stream that has one, even after the reply is full', () => {
  const host = streamOf(2)
  const full = '{a}full'
  send(host, 'XGROUP', 'CREATE', full, 'g', 0, 'MKSTREAM')
  for (const id of [1, 2, 3]) send(host, 'XADD', full, id, 'job', 'x'.repeat(700_000))
  for (const key of [full, full, KEY]) host.send(...read('a', 'STREAMS', key, '>'))
  expect(send(host, ...read('a', 'STREAMS', full, KEY, '0', '0'))).toMatchObject([
    [full, { length: 2 }],
    [KEY, [['1-0', ['job', 'x']]]],
  ])
})

it('consumers can read a stream that has reached its size limit, and count as removing', () => {
  const host = streamOf(100)
  host.collectionBytesMax = Number(send(host, 'MEMORY', 'USAGE', KEY)) - 200
  expect(send(host, 'XADD', KEY, '*', 'job', 'x')).toMatch(/^-OOM/)
  expect(host.run([read('a', 'COUNT', '1', 'STREAMS', KEY, '>')])).toMatchObject({
    removesFirst: true,
    replies: [expect.any(MapReply)],
  })
})

it('the name of a group or consumer must not exceed 64 KiB', () => {
  const host = streamOf(1)
  const name = 'n'.repeat(65_537)
  expect(send(host, 'XGROUP', 'CREATE', KEY, name, 0)).toMatch(/must not exceed 65536 bytes/)
  expect(send(host, ...read(name, 'STREAMS', KEY, '>'))).toMatch(/must not exceed 65536 bytes/)
  expect(send(host, 'XGROUP', 'CREATECONSUMER', KEY, 'g', name.slice(1))).toBe(1)
})
