// The report of what a log entry has changed.
import {
  type TransactionChange,
  type Command,
  decodeValue,
  PLACEHOLDER_BYTES,
  PLACEHOLDER_MARK,
  type Section,
  type Value,
} from '@quorate/protocol'
import { describe, expect, test } from 'vitest'
import { commandsEntry, foundAll, GROUP, StateTestReplica } from '../support/replica.ts'

const never = Number.MAX_SAFE_INTEGER
const condition = { type: 'always' } as const
const bytesOf = (text: string): Uint8Array => new TextEncoder().encode(text)
const placeholder = new Uint8Array(PLACEHOLDER_BYTES)
placeholder.set(PLACEHOLDER_MARK)

const set = (key: string, value: number | Uint8Array, ttl = 0): TransactionChange => ({
  op: 'set',
  key: bytesOf(key),
  value: typeof value === 'number' ? { type: 'integer', integer: value } : { type: 'bytes', bytes: value },
  ttl,
  condition,
})
const shown = (value: Value): number | string => (value.type === 'integer' ? value.integer : 'bytes')

class ChangesTestShard {
  readonly replica: StateTestReplica
  now = 1_000
  #sequence = 0

  constructor(hotBytesMax = 1_048_576) {
    this.replica = new StateTestReplica(hotBytesMax)
    this.append({ kind: 'openSession', group: GROUP, notAfter: never }, foundAll(4))
    this.replica.isReported = true
  }

  /** Returns the changes as lines. */
  append(...sections: Section[]): string[] {
    this.replica.append(commandsEntry(this.now, ...sections))
    return this.replica.state.changes.map(
      ({ version, kind, key, value, deadline, before, after, deadlineBefore, joinsPrevious }) =>
        `${joinsPrevious ? '+' : ''}${version} ${kind} ${new TextDecoder().decode(key)}: ${before}@${deadlineBefore} -> ${after}@${deadline}${value === null ? '' : ` ${shown(decodeValue(value))}`}`,
    )
  }

  run(...bodies: object[]): string[] {
    const commands = bodies.map(
      (body) => ({ condition, sequence: ++this.#sequence, notAfter: never, ...body }) as Command,
    )
    const session = { group: GROUP, version: 1 }
    return this.append({ kind: 'commands', group: GROUP, session, ackedUpTo: 0, commands })
  }
}

describe('the report of changes', () => {
  test('the change report lists the changes of a log entry in version order, and omits commands that changed nothing', () => {
    const key = bytesOf('a')
    expect(
      new ChangesTestShard().run(
        set('a', 1),
        { ...set('a', 9), condition: { type: 'ifAbsent' } },
        { op: 'incr', key, by: 2 },
        { op: 'touch', key, ttl: 50 },
        { op: 'persist', key },
        { op: 'persist', key },
        { op: 'del', key },
        { op: 'del', key },
      ),
    ).toEqual([
      '2 set a: nothing@0 -> value@0 1',
      '3 counted a: value@0 -> value@0 3',
      '4 redated a: value@0 -> value@1050 3',
      '5 redated a: value@1050 -> value@0 3',
      '6 deleted a: value@0 -> nothing@0',
    ])
  })

  test('the change report marks the changes of one transaction as belonging together', () => {
    const absent = { op: 'del', key: bytesOf('{t}0'), condition }
    const changes = [absent, set('{t}a', 1), set('{t}b', 2)]
    expect(
      new ChangesTestShard().run(set('x', 0), { op: 'transact', key: absent.key, changes }, set('x', 0)),
    ).toEqual([
      '2 set x: nothing@0 -> value@0 0',
      '3 set {t}a: nothing@0 -> value@0 1',
      '+4 set {t}b: nothing@0 -> value@0 2',
      '5 set x: value@0 -> value@0 0',
    ])
  })

  test('the change report shows the old state of each key of a transaction, even if the key is only in the store', () => {
    const shard = new ChangesTestShard(0)
    shard.run(set('{t}a', 1), set('{t}b', 2))
    shard.replica.checkpoint()
    const changes = [set('{t}a', 3), set('{t}b', 4)]
    expect(shard.run({ op: 'transact', key: bytesOf('{t}a'), changes })).toEqual([
      '4 set {t}a: value@0 -> value@0 3',
      '+5 set {t}b: value@0 -> value@0 4',
    ])
  })

  test('the change report includes expired and evicted entries', () => {
    const shard = new ChangesTestShard()
    shard.run(set('a', 1, 10), set('b', 2))
    shard.now += 10
    expect(shard.append({ kind: 'sweep', group: GROUP, limit: 10 })).toEqual([
      '4 expired a: value@1010 -> nothing@0',
    ])
    expect(
      shard.append({ kind: 'evict', group: GROUP, victims: [{ key: bytesOf('b'), version: 3 }] }),
    ).toEqual(['5 evicted b: value@0 -> nothing@0'])
  })

  test.each(['memory', 'the store'])(
    'the change report distinguishes a placeholder in %s from a value of the same length',
    (place) => {
      const shard = new ChangesTestShard(0)
      shard.run(set('a', placeholder), set('b', new Uint8Array(PLACEHOLDER_BYTES)))
      if (place === 'the store') shard.replica.checkpoint()
      expect(shard.run(set('a', 1), set('b', placeholder))).toEqual([
        '4 set a: placeholder@0 -> value@0 1',
        '5 set b: value@0 -> placeholder@0 bytes',
      ])
    },
  )

  test('the change report is empty unless the host asks for it', () => {
    const shard = new ChangesTestShard()
    expect(shard.run(set('a', 1))).toHaveLength(1)
    shard.replica.isReported = false
    expect(shard.run(set('a', 2))).toEqual([])
  })
})
