// The cost of a command on one member must not follow the size of its collection. Rows are counted, because times depend on the machine.
import { describe, expect, it, vi } from 'vitest'
import { MemoryHost } from '../memory-host.ts'

const KEY = '{a}key'
const [SMALL, LARGE] = [250, 10_000]
const MEMBERS_PER_PROGRAM = 250

interface Collection {
  readonly type: string
  readonly fill: (members: readonly string[]) => string[][]
  /** `N` stands for a member in the middle of the collection. */
  readonly commands: readonly string[]
}

const collections: readonly Collection[] = [
  {
    type: 'hash',
    fill: (members) => [['HSET', KEY, ...members.flatMap((member) => [member, member])]],
    commands: ['HGET KEY N', 'HSET KEY N other'],
  },
  {
    type: 'sorted set',
    fill: (members) => [['ZADD', KEY, ...members.flatMap((member) => [member, member])]],
    commands: ['ZRANK KEY N', 'ZRANGEBYSCORE KEY N +inf LIMIT 0 10', 'ZADD KEY 7 N'],
  },
  {
    type: 'list',
    fill: (members) => [['RPUSH', KEY, ...members]],
    commands: ['LINDEX KEY N', 'RPOPLPUSH KEY KEY'],
  },
  {
    type: 'stream',
    fill: (members) => members.map((member) => ['XADD', KEY, `${member}-1`, 'job', member]),
    commands: ['XRANGE KEY N + COUNT 10', 'XADD KEY * job new'],
  },
]

function filledHost({ fill }: Collection, size: number): MemoryHost {
  const host = new MemoryHost()
  // Small pages give a small collection as many levels as a large one has in production.
  host.pageBytes = 512
  for (let from = 0; from < size; from += MEMBERS_PER_PROGRAM) {
    const members = Array.from({ length: MEMBERS_PER_PROGRAM }, (_, offset) => String(from + offset))
    host.run(fill(members), { isTransaction: true })
  }
  return host
}

/** Returns the number of rows that the command reads or writes. */
function rowsOf(host: MemoryHost, command: string, size: number): number {
  const words = command.split(' ').map((word) => ({ KEY, N: String(size / 2) })[word] ?? word)
  const read = vi.spyOn(host, 'read')
  const { replies, effects } = host.run([words])
  const rows = read.mock.calls.length + effects.length
  read.mockRestore()
  expect(String(replies[0])).not.toMatch(/^(?:-|null$|undefined$|$)/)
  return rows
}

describe.each(collections)('a $type', (collection) => {
  it('that is 40 times as large costs each command at most three times as many rows', () => {
    const [small, large] = [filledHost(collection, SMALL), filledHost(collection, LARGE)]
    expect(large.entries.size).toBeGreaterThan(20 * small.entries.size)
    for (const command of collection.commands)
      expect(rowsOf(large, command, LARGE), command).toBeLessThanOrEqual(3 * rowsOf(small, command, SMALL))
  })
})
