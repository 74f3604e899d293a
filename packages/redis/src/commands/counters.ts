// Commands that count. What Quorate keeps as a number is counted in one step.
import { QuorateError } from '@quorate/client'
import { change } from '../change.ts'
import { type Command, type Commands, type Context, keyOf } from '../context.ts'
import { Failure, type Reply } from '../protocol/reply.ts'
import { integerIn } from '../values.ts'
import { decimalIn, decimalText } from './decimal.ts'
import { integerOf, notInteger, CommandError } from './read-argument.ts'

const NOTHING = Buffer.alloc(0)

export const overflow: Failure = new Failure('ERR increment or decrement would overflow')

async function add(context: Context, name: Buffer, by: number): Promise<Reply> {
  try {
    return await context.cache.incr(keyOf(context, name), by)
  } catch (error) {
    if (!(error instanceof QuorateError)) throw error
    if (error.code === 'OVERFLOW') throw new CommandError(overflow)
    if (error.code !== 'NOT_A_NUMBER') throw error
  }
  // A client of Quorate may have written the digits as a string.
  return change<Reply>(context, name, (held) => {
    const sum = (held === null ? 0 : (integerIn(held.text) ?? notInteger())) + by
    if (!Number.isSafeInteger(sum)) throw new CommandError(overflow)
    return { next: { text: Buffer.from(String(sum)) }, result: sum }
  })
}

const counting = (count: 1 | 2, stepOf: (given: readonly Buffer[]) => number): Command => ({
  keyAt: 0,
  arguments: [count, count],
  // `+ 0` turns -0 into 0: integers on the wire have no -0.
  direct: (given) => ({ op: 'incr', by: stepOf(given) + 0 }),
  run: (given, context) => add(context, given[0] ?? NOTHING, stepOf(given)),
})

export const counterCommands: Commands = {
  incr: counting(1, () => 1),
  decr: counting(1, () => -1),
  incrby: counting(2, ([, by]) => integerOf(by)),
  decrby: counting(2, ([, by]) => -integerOf(by)),
  incrbyfloat: {
    keyAt: 0,
    arguments: [2, 2],
    run: ([key = NOTHING, by = NOTHING], context) => {
      const more = decimalIn(by)
      return change<Reply>(context, key, (held) => {
        const text = Buffer.from(decimalText((held === null ? 0n : decimalIn(held.text)) + more))
        return { next: { text }, result: text }
      })
    },
  },
}
