// Checks the history of a consumer group.
import type { Violation } from './violation.ts'

/** The answered calls of all consumers. Each entry has a job with a name of its own. */
export interface GroupHistory {
  /** The jobs whose XADD was confirmed. */
  readonly confirmed: readonly string[]
  readonly deliveries: readonly Delivery[]
  /** When the first XACK of each id was answered. */
  readonly acknowledgedMs: ReadonlyMap<string, number>
  /** The ids of all XACKs, including those without an answer. */
  readonly sentToAcknowledge: ReadonlySet<string>
}

export interface Delivery {
  readonly id: string
  /** Null if the stream no longer had the entry. */
  readonly job: string | null
  /** True for a read with `>`. */
  readonly isNew: boolean
  readonly callMs: number
}

/** The consumers must have drained the group, which includes claiming and acknowledging all pending entries. */
export function checkGroup({
  confirmed,
  deliveries,
  acknowledgedMs,
  sentToAcknowledge,
}: GroupHistory): Violation[] {
  const delivered = new Set(deliveries.map(({ job }) => job))
  const problems = confirmed.filter((job) => !delivered.has(job)).map((job) => `${job} was lost`)
  for (const id of new Set(deliveries.map((delivery) => delivery.id)))
    if (!sentToAcknowledge.has(id)) problems.push(`${id} left the pending entries without an XACK`)
  const deliveredAsNew = new Set<string>()
  for (const { id, isNew, callMs } of deliveries) {
    if (callMs > (acknowledgedMs.get(id) ?? Infinity)) problems.push(`${id} was delivered after its XACK`)
    if (isNew && deliveredAsNew.has(id)) problems.push(`${id} was delivered twice as a new entry`)
    if (isNew) deliveredAsNew.add(id)
  }
  return problems.map((message) => ({ checker: 'consumer-groups', message, operations: [] }))
}
