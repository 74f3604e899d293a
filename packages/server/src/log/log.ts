// A node's log, with one line per event in JSON or a human-readable format.
import { escapeJson } from '@quorate/inspection'
import { isError } from '@quorate/runtime'
import type { NodeEvent } from '@quorate/node'
import { pino } from 'pino'
import { levelOf } from './event-codes.ts'
import type { LogLevel } from './log-options.ts'

export interface EventLogOptions {
  readonly node: string
  readonly pretty: boolean
  readonly color: boolean
  readonly level: LogLevel
  /** Writes each complete line immediately, so that no output is lost when the process exits. */
  readonly write: (line: string) => void
}

export async function createLog(options: EventLogOptions): Promise<(event: NodeEvent) => void> {
  const { node, pretty, color, level } = options
  // Escape control characters, because some logged text comes from peers and clients.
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

/** Returns a writer for human-readable lines. `pino-pretty` is imported lazily, because only this format needs it. */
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

/**
 * Converts errors and bigints to strings. An Error would serialize as `{}` because its fields are not enumerable, and JSON does not support
 * bigint.
 */
export function serializableFields(fields: Readonly<Record<string, unknown>>): Record<string, unknown> {
  return Object.fromEntries(
    Object.entries(fields).map(([name, value]) => [
      name,
      isError(value) ? `${value.name}: ${value.message}` : typeof value === 'bigint' ? String(value) : value,
    ]),
  )
}
