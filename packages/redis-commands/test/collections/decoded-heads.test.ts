// A draft keeps heads as objects. A command that runs in a program of its own decodes them from their bytes, and so serves as the model.
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { commandsLike } from '../command-arbitrary.ts'
import { MemoryHost } from '../memory-host.ts'

const name = fc.nat(20).map((number) => `member ${number}`)
const command = commandsLike(
  [
    'HSET key name name name name|HDEL key name|HINCRBY key n 1|HGETALL key|SADD key name name|SPOP key|ZADD key 1 name 2 name',
    'ZPOPMIN key|RPUSH key name name name|RPOPLPUSH key key|LREM key 0 name|LRANGE key 0 -1|XADD key * name name|XTRIM key MAXLEN 1',
    'XRANGE key - +|DEL key|RENAME key key|COPY key key REPLACE|PEXPIRE key 5|PEXPIRE key 0|SET key name|TYPE key|STRLEN key',
  ],
  { key: fc.constantFrom('{a}1', '{a}2', '{a}3'), name },
)

/** The script's error rolls back its command. */
const undone = (words: readonly string[]): string[] => [
  'EVAL',
  `redis.call(unpack(ARGV)) error('undone')`,
  '0',
  ...words,
]

const entriesOf = ({ entries }: MemoryHost) =>
  new Map([...entries].map(([key, { value, expiresAt, pinned }]) => [key, { value, expiresAt, pinned }]))

it('commands give the same replies and entries in one program as in a program each, also after rollbacks', async () => {
  const program = fc.array(fc.oneof(command, command, command.map(undone)), { minLength: 10, maxLength: 40 })
  const property = fc.property(fc.array(program, { minLength: 4, maxLength: 8 }), (programs) => {
    const together = Object.assign(new MemoryHost(), { pageBytes: 64 })
    const apart = Object.assign(new MemoryHost(), { pageBytes: 64 })
    for (const commands of programs) {
      const { replies } = together.run(commands, { isTransaction: true })
      expect(replies).toEqual(commands.map((words) => apart.send(...words)))
      expect(entriesOf(together)).toStrictEqual(entriesOf(apart))
    }
  })
  await fc.assert(property, { numRuns: 20 })
})
