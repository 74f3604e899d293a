// Faults that were injected while a history was recorded. A report draws them as bands in the background of the timeline.
import { readLines } from './read-lines.ts'
import { HistoryError } from './history-error.ts'
import { parseObject, time } from './record.ts'

export interface Fault {
  /** The start time, on the same clock as the history. */
  readonly from: number
  readonly to: number
  readonly label: string
  readonly node: string | null
}

/** Reads a file of faults. Throws `HistoryError` or a file system error. */
export function readFaults(path: string): Fault[] {
  const faults: Fault[] = []
  readLines(path, (text, line) => faults.push(parseFault(text, line)))
  return faults
}

function parseFault(text: string, line: number): Fault {
  const fields = parseObject(text, line)
  const { label, node = null } = fields
  if (typeof label !== 'string') throw new HistoryError(line, 'label', 'expected a string')
  if (node !== null && typeof node !== 'string' && typeof node !== 'number')
    throw new HistoryError(line, 'node', 'expected a string or a number')
  const [from, to] = [time(fields, 'from', line), time(fields, 'to', line)]
  if (to < from) throw new HistoryError(line, 'to', `${to} is before ${from}`)
  return { from, to, label, node: node === null ? null : String(node) }
}
