/**
 * The text format of a fault schedule. Each line is one fault, `time kind name=value ...`, with the time in seconds since the load started.
 * Empty lines and lines that start with `#` are ignored. Each argument appears once, in any order, and a few are optional.
 */
import type { Fault } from './fault.ts'
import { faultNamed, faults as knownFaults, whyNotSimulated } from './faults.ts'
import type { Arguments } from './argument.ts'

export interface ScheduledFault {
  /** The time since the load started, in whole ms. */
  readonly atMs: number
  /** The name of the fault. */
  readonly kind: string
  readonly arguments: Arguments
}

export type ScheduleErrorCode =
  | 'BAD_TIME'
  | 'NOT_ASCENDING'
  | 'UNKNOWN_KIND'
  | 'NOT_SIMULATED'
  | 'UNKNOWN_ARGUMENT'
  | 'BAD_ARGUMENT'
  | 'REPEATED_ARGUMENT'
  | 'MISSING_ARGUMENT'
  | 'OVERLAP'

/** Thrown for an invalid schedule. `line` is 1-based. */
export class ScheduleError extends Error {
  override readonly name = 'ScheduleError'
  readonly code: ScheduleErrorCode
  readonly line: number

  constructor(code: ScheduleErrorCode, line: number, message: string) {
    super(`line ${line} of the schedule: ${message}`)
    this.code = code
    this.line = line
  }
}

const TIME = /^(\d{1,9})(?:\.(\d{1,3}))?$/

/** Formats faults in the syntax that `parseSchedule` reads, one per line. */
export function formatSchedule(faults: readonly ScheduledFault[]): string {
  return faults.map((fault) => `${(fault.atMs / 1000).toFixed(3)} ${formatFault(fault)}\n`).join('')
}

/** Formats the kind and the arguments of a fault. */
export function formatFault({ kind, arguments: given }: Omit<ScheduledFault, 'atMs'>): string {
  const tokens = Object.entries(faultNamed(kind).arguments ?? {}).flatMap(([name, type]) => {
    const text = type.format(given[name])
    return 'absent' in type && text === type.format(type.absent) ? [] : [`${name}=${text}`]
  })
  return [kind, ...tokens].join(' ')
}

/** Parses a schedule. Throws a `ScheduleError` for the first invalid line. */
export function parseSchedule(text: string): ScheduledFault[] {
  const faults: ScheduledFault[] = []
  const ends = new Map<string, number>()
  for (const [index, content] of text.split('\n').entries()) {
    const tokens = content.trim().split(/\s+/)
    if (tokens[0] === '' || tokens[0]?.startsWith('#') === true) continue
    const fault = parseFault(tokens, index + 1)
    if (fault.atMs < (faults.at(-1)?.atMs ?? 0))
      throw new ScheduleError('NOT_ASCENDING', index + 1, 'the time is earlier than on the previous line')
    const family = familyOf(fault.kind)
    if (fault.atMs < (ends.get(family) ?? 0))
      throw new ScheduleError('OVERLAP', index + 1, `another ${family} fault is still active`)
    ends.set(family, fault.atMs + durationOf(fault))
    faults.push(fault)
  }
  return faults
}

/** Returns the fault's duration in ms, or 0 for an instantaneous fault. */
export function durationOf({ arguments: given }: ScheduledFault): number {
  return Number(given['for'] ?? 0)
}

export const familyOf = (kind: string): string => faultNamed(kind).family ?? kind

function parseFault([time = '', kind = '', ...tokens]: readonly string[], line: number): ScheduledFault {
  const [, seconds, decimals] = TIME.exec(time) ?? []
  if (seconds === undefined)
    throw new ScheduleError('BAD_TIME', line, `invalid time ${time}: expected seconds, such as 12.345`)
  const fault = knownFaults.find(({ name }) => name === kind)
  if (fault === undefined) throw new ScheduleError('UNKNOWN_KIND', line, `unknown fault ${kind}`)
  const reason = whyNotSimulated(fault)
  if (reason !== null)
    throw new ScheduleError('NOT_SIMULATED', line, `${kind} is not possible in the simulator: ${reason}`)
  const atMs = Number(seconds) * 1000 + Number((decimals ?? '').padEnd(3, '0'))
  return { atMs, kind, arguments: parseArguments(fault, tokens, line) }
}

function parseArguments(
  { name: kind, arguments: types = {} }: Fault,
  tokens: readonly string[],
  line: number,
): Arguments {
  const shape = new Map(Object.entries(types))
  const given = new Map<string, unknown>()
  for (const token of tokens) {
    const [name = '', ...rest] = token.split('=')
    const type = shape.get(name)
    if (type === undefined)
      throw new ScheduleError(
        'UNKNOWN_ARGUMENT',
        line,
        `${kind} has no argument ${name}; valid arguments: ${[...shape.keys()].join(', ')}`,
      )
    if (given.has(name)) throw new ScheduleError('REPEATED_ARGUMENT', line, `${name} is given twice`)
    const value = type.parse(rest.join('='))
    if (value === undefined)
      throw new ScheduleError('BAD_ARGUMENT', line, `${token}: ${name} must be ${type.description}`)
    given.set(name, value)
  }
  for (const [name, type] of shape) if ('absent' in type && !given.has(name)) given.set(name, type.absent)
  const missing = [...shape.keys()].filter((name) => !given.has(name))
  if (missing.length > 0)
    throw new ScheduleError('MISSING_ARGUMENT', line, `${kind} is missing arguments: ${missing.join(', ')}`)
  return Object.fromEntries(given)
}
