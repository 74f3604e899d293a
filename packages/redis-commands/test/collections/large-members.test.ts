// Members near the size limit, and readers that are far behind. A queue must be able to move and read every job that it has accepted.
import { limits, programLimits, valueLength } from '@quorate/protocol'
import { describe, expect, it } from 'vitest'
import { MemoryHost } from '../memory-host.ts'

const LARGEST = limits.valueBytes - 32
const range = (length: number): number[] => Array.from({ length }, (_, at) => at)
const writtenBytes = ({ effects }): number =>
  effects.reduce((sum, effect) => sum + (effect.op === 'put' ? valueLength(effect.value) : 0), 0)

describe('a sorted set', () => {
  it('a sorted set takes members of the largest size, and each insertion fits into a log entry', () => {
    const host = new MemoryHost()
    const jobs = [3, 1, 4, 2, 5].map((id) => String(id).padEnd(LARGEST - 5 + id, String(id)))
    for (const job of jobs) {
      const added = host.run([['ZADD', '{a}', '0', job]])
      expect(added.replies).toEqual([1])
      expect(writtenBytes(added)).toBeLessThan(2 * limits.valueBytes + 1_000)
    }
    expect(host.send('ZINCRBY', '{a}', '1', jobs[1])).toMatchObject({ printed: '1' })
    expect(jobs.map((job) => host.send('ZRANK', '{a}', job))).toEqual([1, 4, 2, 0, 3])
    for (const job of jobs) expect(host.send('ZREM', '{a}', job)).toBe(1)
    expect(host.entries.size).toBe(0)
  })

  it('members with the same first 256 KiB are refused only if they also have the same score', () => {
    const host = new MemoryHost()
    const job = (id: string): string => id.padStart(300_000, 'x')
    expect(host.send('ZADD', '{a}', '1', job('b'), '2', job('c'))).toBe(2)
    for (const words of [
      ['ZADD', '{a}', '1', job('a')],
      ['ZADD', '{a}', '1', job('c')],
      ['ZADD', '{a}', '3', job('d'), '3', job('e')],
    ])
      expect(host.run([words])).toMatchObject({
        replies: [expect.stringContaining('must differ')],
        effects: [],
      })
  })

  it('a trim that keeps only the large members does not write them again', () => {
    const host = new MemoryHost()
    host.send('ZADD', '{a}', ...range(3_000).flatMap((at) => ['1', `small${at}`]))
    for (const id of ['a', 'b']) host.send('ZADD', '{a}', '2', id.repeat(900_000))
    const trimmed = host.run([['ZREMRANGEBYSCORE', '{a}', '1', '1']])
    expect(trimmed.replies).toEqual([3_000])
    expect(writtenBytes(trimmed)).toBeLessThan(10_000)
  })
})

describe('XREAD', () => {
  function fill(host: MemoryHost, key: string, sizes: readonly number[]): void {
    const add = `for at = 2, #ARGV do redis.call('XADD', KEYS[1], (ARGV[1] + at - 1) .. '-0', 'f', string.rep('x', ARGV[at])) end`
    for (let at = 0; at < sizes.length; at += 1_000)
      host.send('EVAL', add, '1', key, String(at), ...sizes.slice(at, at + 1_000).map(String))
  }

  /** Reads as a consumer does until nothing is left. Returns the ids of each stream, and the number of replies. */
  function consume(host: MemoryHost, keys: readonly string[]) {
    const ids = new Map(keys.map((key) => [key, [] as string[]]))
    for (let replies = 0; ; replies += 1) {
      const last = keys.map((key) => ids.get(key).at(-1) ?? '0')
      const outcome = host.run([['XREAD', 'STREAMS', ...keys, ...last]])
      if (outcome.replies[0] === null) return { ids: [...ids.values()], replies }
      expect(outcome.replyBytes).toBeLessThanOrEqual(programLimits.replyBytes)
      for (const [key, entries] of outcome.replies[0].entries)
        for (const [id] of entries) ids.get(String(key)).push(String(id))
    }
  }

  const idsOf = (count: number): string[] => range(count).map((at) => `${at + 1}-0`)

  it.each([
    ['large entries', range(70).map(() => 100_000), 3],
    ['large entries after many small ones', range(1_040).map((at) => (at < 1_000 ? 1 : 200_000)), 3],
    ['entries that just fill one reply', range(3).map(() => 1_048_500), 1],
  ])('a reader that is behind by %s gets each entry once, in replies that fit', (_, sizes, replies) => {
    const host = new MemoryHost()
    fill(host, '{a}', sizes)
    expect(consume(host, ['{a}'])).toEqual({ ids: [idsOf(sizes.length)], replies })
  })

  it('a reader gets each entry once if the stream has more pages than one command may read', () => {
    const host = Object.assign(new MemoryHost(), { pageBytes: 128 })
    fill(
      host,
      '{a}',
      range(4_200).map(() => 100),
    )
    expect(consume(host, ['{a}'])).toEqual({ ids: [idsOf(4_200)], replies: 2 })
  })

  it('an entry that exceeds the reply of an ordinary program is left to a large one, and not held back', () => {
    const host = new MemoryHost().enlarge()
    fill(host, '{a}', [4_000_000, 1])
    const read = ['XREAD', 'STREAMS', '{a}', '0']
    expect(host.send(...read).entries[0][1].map(([id]) => String(id))).toEqual(['1-0'])
    expect(Object.assign(host, { large: null }).run([read]).reply.type).toBe('tooLarge')
  })

  it('several streams share one reply', () => {
    const host = new MemoryHost()
    for (const key of ['{a}1', '{a}2'])
      fill(
        host,
        key,
        range(20).map(() => 100_000),
      )
    expect(consume(host, ['{a}1', '{a}2'])).toEqual({ ids: [idsOf(20), idsOf(20)], replies: 2 })
  })

  it('a missing page is an error, and its entries are never skipped', () => {
    const host = new MemoryHost()
    fill(
      host,
      '{a}',
      range(40).map(() => 100_000),
    )
    host.entries.delete([...host.entries.keys()].filter((name) => name.startsWith('\0page'))[5])
    expect(host.send('XREAD', 'STREAMS', '{a}', '0')).toContain('the collection is damaged')
  })

  it('a script gets all entries, even beyond the size of a reply', () => {
    const host = new MemoryHost()
    fill(
      host,
      '{a}',
      range(40).map(() => 100_000),
    )
    expect(host.send('EVAL', `return #redis.call('XREAD', 'STREAMS', KEYS[1], 0)[1][2]`, '1', '{a}')).toBe(40)
  })
})
