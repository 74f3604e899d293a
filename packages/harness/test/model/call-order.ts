// Which calls of one client keep their order on a key (docs/guide/consistency.md).
import { type Call, type Change, isCollectionRead } from './program.ts'

const READS = new Set(['get', 'getEntry', 'has', 'getMany'])
const COUNTS = new Set(['incr', 'limit'])
const WRITES = new Set(['set', 'setMany', 'del', 'delMany', 'touch', 'persist', 'transact', ...COUNTS])

const isRead = ({ method, on }: Call): boolean => (on ? isCollectionRead(on) : READS.has(method))
const isWrite = ({ method, on }: Call): boolean => (on ? !isCollectionRead(on) : WRITES.has(method))

/** Whether a call waits for an earlier call of its client on the key, even if the program has not awaited that call. */
export function comesAfter(later: Call, earlier: Call, key: string, hasEarlierWaited: boolean): boolean {
  if (later.options.consistency === 'stale' || earlier.options.consistency === 'stale') return false
  if (['lock', 'lead', 'watch'].includes(later.method)) return false
  // The counts of a key commute, so they need not wait for each other. The counts in a collection do wait.
  if (COUNTS.has(later.method) && COUNTS.has(earlier.method)) return false
  // A read between two writes that are not awaited may see the second.
  if (isRead(earlier)) return isWrite(later) && !hasEarlierWaited
  const changes = earlier.method === 'transact' ? (earlier.operand as Change[]) : []
  if (changes.some((one) => one.key === key && one.op === 'check')) return isWrite(later)
  return isWrite(earlier)
}
