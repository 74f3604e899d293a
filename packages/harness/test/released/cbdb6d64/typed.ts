// What a program in TypeScript says of the package since 0030a26e. It is compiled, with the types of today, and never run.
import { type Cache, compressed, type QuorateError } from 'quorate'
import {
  checkHistory,
  type CheckOptions,
  type HistoryRecord,
  type Model,
  readHistory,
  type Verdict,
} from 'quorate/checker'
import type { QuorateNode } from 'quorate/node'

export const pages = (cache: Cache): unknown => cache.keyspace('pages:', { codec: compressed() })

export const callOf = (error: QuorateError): unknown[] => [error.operation, error.key]

export function verdictOf(file: string, model: Model, options: CheckOptions): Verdict {
  return checkHistory(readHistory(file, model), options).verdict
}

export const durationOf = (record: HistoryRecord): number => (record.return ?? record.call) - record.call

export function measures(node: QuorateNode): (number | undefined)[] {
  const { ports, busiestClients, saturation, drainedNodes } = node.status()
  return [
    ports?.[0]?.connectionsMax,
    busiestClients?.[0]?.workMsPerSecond,
    saturation?.forMs,
    drainedNodes?.length,
  ]
}
