// Computes L, the leader's reading of a group's log clock, from the clocks of the group's members (docs/internals/time.md, "The log
// clock").
import type { ShardMap } from '@quorate/protocol'
import type { Configuration } from '@quorate/raft'
import type { QuorumClock } from '../heartbeat/quorum-clock.ts'
import { LogClock } from '../heartbeat/log-clock.ts'
import type { ReplicaHost } from './host.ts'

export interface LeaderClockDeps {
  readonly group: number
  readonly host: Pick<ReplicaHost, 'now' | 'map' | 'peerHealth'>
  readonly configuration: () => Configuration
}

/** The cached quorum clock of a group's members, with the configuration and shard map that it was derived from. */
interface Members {
  readonly configuration: Configuration
  readonly map: ShardMap | null
  readonly clock: QuorumClock
}

export class LeaderClock {
  readonly #deps: LeaderClockDeps
  readonly #clock = new LogClock()
  #members: Members | null = null

  constructor(deps: LeaderClockDeps) {
    this.#deps = deps
  }

  /**
   * Starts a term. `lastStamp` is the stamp of the last log entry. `stampedAt` is when that entry arrived, or null if it predates this
   * process.
   */
  begin(lastStamp: number, stampedAt: number | null): void {
    this.#clock.begin(lastStamp, stampedAt ?? this.#deps.host.now())
  }

  read(): number {
    const now = this.#deps.host.now()
    return this.#clock.read(now, this.#quorumClock().read(now))
  }

  /** Returns how far the log clock is ahead of the voters' wall clocks, or 0 if that is within the tolerance. */
  leadMs(): number {
    const now = this.#deps.host.now()
    return this.#clock.leadOver(this.#quorumClock().wallMs(now), now)
  }

  #quorumClock(): QuorumClock {
    const { host, configuration } = this.#deps
    const [current, { map }] = [configuration(), host.map]
    if (this.#members?.configuration !== current || this.#members.map !== map)
      this.#members = { configuration: current, map, clock: this.#clockOf(current) }
    return this.#members.clock
  }

  #clockOf({ voters, outgoing }: Configuration): QuorumClock {
    const { group, host } = this.#deps
    const members = outgoing.length === 0 ? voters : [...new Set([...voters, ...outgoing])]
    return host.peerHealth.clockOf(members.map((one) => host.map.nodeOf(group, one)))
  }
}
