// Counter commands. A value that is stored as an integer is incremented in a single operation.
import { QuorateError } from '@quorate/client'
import { readModifyWrite } from '../keyspace/read-modify-write.ts'
import { type Command, type Commands, type Context, keyOf } from '../context.ts'
import { ErrorReply, type Reply } from '../protocol/reply.ts'
import { parseInteger } from '../keyspace/values.ts'
import { parseDecimal, formatDecimal } from './decimal.ts'
import { integerOf, notInteger, CommandError } from './arguments.ts'

const EMPTY_BUFFER = Buffer.alloc(0)

export const overflow: ErrorReply = new ErrorReply('ERR increment or decrement would overflow')

async function add(context: Context, name: Buffer, by: number): Promise<Reply> {
  try {
    return await context.cache.incr(keyOf(context, name), by)
  } catch (error) {
    if (!(error instanceof QuorateError)) throw error
    if (error.code === 'OVERFLOW') throw new CommandError(overflow)
    if (error.code !== 'NOT_A_NUMBER') throw error
  }
  // The value may still be a string of digits that a native Quorate client wrote.
  return readModifyWrite<Reply>(context, name, (current) => {
    const sum = (current === null ? 0 : (parseInteger(current.text) ?? notInteger())) + by
    if (!Number.isSafeInteger(sum)) throw new CommandError(overflow)
    return { next: { text: Buffer.from(String(sum)) }, result: sum }
  })
}

const counterCommand = (count: 1 | 2, stepOf: (args: readonly Buffer[]) => number): Command => ({
  keyAt: 0,
  arguments: [count, count],
  // `+ 0` turns -0 into 0: integers on the wire have no -0.
  direct: (args) => ({ op: 'incr', by: stepOf(args) + 0 }),
  run: (args, context) => add(context, args[0] ?? EMPTY_BUFFER, stepOf(args)),
})

export const counterCommands: Commands = {
  incr: counterCommand(1, () => 1),
  decr: counterCommand(1, () => -1),
  incrby: counterCommand(2, ([, by]) => integerOf(by)),
  decrby: counterCommand(2, ([, by]) => -integerOf(by)),
  incrbyfloat: {
    keyAt: 0,
    arguments: [2, 2],
    run: ([key = EMPTY_BUFFER, by = EMPTY_BUFFER], context) => {
      const more = parseDecimal(by)
      return readModifyWrite<Reply>(context, key, (current) => {
        const text = Buffer.from(formatDecimal((current === null ? 0n : parseDecimal(current.text)) + more))
        return { next: { text }, result: text }
      })
    },
  },
}
