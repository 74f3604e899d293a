// The cursor of a watch: the position at which each shard's stream resumes. It is serialized lazily, when the program reads it.
import { crc32 } from 'node:zlib'
import { type ClusterId, type GroupId, offHeap, type WatchFilter, type WatchOrigin } from '@quorate/protocol'
import { argumentInvalid } from '../api/argument-invalid.ts'

export interface ShardCursor {
  readonly group: GroupId
  /** The shard is in every map with this epoch or later, until it is retired. */
  readonly knownAt: number
  readonly origin: WatchOrigin
}

export interface Cursor {
  /** A hash of the cluster's id. */
  readonly cluster: number
  /** Empty if resuming from this cursor has to emit a `gap`. */
  readonly shards: readonly ShardCursor[]
  /** Whether the watch had delivered valid entries with tags or a stale window. A watch that resumes cannot report their end. */
  readonly hasTaggedEntries: boolean
}

const FORMAT = 'w1'
/** Follows the cluster's number. Applications store cursors, so the form must stay. */
const TAGGED = '-t'
const RADIX = 36

export const clusterHash = (clusterId: ClusterId | null): number => crc32(clusterId ?? '')
const filterHash = ({ key, isPrefix }: WatchFilter): string =>
  crc32(offHeap(key), Number(isPrefix)).toString(RADIX)

/**
 * Returns `w1_CLUSTER_FILTER_SHARD…_CHECKSUM`. Each SHARD has the group, `knownAt`, and then a position, a move number, or nothing if the
 * stream starts at the shard's creation.
 */
export function cursorText({ cluster, shards, hasTaggedEntries }: Cursor, filter: WatchFilter): string {
  const fields = shards.map(({ group, knownAt, origin }) => {
    const place = origin.type === 'after' ? [origin.version, origin.index] : []
    const numbers = [group, knownAt, ...(origin.type === 'arrival' ? [origin.move] : place)]
    return numbers.map((number) => number.toString(RADIX)).join('-')
  })
  const text = [
    FORMAT,
    cluster.toString(RADIX) + (hasTaggedEntries ? TAGGED : ''),
    filterHash(filter),
    ...fields,
  ].join('_')
  return `${text}_${crc32(text).toString(RADIX)}`
}

/** @throws QuorateError `ARGUMENT_INVALID`, `not-done`, unless the cursor came from a watch of the same key or prefix. */
export function parseCursor(text: unknown, filter: WatchFilter): Cursor {
  const fields = typeof text === 'string' ? text.split('_') : []
  const checksum = fields.pop()
  const [format, cluster = '', ofFilter, ...shards] = fields
  if (format !== FORMAT || checksum !== crc32(fields.join('_')).toString(RADIX)) throw invalidCursor()
  if (ofFilter !== filterHash(filter))
    throw argumentInvalid('the cursor belongs to a watch of another key or prefix', HINT)
  return {
    cluster: numberIn(cluster),
    shards: shards.map(parseShard),
    hasTaggedEntries: cluster.endsWith(TAGGED),
  }
}

function parseShard(field: string): ShardCursor {
  const [group = 0, knownAt, first, index] = field.split('-').map(numberIn)
  if (group === 0 || group >= 2 ** 32 || knownAt === undefined) throw invalidCursor()
  if (first === undefined) return { group, knownAt, origin: { type: 'birth' } }
  if (index !== undefined) return { group, knownAt, origin: { type: 'after', version: first, index } }
  if (first === 0) throw invalidCursor()
  return { group, knownAt, origin: { type: 'arrival', move: first } }
}

function numberIn(text: string): number {
  const number = Number.parseInt(text, RADIX)
  if (!Number.isSafeInteger(number)) throw invalidCursor()
  return number
}

const HINT = 'pass an unmodified cursor from a watch of the same key or prefix, or watch without one'
const invalidCursor = (): Error => argumentInvalid('not a valid watch cursor', HINT)

/** The successive cursors of a watch. They share one append-only list, so the cost per change does not depend on the number of shards. */
export class CursorLog {
  /**
   * A cursor for every shard, followed by updates for individual shards. Invariant: existing elements never change; the array is only
   * appended to or replaced.
   */
  #steps: ShardCursor[] = []
  #shards = 0

  reset(shards: readonly ShardCursor[]): void {
    this.#steps = [...shards]
    this.#shards = shards.length
  }

  step(shard: ShardCursor): void {
    if (this.#steps.length > 2 * this.#shards + 64) this.reset(newest(this.#steps))
    this.#steps.push(shard)
  }

  /** Returns a function that lazily computes the shard cursors as of this call. */
  snapshot(): () => ShardCursor[] {
    const steps = this.#steps
    const { length } = steps
    return () => newest(steps.slice(0, length))
  }
}

const newest = (steps: readonly ShardCursor[]): ShardCursor[] => [
  ...new Map(steps.map((step) => [step.group, step])).values(),
]
