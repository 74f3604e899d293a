/**
 * Places near cache reads in the execution order of their key's operations. Such a read carries the position (epoch, version and log time)
 * of the cached answer. That position may appear outdated even if the key has not changed, because positions advance with every write to
 * the shard.
 *
 * No read is exempted from checking. A `lease` read is ordered after every answer for its key that returned before the read was called, and
 * the checkers then require its value to be correct at that position.
 */
import { isPositioned, type Operation, type OperationPosition, type Positioned } from './operation.ts'

/** Returns one key's operations in their original order, with positions adjusted so that the checkers can compare them with real time. */
export function placeMemoryReads<One extends Operation>(operations: readonly One[]): readonly One[] {
  if (!operations.some(({ isFromMemory }) => isFromMemory === true)) return operations
  const answers = (operations as readonly Operation[])
    .filter(isPositioned)
    .filter(({ type, f }) => type === 'ok' && f !== 'evict')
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

/** `reads` must be sorted by call time, and `ended` by return time. */
function placeLeaseReads(reads: readonly Positioned[], ended: readonly Positioned[]): Positions {
  const positions: Positions = new Map()
  let [next, epoch, version] = [0, 0, 0]
  for (const read of reads) {
    for (let one = ended[next]; one !== undefined && (one.returnMs ?? 0) < read.callMs; one = ended[++next]) {
      if (isStale(one)) continue
      version = Math.max(version, one.position.version)
      // Ignore the epoch of a scan page, because it may belong to another slot.
      if (one.inPage !== true) epoch = Math.max(epoch, one.position.epoch)
    }
    const own = read.position
    const adjusted = { epoch: Math.max(epoch, own.epoch), version: Math.max(version, own.version), t: own.t }
    positions.set(read, adjusted)
  }
  return positions
}

/**
 * A client that receives a version that it has already cached keeps the old answer and only resets its age. A stale read therefore takes
 * the position of the newest earlier read that returned the same version.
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
 * Extends an eviction's return time to the last near cache read that still saw the entry.
 *
 * An eviction is reported when a replica applies it, but a near cache keeps the entry until the invalidation completes. This delay is
 * legal, because no client waits for an eviction. If an answer reveals the eviction sooner, all later reads are already ordered after it.
 */
function extendUntilInvalidated<One extends Operation>(eviction: One, reads: readonly Positioned[]): One {
  const last = reads.findLast(({ position }) => position.version < (eviction.position?.version ?? 0))
  return last === undefined || last.callMs <= (eviction.returnMs ?? 0)
    ? eviction
    : { ...eviction, returnMs: last.callMs }
}
