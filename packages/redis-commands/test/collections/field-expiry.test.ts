// The expiry of a hash's fields, against a model that removes each field at its deadline.
import { isCollectionKey, withShiftedDeadlines } from '@quorate/protocol'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { bytes, MemoryHost, shown } from '../memory-host.ts'

const KEY = '{a}'
const fieldsOf = (names) => ['FIELDS', String(names.length), ...names]

class Model {
  fields = new Map<string, { value: string; deadline: number }>()
  own = Infinity

  expire(now: number) {
    for (const [name, { deadline }] of this.fields) if (deadline <= now) this.fields.delete(name)
    if (this.own <= now) this.fields.clear()
    if (this.fields.size === 0) this.own = Infinity
  }

  redate(name: string, deadline: number, condition: string | null, now: number): number {
    const field = this.fields.get(name)
    if (field === undefined) return -2
    const old = field.deadline
    const holds = { NX: old === Infinity, XX: old < Infinity, GT: deadline > old, LT: deadline < old }
    if (condition !== null && !holds[condition]) return 0
    field.deadline = deadline
    if (deadline > now) return 1
    this.fields.delete(name)
    return 2
  }

  set(name: string, value: string, deadline = this.fields.get(name)?.deadline ?? Infinity): number {
    const { size } = this.fields
    return this.fields.set(name, { value, deadline }).size - size
  }
}

const someNames = fc.array(
  fc.nat(40).map((number) => `field-${number}`),
  { minLength: 1, maxLength: 12 },
)
const someMs = fc.constantFrom(0, 1, 5, 20, 100)
const step = fc.record({
  op: fc.constantFrom(
    ...'hset hsetex hsetex hsetex keepttl hpexpire hpexpire hpersist hdel hgetdel hgetex hincrby'.split(' '),
    ...'wait wait pexpire persist rename copy restore'.split(' '),
  ),
  names: someNames,
  ms: someMs,
  condition: fc.constantFrom(null, null, 'NX', 'XX', 'GT', 'LT'),
})

/** Returns the commands of a step, and the last one's reply. */
function run({ op, names, ms, condition }, model: Model, now: number): [string[][], unknown] {
  const pairs = names.flatMap((name) => [name, '1'])
  const count = String(names.length)
  const take = (deadline: number) =>
    names.map((name) => {
      const value = model.fields.get(name)?.value ?? null
      model.redate(name, deadline, null, now)
      return value
    })
  const exists = model.fields.size > 0
  switch (op) {
    case 'hset':
      return [[['HSET', KEY, ...pairs]], names.reduce((sum, name) => sum + model.set(name, '1', Infinity), 0)]
    case 'hsetex':
      for (const name of names) model.set(name, '1', now + ms)
      return [[['HSETEX', KEY, 'PX', String(ms), 'FIELDS', count, ...pairs]], 1]
    case 'keepttl':
      for (const name of names) model.set(name, '1')
      return [[['HSETEX', KEY, 'KEEPTTL', 'FIELDS', count, ...pairs]], 1]
    case 'hpexpire':
      return [
        [['HPEXPIRE', KEY, String(ms), ...(condition === null ? [] : [condition]), ...fieldsOf(names)]],
        names.map((name) => model.redate(name, now + ms, condition, now)),
      ]
    case 'hpersist':
      return [
        [['HPERSIST', KEY, ...fieldsOf(names)]],
        names.map((name) => model.redate(name, Infinity, 'XX', now) || -1),
      ]
    case 'hdel':
      return [[['HDEL', KEY, ...names]], names.filter((name) => model.fields.delete(name)).length]
    case 'hgetdel':
      return [[['HGETDEL', KEY, ...fieldsOf(names)]], take(now)]
    case 'hgetex':
      return [[['HGETEX', KEY, 'PX', String(ms), ...fieldsOf(names)]], take(now + ms)]
    case 'hincrby': {
      const sum = Number(model.fields.get(names[0])?.value ?? 0) + 1
      model.set(names[0], String(sum))
      return [[['HINCRBY', KEY, names[0], '1']], sum]
    }
    case 'pexpire':
      if (exists) model.own = now + 3 * ms
      return [[['PEXPIRE', KEY, String(3 * ms)]], Number(exists)]
    case 'persist': {
      const had = model.own < Infinity
      model.own = Infinity
      return [[['PERSIST', KEY]], Number(had)]
    }
    default:
      if (!exists) return [[['EXISTS', KEY]], 0]
      return [
        [
          [op === 'copy' ? 'COPY' : 'RENAME', KEY, '{a}b'],
          ['RENAME', '{a}b', KEY],
        ],
        'OK',
      ]
  }
}

/** Moves the clock and all deadlines, as a restore into a cluster with another log clock does. */
function shift(host: MemoryHost, model: Model, by: number) {
  host.now += by
  model.own += by
  for (const field of model.fields.values()) field.deadline += by
  const entry = host.entries.get(KEY)
  if (entry === undefined) return
  const value = { type: 'bytes', bytes: withShiftedDeadlines(by, entry.value.bytes) }
  host.entries.set(KEY, { ...entry, value, expiresAt: entry.expiresAt && entry.expiresAt + by })
}

function expectReply(host: MemoryHost, commands: string[][], reply: unknown) {
  expect(host.run(commands, { isTransaction: true }).replies.at(-1)).toEqual(reply)
}

function expectSame(host: MemoryHost, { fields, own }: Model) {
  const all = Array.from({ length: 41 }, (_, number) => `field-${number}`)
  const live = [...fields.keys()].toSorted()
  const left = (deadline?: number) =>
    deadline === undefined ? -2 : deadline === Infinity ? -1 : deadline - host.now
  expect(host.send('HPTTL', KEY, ...fieldsOf(all))).toEqual(
    all.map((name) => left(fields.get(name)?.deadline)),
  )
  expect(host.send('HMGET', KEY, ...all)).toEqual(all.map((name) => fields.get(name)?.value ?? null))
  expect(host.send('PTTL', KEY)).toBe(left(fields.size === 0 ? undefined : own))
  expect(host.send('HLEN', KEY)).toBe(fields.size)
  expect(host.send('HKEYS', KEY).toSorted()).toEqual(live)
  expect(host.send('HVALS', KEY)).toHaveLength(fields.size)
  expect(host.send('HRANDFIELD', KEY, '100').toSorted()).toEqual(live)
  expect(live).toEqual(expect.arrayContaining(host.send('HRANDFIELD', KEY, '-20')))
  expect(host.send('HSCAN', KEY, '0', 'COUNT', '100')[1]).toHaveLength(2 * fields.size)
  // Scans and counts of keys see only the entry.
  expect(host.read(bytes(KEY)) !== null).toBe(fields.size > 0)
}

test('no command shows an expired field or an empty hash, and the key keeps its own deadline', async () => {
  await fc.assert(
    fc.property(
      fc.array(step, { minLength: 10, maxLength: 30 }),
      fc.constantFrom(128, 2_048),
      (steps, pageBytes) => {
        const host = Object.assign(new MemoryHost(), { pageBytes })
        const model = new Model()
        for (const one of steps) {
          if (one.op === 'wait') host.now += one.ms
          else if (one.op === 'restore') shift(host, model, 1_000 * (one.ms - 10))
          else expectReply(host, ...run(one, model, host.now))
          model.expire(host.now)
          expectSame(host, model)
        }
      },
    ),
    { numRuns: 25 },
  )
})

test('a hash that is written for a long time stays as small as its live fields', () => {
  const host = Object.assign(new MemoryHost(), { pageBytes: 256 })
  host.send('HSET', KEY, 'lasting', '1')
  const write = (from: number) => {
    for (let at = from; at < from + 300; at += 1, host.now += 1)
      host.send('HSETEX', KEY, 'PX', '50', 'FIELDS', '1', `field-${at}`, '1')
    return host.send('MEMORY', 'USAGE', KEY)
  }
  const early = write(1_000)
  write(2_000)
  expect(write(3_000)).toBeLessThan(1.5 * early)
})

test('a write purges only a few of many expired fields, and the last live one takes the key along', () => {
  const host = new MemoryHost()
  const many = Array.from({ length: 5_000 }, (_, at) => `field-${at}`)
  host.send('HSET', KEY, 'lasting', '1', ...many.flatMap((name) => [name, '1']))
  host.send('HPEXPIRE', KEY, '10', ...fieldsOf(many))
  host.now += 10
  const { effects } = host.run([['HSET', KEY, 'lasting', '2']])
  expect(effects.filter(({ key }) => isCollectionKey(key)).length).toBeLessThan(40)
  expect(shown(host.send('HGETALL', KEY).entries)).toEqual([['lasting', '2']])
  expect(host.send('HDEL', KEY, 'lasting')).toBe(1)
  expect(host.entries.has(KEY)).toBe(false)
})

test('neighbouring HSETs remove deadlines as single ones do', () => {
  const host = new MemoryHost()
  host.send('HSETEX', KEY, 'PX', '10', 'FIELDS', '2', 'a', '1', 'b', '1')
  host.run([
    ['HSET', KEY, 'a', '2'],
    ['HSET', KEY, 'c', '2'],
  ])
  expect(host.send('HPTTL', KEY, ...fieldsOf(['a', 'b', 'c']))).toEqual([-1, 10, -1])
})

test('a string that replaces the hash with KEEPTTL gets the deadline of the key, and not of a field', () => {
  const host = new MemoryHost()
  host.send('HSETEX', KEY, 'PX', '10', 'FIELDS', '1', 'a', '1')
  host.send('SET', KEY, 'text', 'KEEPTTL')
  expect(host.send('PTTL', KEY)).toBe(-1)
})

test.each([['HGET', 'a'], ['HLEN'], ['HKEYS'], ['HTTL', 'FIELDS', '1', 'a'], ['HSCAN', '0'], ['HRANDFIELD']])(
  '%s reports the expiry that it has seen, so that the leader can commit a tick',
  (name, ...args) => {
    const seen: number[] = []
    const host = Object.assign(new MemoryHost(), { sawExpiry: (deadline: number) => seen.push(deadline) })
    host.send('HSET', KEY, 'a', '1', 'b', '1')
    host.send('HPEXPIRE', KEY, '10', 'FIELDS', '1', 'a')
    host.send(name, KEY, ...args)
    expect(seen).toEqual([])
    host.now += 15
    host.send(name, KEY, ...args)
    expect(Math.max(...seen)).toBe(host.now - 5)
  },
)

test('a restored entry that outlasts its last field is missing', () => {
  const host = new MemoryHost()
  host.send('HSETEX', KEY, 'PX', '10', 'FIELDS', '1', 'a', '1')
  host.entries.set(KEY, { ...host.entries.get(KEY), expiresAt: host.now + 20 })
  host.now += 10
  expect(host.send('EXISTS', KEY)).toBe(0)
})

test('a made-up head whose deadlines have passed is missing, even if its entry never expires', () => {
  const host = new MemoryHost()
  host.send('HSETEX', KEY, 'PX', '10', 'FIELDS', '1', 'a', '1')
  host.entries.set(KEY, { ...host.entries.get(KEY), expiresAt: 0 })
  host.now += 10
  expect(host.send('RENAME', KEY, '{a}b')).toBe('-ERR no such key')
})

test('a small write purges few large fields, and HDEL keeps its purge even if it finds nothing', () => {
  const host = new MemoryHost()
  const large = Array.from({ length: 12 }, (_, at) => `field-${at}`)
  for (const name of [...large, 'lasting']) host.send('HSET', KEY, name, 'x'.repeat(200_000))
  host.send('HPEXPIRE', KEY, '10', ...fieldsOf(large))
  host.now += 10
  const before = host.send('MEMORY', 'USAGE', KEY)
  expect(host.send('HDEL', KEY, 'missing')).toBe(0)
  expect(Math.round((before - host.send('MEMORY', 'USAGE', KEY)) / 200_000)).toBe(1)
})

test('a script sees Redis 7.4 only from the level at which fields expire', () => {
  const versionAt = (level: number): string =>
    String(Object.assign(new MemoryHost(), { level }).send('EVAL', 'return redis.REDIS_VERSION', '0'))
  expect([versionAt(16), versionAt(17)]).toEqual(['7.0.15', '7.4.12'])
})

test('below its level, the expiry of fields is refused with advice', () => {
  const host = Object.assign(new MemoryHost(), { level: 16 })
  expect(host.send('HSETEX', KEY, 'EX', '1', 'FIELDS', '1', 'a', '1')).toMatch(
    /^-ERR unknown command 'hsetex'.*quorate finalize-upgrade/,
  )
  expect(host.entries.size).toBe(0)
})
