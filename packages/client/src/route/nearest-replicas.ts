// Chooses the replica that a stale read asks: the one that answered fastest lately, and none that has just failed.
import type { GroupId } from '@quorate/protocol'
import { REPLICA_LATENCY_TTL_MS, REPLICA_RETRY_MS, REPLICA_LATENCY_SMOOTHING } from '../limits.ts'
import type { Topology } from './topology.ts'

/** The known speed of one node. */
interface ReplicaLatency {
  /** Time from a request to its answer, smoothed, ms; null if it has not been measured since a failure. */
  readonly roundTripMs: number | null
  readonly lastContactAt: number
  readonly failedAt: number
}

/** Reads the topology and never changes it: any replica may answer a stale read, so an answer says nothing about who leads. */
export class NearestReplicas {
  readonly #topology: Topology
  readonly #latencies = new Map<string, ReplicaLatency>()

  constructor(topology: Topology) {
    this.#topology = topology
  }

  /**
   * Returns the next address for a read that the nodes in `tried` have not answered. If all have passed, empties the set and starts over.
   * Returns null if the map names no replica.
   */
  addressFor(group: GroupId, tried: Set<string>, now: number): string | null {
    const addresses = this.#topology.replicasOf(group)
    const { length } = addresses
    // While nothing is known of any replica, different groups begin at different ones.
    const rotated = addresses.map((_, at) => addresses[(at + group) % length] ?? '')
    let candidates = rotated.filter((address) => !tried.has(address))
    if (candidates.length === 0) {
      tried.clear()
      candidates = rotated
    }
    // After a refusal the leader is next: it never refuses a read for its age.
    const leader = this.#topology.leaderOf(group)
    if (tried.size > 0 && leader !== null && candidates.includes(leader)) return leader
    const [nearest] = candidates.toSorted((one, other) => this.#costOf(one, now) - this.#costOf(other, now))
    return nearest ?? null
  }

  answered(address: string, roundTripMs: number, now: number): void {
    const before = this.#roundTripMs(address, now) ?? roundTripMs
    this.#latencies.set(address, {
      roundTripMs: before + REPLICA_LATENCY_SMOOTHING * (roundTripMs - before),
      lastContactAt: now,
      failedAt: -Infinity,
    })
  }

  /** Notes that the node refused a read, could not be reached, or kept a read waiting. */
  failed(address: string, now: number): void {
    this.#latencies.set(address, { roundTripMs: null, lastContactAt: -Infinity, failedAt: now })
  }

  /** Returns what the replicas are sorted by. An unmeasured one costs 0 and comes first, or it would never be measured. */
  #costOf(address: string, now: number): number {
    const failedAt = this.#latencies.get(address)?.failedAt ?? -Infinity
    if (now - failedAt < REPLICA_RETRY_MS) return Number.MAX_VALUE
    return this.#roundTripMs(address, now) ?? 0
  }

  #roundTripMs(address: string, now: number): number | null {
    const known = this.#latencies.get(address)
    return known === undefined || now - known.lastContactAt > REPLICA_LATENCY_TTL_MS
      ? null
      : known.roundTripMs
  }
}
