// Stale reads: any replica answers from what it has applied, and says how old that may be (docs/internals/time.md, "The age of a stale
// read").
import type { ShardState } from '@quorate/state-machine'
import { executeRead } from './execute-read.ts'
import type { ReplicaHost } from '../replication/group/host.ts'
import type { ReadRequest } from '../base/requests.ts'
import type { Replica } from '../replication/group/replica.ts'

/**
 * Answers with the shard as its log had it at a moment at most `age` ms ago. Deadlines are judged at that moment as well, by the log clock:
 * an entry counts as expired only once the log says so.
 *
 * Calls `tooOld` instead if the state may be older than `maxAge` ms (null: any age will do), or if this replica has not caught up since it
 * was started: it may then lack entries that it showed before (D8, D9).
 */
export function readStale(
  host: ReplicaHost,
  replica: Replica<ShardState>,
  { read, maxAge }: { readonly read: ReadRequest; readonly maxAge: number | null },
  tooOld: () => void,
): void {
  const ageNow = (): number | null => host.quiet.staleAge(replica, replica.state.appliedIndex)
  const isTooOld = (age: number | null): boolean => maxAge !== null && (age === null || age > maxAge)
  // Flush pending entries first. Entries applied between the read and its answer would make the answer seem fresher than it is.
  replica.apply.flush()
  // Applying may have ended the replica.
  if (replica.condition !== 'live') return read.refused('REPLICA_STOPPED')
  if (!host.quiet.hasCaughtUp(replica, replica.state.appliedIndex) || isTooOld(ageNow())) return tooOld()
  const t = replica.state.clock
  executeRead(
    host,
    replica,
    { keys: read.keys, t },
    {
      answers: (answers) => {
        // Fetching rows takes time, so the age is computed anew for the answer.
        const age = ageNow()
        if (isTooOld(age)) return tooOld()
        read.answers(answers, age)
      },
      // Not expected: the read is evaluated at the log clock itself, and a tick is needed only for later times.
      tick: () => tooOld(),
      refused: (code) => (code === 'NOT_LEADER' ? tooOld() : read.refused(code)),
    },
  )
}
