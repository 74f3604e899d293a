/**
 * Gives reads from a near cache their place in the order of a key. Such a read carries the position of the answer that the client kept, and
 * a position counts the writes of the whole shard. Later answers about the same key therefore have higher positions, although the key has
 * not changed.
 *
 * No read is excused here. A `lease` read moves behind every answer about its key that had ended before its call, and the checkers then
 * require that its value is still right in that place.
 */
import type { Operation, OperationPosition } from '../workload/history.ts'
import { answersOf, type Positioned } from './positioned.ts'

/** Returns the operations of one key in their order, with positions that the checkers can compare with real time. */
export function placeMemoryReads<One extends Operation>(operations: readonly One[]): readonly One[] {
  if (!operations.some(({ isFromMemory }) => isFromMemory === true)) return operations
  const answers = answersOf<Operation>(operations).filter(({ f }) => f !== 'evict')
  const reads = answers
    .filter(({ isFromMemory }) => isFromMemory === true)
    .toSorted((left, right) => left.callMs - right.callMs)
  const ended = answers.toSorted((left, right) => (left.returnMs ?? 0) - (right.returnMs ?? 0))
  const [lease, stale] = [reads.filter((read) => !isStale(read)), reads.filter(isStale)]
  const positions = new Map([...placeLeaseReads(lease, ended), ...placeStaleReads(stale, ended)])
  return operations.map((operation) => {
    const position = positions.get(operation)
    if (position !== undefined) return { ...operation, position }
    return operation.f === 'evict' ? extendUntilInvalidated(operation, lease) : operation
  })
}

type Positions = Map<Operation, OperationPosition>

const isStale = ({ how }: Operation): boolean => how === 'stale'

/** `reads` are in the order of their calls, and `ended` in the order of their returns. */
function placeLeaseReads(reads: readonly Positioned[], ended: readonly Positioned[]): Positions {
  const positions: Positions = new Map()
  let [next, epoch, version] = [0, 0, 0]
  for (const read of reads) {
    for (let one = ended[next]; one !== undefined && (one.returnMs ?? 0) < read.callMs; one = ended[++next]) {
      if (isStale(one)) continue
      version = Math.max(version, one.position.version)
      // A page has the epoch of another slot.
      if (one.inPage !== true) epoch = Math.max(epoch, one.position.epoch)
    }
    const own = read.position
    const adjusted = { epoch: Math.max(epoch, own.epoch), version: Math.max(version, own.version), t: own.t }
    positions.set(read, adjusted)
  }
  return positions
}

/**
 * A client that gets the version which it has already keeps the old answer, and only resets its age. A stale read therefore takes the
 * position of the newest read that had shown the same version.
 */
function placeStaleReads(reads: readonly Positioned[], ended: readonly Positioned[]): Positions {
  const positions: Positions = new Map()
  const newest = new Map<number | null | undefined, OperationPosition>()
  let next = 0
  for (const read of reads) {
    for (
      let one = ended[next];
      one !== undefined && (one.returnMs ?? 0) <= read.callMs;
      one = ended[++next]
    ) {
      const known = newest.get(one.seen?.version)
      if (one.f === 'get' && one.inPage !== true && (known === undefined || isBelow(known, one.position)))
        newest.set(one.seen?.version, one.position)
    }
    const adjusted = newest.get(read.seen?.version)
    if (adjusted !== undefined && isBelow(read.position, adjusted)) positions.set(read, adjusted)
  }
  return positions
}

const isBelow = (left: OperationPosition, right: OperationPosition): boolean =>
  (left.epoch - right.epoch || left.version - right.version) < 0

/**
 * An eviction is reported when a replica applies it, but a near cache has the entry until its recall ends. Nobody waits for an eviction, so
 * it may take effect that late, provided that no answer has shown it before: such an answer moves later reads behind the eviction.
 */
function extendUntilInvalidated<One extends Operation>(eviction: One, reads: readonly Positioned[]): One {
  const last = reads.findLast(({ position }) => position.version < (eviction.position?.version ?? 0))
  return last === undefined || last.callMs <= (eviction.returnMs ?? 0)
    ? eviction
    : { ...eviction, returnMs: last.callMs }
}
