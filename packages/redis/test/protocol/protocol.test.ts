// Commands are read as Redis clients meant them, however they are cut on their way, and the decoders of these clients read the answers.
import * as fc from 'fast-check'
import { DoubleReply, ErrorReply, MapReply, OK, type Reply } from '@quorate/protocol'
import { Command } from 'ioredis'
import { Decoder, RESP_TYPES } from 'ioredis/built/resp/decoder.js'
import { describe, expect, it } from 'vitest'
import {
  ARGUMENTS_MAX,
  type CommandLimits,
  CommandReader,
  LARGE_COMMAND_BYTES,
  unauthenticatedLimits,
} from '../../src/protocol/command-reader.ts'
import { encodeForSocket, encodeReply, type RespVersion } from '../../src/protocol/reply.ts'

/** Pushes the bytes in pieces, and returns the commands and, behind them, the words with which the connection ends. */
function read(
  bytes: Buffer,
  cuts: readonly number[] = [],
  limits?: CommandLimits,
  reader = new CommandReader(),
): (Buffer[] | string)[] {
  const found: (Buffer[] | string)[] = []
  const places = [
    0,
    ...cuts.map((cut) => cut % (bytes.length + 1)).toSorted((one, other) => one - other),
    bytes.length,
  ]
  try {
    for (const [at, from] of places.entries()) {
      reader.push(Buffer.from(bytes.subarray(from, places[at + 1] ?? from)))
      for (let command = reader.next(limits); command !== null; command = reader.next(limits))
        found.push(Array.isArray(command) ? command : `skipped ${String(command.name)}`)
    }
  } catch (error) {
    found.push((error as Error).message)
  }
  return found
}

const stringsOf = (bytes: Buffer, at: readonly number[] = []): (string[] | string)[] =>
  read(bytes, at).map((one) =>
    typeof one === 'string' ? one : one.map((argument) => argument.toString('latin1')),
  )

const argument = fc.oneof(
  fc.uint8Array({ maxLength: 9 }).map((bytes) => Buffer.from(bytes)),
  fc.constantFrom(Buffer.from('\r\n*1\r\n$'), Buffer.alloc(70_000, '\n')),
)
const cuts = fc.array(fc.nat(), { maxLength: 6 })

describe('long strings', () => {
  // The string has a buffer of its own. Node would take one of this length from its pool.
  const text = Buffer.from(Uint8Array.from({ length: 20_000 }, (_, at) => at % 251).buffer)
  const bulk = encodeReply(text, 2)
  const command = Buffer.concat([Buffer.from('*1\r\n'), bulk])

  it.each([1, 2, 3, 100, 5_000])(
    'an argument that lacks %i bytes counts as unread, and a copy of the reader has it too',
    (lacking) => {
      const reader = new CommandReader()
      expect(read(command.subarray(0, -lacking), [5_000, 5_001, 10_000], undefined, reader)).toEqual([])
      expect(reader.unreadBytes).toBe(text.length + 2 - lacking)
      for (const one of [reader.copy() ?? reader, reader]) {
        const found = read(Buffer.concat([command.subarray(-lacking), command]), [], undefined, one)
        expect(found.flat().map((each) => text.equals(Buffer.from(each)))).toEqual([true, true])
        expect(one.unreadBytes).toBe(0)
      }
    },
  )

  it('a reply refers to its string, unless that would keep a larger buffer alive', () => {
    for (const reply of [text, Buffer.concat([text, text]).subarray(text.length)]) {
      const parts = [encodeForSocket(reply, 2)].flat()
      expect([Buffer.concat(parts).equals(bulk), parts.includes(reply)]).toEqual([true, reply === text])
    }
  })
})

describe('commands', () => {
  it('the parser returns the commands that a client wrote, for any chunking of the bytes', async () => {
    const commands = fc.array(fc.array(argument, { maxLength: 5 }), { maxLength: 5 })
    await fc.assert(
      fc.property(commands, cuts, (given, at) => {
        const written = given.map((one) => Buffer.from(new Command('set', one).toWritable({}) as Buffer))
        const expected = given.map((one) => ['set', ...one.map((each) => each.toString('latin1'))])
        expect(stringsOf(Buffer.concat(written), at)).toEqual(expected)
      }),
    )
  })

  it('the parser gives the same result for any bytes, whether they arrive in one chunk or in many', async () => {
    const piece = fc.constantFrom(
      '*',
      '$',
      '1',
      '3',
      '-1',
      '\r\n',
      '\n',
      'get',
      ' ',
      '"',
      "'",
      '\\',
      '\0',
      'é',
      '0',
    )
    await fc.assert(
      fc.property(fc.array(piece, { maxLength: 20 }), cuts, (pieces, at) => {
        const bytes = Buffer.from(pieces.join(''), 'latin1')
        expect(stringsOf(bytes, at)).toEqual(stringsOf(bytes))
      }),
      { numRuns: 1_000 },
    )
  })

  it.each([
    ['PING\r\n\r\n  \nECHO  hi \n', [['PING'], ['ECHO', 'hi']]],
    ['set k "a \\"b\\" \\x41\\n\\q"\n', [['set', 'k', 'a "b" A\nq']]],
    ["set k 'it\\'s \\n' ''\n", [['set', 'k', "it's \\n", '']]],
    ['a"b c" d\n', [['ab c', 'd']]],
    ['é\xa0 x\n', [['é\xa0', 'x']]],
    ['get "k\n', ['Protocol error: unbalanced quotes in request']],
    ['get "k"x\n', ['Protocol error: unbalanced quotes in request']],
    ["get 'a\\'\n", ['Protocol error: unbalanced quotes in request']],
    ['*0\r\n*-1\r\n*1\r\n$4\r\nPING\r\n', [['PING']]],
    ['*1\r\n$0\r\n\r\n', [['']]],
    ['*a\r\n', ['Protocol error: invalid multibulk length']],
    ['*+1\r\n', ['Protocol error: invalid multibulk length']],
    [`*${2 ** 31}\r\n`, ['Protocol error: invalid multibulk length']],
    ['*1\r\nPING\r\n', ["Protocol error: expected '$', got 'P'"]],
    ['*1\r\n\r\n', ["Protocol error: expected '$', got '?'"]],
    ['*1\r\n$-1\r\n', ['Protocol error: invalid bulk length']],
    [`*2\r\n$3\r\nget\r\n$${2 ** 29 + 1}\r\n`, ['Protocol error: invalid bulk length']],
    ['x'.repeat(70_000), ['Protocol error: too big inline request']],
    [`*${'1'.repeat(70_000)}`, ['Protocol error: too big mbulk count string']],
  ])('the parser reads the inline or malformed input %j as Redis does', (bytes, expected) => {
    expect(stringsOf(Buffer.from(bytes, 'latin1'))).toEqual(expected)
  })

  it.each([
    ['*10\r\n$16384\r\n', []],
    ['*11\r\n', ['Protocol error: unauthenticated multibulk length']],
    ['*1\r\n$16385\r\n', ['Protocol error: unauthenticated bulk length']],
  ])('the parser applies stricter limits to an unauthenticated client: %j', (bytes, expected) => {
    expect(read(Buffer.from(bytes), [], unauthenticatedLimits)).toEqual(expected)
  })
})

describe('large commands', () => {
  const written = (...words: (string | Buffer)[]): Buffer =>
    Buffer.concat([
      Buffer.from(`*${words.length}\r\n`),
      ...words.flatMap((word) => [`$${word.length}\r\n`, word, '\r\n'].map((part) => Buffer.from(part))),
    ])

  it('the parser skips exactly the commands beyond its limit, for any chunking of the bytes', async () => {
    const sizes = fc.array(fc.array(fc.constantFrom(0, 3, 200), { maxLength: 3 }), { maxLength: 4 })
    await fc.assert(
      fc.property(sizes, fc.array(fc.nat(), { maxLength: 40 }), (commands, at) => {
        const given = commands.map((one) => [
          Buffer.from('set'),
          ...one.map((size) => Buffer.alloc(size, '\r\n$')),
        ])
        const bytes = Buffer.concat(given.map((one) => written(...one)))
        expect(read(bytes, at, undefined, new CommandReader(100))).toEqual(
          given.map((one) => (one.some(({ length }) => length > 100) ? 'skipped set' : one)),
        )
      }),
    )
  })

  it('the parser skips a command with too many arguments, and reads the next one', () => {
    const bytes = `*${ARGUMENTS_MAX + 1}\r\n$3\r\ndel\r\n${'$0\r\n\r\n'.repeat(ARGUMENTS_MAX)}PING\r\n`
    expect(stringsOf(Buffer.from(bytes))).toEqual(['skipped del', ['PING']])
  })

  it('the parser reads a large command wherever it is cut, and buffers no part of its argument', () => {
    const value = Buffer.alloc(LARGE_COMMAND_BYTES, 'abcdefg')
    const bytes = written('set', 'k', value, 'get')
    for (const fromEnd of [1, 9, 10, 11, 12, 1_000_000]) {
      const reader = new CommandReader()
      reader.push(bytes.subarray(0, -fromEnd))
      expect(reader.next()).toBe(null)
      expect(reader.unreadBytes).toBeLessThan(5)
      reader.push(bytes.subarray(-fromEnd))
      const [, , large, last] = reader.next() as Buffer[]
      expect([large?.equals(value), String(last), reader.unreadBytes]).toEqual([true, 'get', 0])
    }
  })
})

describe('replies', () => {
  const decoded = (bytes: Buffer): unknown[] => {
    const found: unknown[] = []
    const decoder = new Decoder({
      onReply: (reply) => found.push(reply),
      onErrorReply: (error) => found.push(error.message),
      onPush: () => undefined,
      getTypeMapping: () => ({ [RESP_TYPES.BLOB_STRING]: Buffer }),
    })
    decoder.write(bytes)
    return found
  }
  const text = fc.uint8Array({ maxLength: 9 }).map((bytes) => Buffer.from(bytes))
  const plain = fc.oneof(text, fc.maxSafeInteger(), fc.constant(null))

  it('a Redis client decodes encoded arrays, strings, integers and nulls in RESP2 and RESP3', async () => {
    const reply = fc.oneof(
      plain,
      fc.array(fc.oneof(plain, fc.array(plain, { maxLength: 3 })), { maxLength: 4 }),
    )
    await fc.assert(
      fc.property(
        fc.array(reply, { maxLength: 4 }),
        fc.constantFrom<RespVersion>(2, 3),
        (replies, version) => {
          expect(decoded(Buffer.concat(replies.map((one) => encodeReply(one, version))))).toEqual(replies)
        },
      ),
    )
  })

  it.each<[string, Reply, unknown, unknown]>([
    ['a status', OK, 'OK', 'OK'],
    ['an error that contains a line break', new ErrorReply('ERR no\r\n+OK'), 'ERR no  +OK', 'ERR no  +OK'],
    ['booleans', [true, false], [1, 0], [true, false]],
    ['a double', new DoubleReply('0.5'), Buffer.from('0.5'), 0.5],
    ['negative infinity', new DoubleReply('-inf'), Buffer.from('-inf'), -Infinity],
    ['a map', new MapReply([['proto', 3]]), [Buffer.from('proto'), 3], { proto: 3 }],
  ])('the reply encoder writes %s correctly in RESP2 and RESP3', (_, reply, two, three) => {
    expect(decoded(encodeReply(reply, 2))).toEqual([two])
    expect(decoded(encodeReply(reply, 3))).toEqual([three])
  })
})

it.each([[[]], [[0, 9, 10, 99, 100, 65_535]], [[1, 65_536, 1]]])(
  'a list of strings with the lengths %j is sent as RESP defines it',
  (lengths: number[]) => {
    const texts = lengths.map((length) => 'x'.repeat(length))
    const list = texts.map((text) => Buffer.from(text))
    const bulks = texts.map((text) => `$${text.length}\r\n${text}\r\n`)
    const sent = Buffer.concat([encodeForSocket(list, 2)].flat())
    expect(String(sent)).toBe(`*${list.length}\r\n${bulks.join('')}`)
  },
)

it('a command may have 70,000 arguments', () => {
  const names = Array.from({ length: 70_000 }, (_, at) => `page:${at}`)
  const sent = ['DEL', ...names].map((text) => `$${text.length}\r\n${text}\r\n`)
  const [command] = stringsOf(Buffer.from(`*${sent.length}\r\n${sent.join('')}`))
  expect(command).toEqual(['DEL', ...names])
})

it('a number that is not a 64-bit integer is encoded as an error, and a large integer keeps all its digits', () => {
  for (const number of [Infinity, Number.NaN, 1e21, 0.5, 2 ** 63, 2n ** 63n])
    expect(String(encodeReply([number, 1], 2))).toMatch(
      /^\*2\r\n-ERR [^\r]* is not a 64-bit integer\r\n:1\r\n$/,
    )
  expect(String(encodeReply([2 ** 62, -(2 ** 63), 2n ** 63n - 1n], 2))).toBe(
    '*3\r\n:4611686018427387904\r\n:-9223372036854775808\r\n:9223372036854775807\r\n',
  )
})

it.each([0, 2, 6, 10, 20])(
  'a copy of a reader that has parsed %i bytes returns the same commands, and takes none away',
  (parsed) => {
    const values = ['a', 'b', 'c', 'd'].map((letter) => letter.repeat(40_000))
    const bytes = Buffer.from(values.map((value) => `*2\r\n$4\r\necho\r\n$40000\r\n${value}\r\n`).join(''))
    const reader = new CommandReader()
    reader.push(bytes.subarray(0, parsed))
    reader.next()
    for (let from = parsed; from < bytes.length; from += 20_000)
      reader.push(bytes.subarray(from, from + 20_000))
    for (const one of [reader.copy(), reader])
      expect(values.map((value) => String(one?.next() as Buffer[]) === `echo,${value}`)).not.toContain(false)
  },
)
