// Checks the reads of hashes whose fields are written once and then expire (workload/field-expiry.ts).
import type { Violation } from './violation.ts'

/** A confirmed write. `began` and `ended` order all calls of a run. Times are on the log clock, from any origin that a key's calls share. */
export interface FieldWrite {
  readonly key: string
  readonly field: string
  readonly ended: number
  readonly deadline: number
}

export interface FieldRead {
  readonly key: string
  readonly began: number
  readonly ended: number
  readonly now: number
  readonly exists: boolean
  readonly length: number
  readonly fields: readonly string[]
}

/** `reads` are in the order of their ends. */
export function checkFieldExpiry(writes: readonly FieldWrite[], reads: readonly FieldRead[]): Violation[] {
  const messages = [
    ...reads
      .filter(({ exists, length, fields }) => length !== fields.length || exists !== length > 0)
      .map((read) => `EXISTS, HLEN and HKEYS disagree: ${JSON.stringify(read)}`),
    ...writes.flatMap((write) => faultOf(write, reads) ?? []),
  ]
  return messages.map((message) => ({ checker: 'field-expiry', message, operations: [] }))
}

function faultOf({ key, field, ended, deadline }: FieldWrite, reads: readonly FieldRead[]): string | null {
  let seenExpiredAt = Infinity
  for (const read of reads) {
    if (read.key !== key) continue
    const isShown = read.fields.includes(field)
    if (isShown && deadline <= read.now)
      return `${field} of ${key} was shown ${read.now - deadline} ms after its deadline`
    if (isShown && read.began > seenExpiredAt)
      return `${field} of ${key} came back after a read had seen it expired`
    if (isShown || read.began < ended) continue
    if (deadline > read.now)
      return `${field} of ${key} was missing ${deadline - read.now} ms before its deadline`
    seenExpiredAt = Math.min(seenExpiredAt, read.ended)
  }
  return null
}
