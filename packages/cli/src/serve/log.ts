// The log of a node: one line per event, as JSON or for a person to read.
import { isError } from '@quorate/runtime'
import type { NodeEvent } from '@quorate/node'
import { pino } from 'pino'
import { levelOf } from './event-codes.ts'
import { escapeJson } from '../escape-controls.ts'
import type { LogLevel } from './log-options.ts'

export interface LogOptions {
  readonly node: string
  readonly pretty: boolean
  readonly color: boolean
  readonly level: LogLevel
  /** Writes whole lines at once, so that nothing logged before the process ends is lost. */
  readonly write: (line: string) => void
}

export async function createLog(options: LogOptions): Promise<(event: NodeEvent) => void> {
  const { node, pretty, color, level } = options
  // Escapes control characters, because peers and clients decide some of what is logged.
  const write = (line: string): void => options.write(escapeJson(line))
  const logger = pino(
    {
      level,
      base: { node },
      timestamp: pino.stdTimeFunctions.isoTime,
      formatters: { level: (label) => ({ level: label }) },
    },
    { write: pretty ? await prettyWriter(color, write) : write },
  )
  return ({ code, ...fields }) => logger[levelOf(code)]({ code, ...serializableFields(fields) })
}

/** Formats lines for people; its library is loaded only here. */
async function prettyWriter(
  colorize: boolean,
  write: (line: string) => void,
): Promise<(line: string) => void> {
  const { prettyFactory } = await import('pino-pretty')
  const prettify = prettyFactory({
    colorize,
    messageKey: 'code',
    translateTime: 'SYS:HH:MM:ss.l',
    singleLine: true,
    ignore: 'node',
  })
  return (line) => {
    const shown: unknown = prettify(line)
    write(typeof shown === 'string' ? shown : line)
  }
}

/** Turns facts into what JSON can show: the fields of an Error are not enumerable, which would give `{}`, and JSON has no bigint. */
export function serializableFields(fields: Readonly<Record<string, unknown>>): Record<string, unknown> {
  return Object.fromEntries(
    Object.entries(fields).map(([name, value]) => [
      name,
      isError(value) ? `${value.name}: ${value.message}` : typeof value === 'bigint' ? String(value) : value,
    ]),
  )
}
