// `POPVALUE key lpop|rpop json|text` pops from a list, unless the native client could not decode the value, which would then be lost.
import { elementFormats, type Reply, UNREADABLE_ELEMENT } from '@quorate/protocol'
import { EMPTY_BUFFER, syntaxError } from '../arguments.ts'
import { listCommands } from '../collections/commands/lists.ts'
import type { CommandContext, KeyCommands } from '../command.ts'
import { CommandError } from '../errors.ts'
import { lowerCaseOf } from '../words.ts'
import { exceedsMainThreadBudget, mainThreadBudget } from '../work-limit.ts'

/** JSON with many small objects is parsed at about this rate. */
const PARSED_BYTES_PER_WORK = 32

function popValue(args: readonly Buffer[], context: CommandContext): Reply {
  const [name = EMPTY_BUFFER, givenPop = EMPTY_BUFFER, givenFormat = EMPTY_BUFFER] = args
  const [pop, format] = [lowerCaseOf(givenPop), lowerCaseOf(givenFormat)]
  if ((pop !== 'lpop' && pop !== 'rpop') || (format !== 'json' && format !== 'text')) return syntaxError()
  const value = listCommands[pop]?.run([name], context) ?? null
  if (!Buffer.isBuffer(value)) return value
  const work = value.length / PARSED_BYTES_PER_WORK
  if (!context.host.large && work > mainThreadBudget.work) throw exceedsMainThreadBudget()
  context.budget.charge(work)
  try {
    elementFormats[format](value)
  } catch {
    throw new CommandError(`${UNREADABLE_ELEMENT} the value does not have the format ${format}`)
  }
  return value
}

export const popValueCommands: KeyCommands = { popvalue: { keyAt: 0, arguments: [3, 3], run: popValue } }
