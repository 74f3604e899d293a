// Stale reads: any replica answers from its applied state, and reports an upper bound on that state's age (docs/internals/time.md, "The age
// of a stale read").
//
// A follower adds two durations: the time since it sent the message that the leader's newest heartbeat answers, and the time since the
// leader sent the last heartbeat that a quorum confirmed, which the leader reports. In an idle cluster, the first answer can be 0.7 s
// old. An answer has no age if the follower has not applied the heartbeat's commit index, if the leader capped that index for the
// follower, or if a clock may have stopped.
//
// A restarted replica may have lost entries that it applied before its own disk had them. It refuses all stale reads until it has
// applied everything that a leader of its term reports as committed.
import type { ShardState } from '@quorate/state-machine'
import { executeRead } from './execute-read.ts'
import type { ReplicaHost } from '../replication/group/host.ts'
import type { ReadRequest } from '../base/requests.ts'
import type { Replica } from '../replication/group/replica.ts'
import type { ReadLimiter } from './read-limiter.ts'

interface StaleRead {
  readonly read: ReadRequest
  readonly maxAge: number | null
  readonly fetches: ReadLimiter
}

/**
 * Answers from a state of the shard that was current at most `age` ms ago. Expiry is evaluated at that state's log clock, so an entry is
 * expired only once the log has passed its deadline.
 *
 * Calls `tooOld` instead if the state may be older than `maxAge` ms (null allows any age). It also does so if this replica has not caught
 * up since it started, because it may then lack entries that it served before (D8, D9).
 */
export function readStale(
  host: ReplicaHost,
  replica: Replica<ShardState>,
  { read, maxAge, fetches }: StaleRead,
  tooOld: () => void,
): void {
  const ageNow = (): number | null => host.quiet.staleAge(replica, replica.state.appliedIndex)
  const isTooOld = (age: number | null): boolean => maxAge !== null && (age === null || age > maxAge)
  // Apply before reading, because entries applied between the read and its answer would make the answer appear fresher than it is.
  replica.apply.flush()
  // Applying may have stopped the replica.
  if (replica.condition !== 'live') return read.refused('REPLICA_STOPPED')
  if (!host.quiet.hasCaughtUp(replica, replica.state.appliedIndex) || isTooOld(ageNow())) return tooOld()
  // A declining replica would serve deleted keys while its disk is full. Without a leader, there may be no better answer
  // (docs/internals/shards.md, "Full followers").
  if (replica.raft.leader !== null && host.followerSpace.isDeclining(replica.group)) return tooOld()
  const t = replica.state.clock
  executeRead(
    host,
    replica,
    { keys: read.keys, t, waiter: read.waiter, fetches },
    {
      answers: (answers) => {
        // Fetching rows takes time, so recompute the age for the answer.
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
