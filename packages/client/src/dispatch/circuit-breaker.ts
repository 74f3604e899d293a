// Tracks shards that have not responded for several seconds. Operations on these shards fail fast, while a single read keeps probing.
import type { GroupId } from '@quorate/protocol'
import { Call } from '../calls/call.ts'
import type { Deadlines } from '../calls/deadlines.ts'
import type { Drafts } from '../calls/drafts.ts'
import { codeForUser, isLeaderUnreachable } from '../calls/failures.ts'
import type { Failure } from '../calls/outcome.ts'
import { isStaleRead } from '../calls/operation-body.ts'
import { probeKeyOf } from '../link/probe-key.ts'
import { ProgramCall } from '../calls/program-call.ts'
import {
  OUTAGE_CONFIRM_MS,
  OUTAGE_MS_MIN,
  OUTAGE_PROBE_AFTER_MS,
  OUTAGE_PROBE_INTERVAL_MS,
} from '../limits.ts'
import type { Links } from '../link/links.ts'
import type { Availability, Silence } from '../observe/availability.ts'
import type { Topology } from '../route/topology.ts'

interface Outage extends Silence {
  /**
   * The monotonic time in ms since which the shard has been queried continuously without responding. Infinity until an operation has timed
   * out: before that, the outage only leads to `away`, and fails no call.
   */
  since: number
  failure: Failure
  probe: ProbeCall
}

/** The part of `CallDispatcher` that runs probes. */
export interface CircuitBreakerOwner {
  readonly links: Links
  readonly deadlines: Deadlines
  readonly drafts: Drafts
  /** Monotonic time in ms. */
  readonly now: number
  start(call: Call, now: number): void
}

/**
 * An outage starts when an operation times out and its shard has answered no request during that whole time, so an election or a single
 * node failure does not trip the breaker. The outage ends with the shard's next answer. The probes also keep `Links.unreachableSince` up to
 * date. If the application listens for `away`, an operation that is still waiting starts the probes too, so that a long timeout does not
 * delay that event.
 */
export class CircuitBreaker {
  readonly #topology: Topology
  readonly #calls: CircuitBreakerOwner
  /** The timeout of each probe, in ms. A probe that times out is followed by another. */
  readonly #timeoutMs: number
  readonly #outages = new Map<GroupId, Outage>()
  readonly #availability: Availability
  /** Whether a test cache has declared that its node is away. */
  #isDeclared = false
  /** When a probe's backoff was last cut short, in monotonic ms. */
  #expeditedAt = Number.NEGATIVE_INFINITY

  constructor(topology: Topology, calls: CircuitBreakerOwner, timeoutMs: number, availability: Availability) {
    this.#availability = availability
    this.#topology = topology
    this.#calls = calls
    this.#timeoutMs = timeoutMs
  }

  /** Records that a call to the group timed out without an answer. */
  unanswered(call: Call, group: GroupId, failure: Failure, now: number): void {
    const since = call.deadlineAt - call.timeoutMs
    if (this.#topology.answeredAt(group) <= since) this.#trip(call, group, failure, since, now)
  }

  /** Lets calls to the group fail fast once their timeout has passed since `since`. */
  #trip(call: Call, group: GroupId, failure: Failure, since: number, now: number): void {
    const outage = this.#outageFor(call, group, failure, since, now)
    if (outage?.since !== Infinity) return
    outage.since = since
    outage.failure = failure
  }

  /** Probes the group of a call that is about to try again, if the group has been silent for too long. */
  #suspect(call: Call, group: GroupId, now: number): void {
    const since = call.deadlineAt - call.timeoutMs
    // The writes that wait for a session do this themselves, and with a key that the token may read.
    if (call.kind === 'open' || now - since < OUTAGE_PROBE_AFTER_MS) return
    if (this.#topology.answeredAt(group) <= since)
      this.#outageFor(call, group, call.lastFailure ?? noResponse, since, now)
  }

  /** Returns the group's outage, and begins it if necessary. Returns null if the failure says nothing about the group's leader. */
  #outageFor(call: Call, group: GroupId, failure: Failure, silentSince: number, now: number): Outage | null {
    // A probe whose outage is over must not begin another. Nothing would ever end an outage of group 0 in a client that has a map.
    if (call instanceof ProbeCall || isStaleRead(call.how) || !isLeaderUnreachable(failure)) return null
    const known = this.#outages.get(group)
    if (known !== undefined) return known
    const awayAt = Math.max(silentSince + OUTAGE_MS_MIN, now + OUTAGE_CONFIRM_MS)
    const probe = this.#probe(group, probeKeyOf(call), now)
    const outage = { group, silentSince, awayAt, since: Infinity, failure, probe }
    this.#outages.set(group, outage)
    this.#changed(false)
    return outage
  }

  /** Ends the outage of the group, if there is one. */
  answered(group: GroupId): void {
    if (this.#outages.size > 0 ? this.#outages.delete(group) : this.#availability.awaitsAnswer)
      this.#changed(true)
  }

  /**
   * Drops the outages of groups that are not in the latest map. Also drops the outage of group 0, the placeholder group of calls made
   * before the client had a map.
   */
  remapped(): void {
    const { size } = this.#outages
    for (const group of this.#outages.keys())
      if (this.#topology.map?.groups.every((one) => one.group !== group || group === 0) === true)
        this.#outages.delete(group)
    if (this.#outages.size < size || this.#availability.awaitsAnswer) this.#changed(this.#topology.isServing)
  }

  #changed(isServing: boolean): void {
    this.#availability.update([...this.#outages.values()], isServing)
  }

  declareOutage(): void {
    this.#isDeclared = true
    this.#availability.away({ group: 0, silentSince: this.#calls.now, failure: declared })
  }

  endDeclaredOutage(): void {
    this.#isDeclared = false
    this.#outages.clear()
    this.#availability.back(this.#calls.now)
  }

  close(): void {
    this.#availability.close()
  }

  /**
   * Returns the error with which the call should fail fast, or null if it should be attempted. The outage must have lasted at least as long
   * as the call's timeout, because a program with a one-minute timeout wants to wait out a cluster restart. A call with an open attempt
   * never fails fast, because only its shard can tell its outcome.
   */
  failureFor(call: Call, group: GroupId, now: number): Failure | null {
    if (this.#isDeclared && call.kind !== 'open' && !(call instanceof ProbeCall))
      return { ...declared, message: `not sent, because ${declared.message}` }
    if (call.phase !== 'new' && this.#availability.isObserved) this.#suspect(call, group, now)
    const onOutage = call instanceof ProgramCall ? call.program.onOutage : undefined
    if (onOutage === undefined)
      return call.openAttempts > 0 ? null : this.#failureAfter(call.timeoutMs, call, group, now)
    // This call times out only after a minute, and may be the only call to its shard, so the probe has to begin at its first failure.
    if (call.lastFailure !== null) this.#trip(call, group, call.lastFailure, now, now)
    const failure = this.#failureAfter(this.#timeoutMs, call, group, now)
    if (failure === null || call.openAttempts === 0) return failure
    onOutage()
    return null
  }

  #failureAfter(timeoutMs: number, call: Call, group: GroupId, now: number): Failure | null {
    if (this.#outages.size === 0 || call.kind === 'open' || call instanceof ProbeCall) return null
    const own = isStaleRead(call.how) ? undefined : this.#outages.get(group)
    const since = Math.min(own?.since ?? Infinity, this.#calls.links.unreachableSince)
    if (now - since < Math.max(timeoutMs, OUTAGE_MS_MIN)) return null
    const tripped = [own, ...this.#outages.values()].find((outage) => (outage?.since ?? Infinity) < Infinity)
    if (tripped === undefined) return null
    const { code, message } = tripped.failure
    const seconds = Math.floor((now - since) / 1_000)
    // Do not report `TIMEOUT`, because this call was never attempted.
    return {
      code: code === 'TIMEOUT' ? 'CANNOT_CONNECT' : codeForUser(code),
      message: `not sent, because the shard has been unavailable for ${seconds} s: ${message}`,
    }
  }

  /** Called when a call to the group is about to fail fast. Cuts the probe's backoff short, in case the shard has recovered. */
  expediteProbe(group: GroupId, now: number): void {
    if (now - this.#expeditedAt < OUTAGE_PROBE_INTERVAL_MS) return
    const [any] = this.#outages.values()
    const probe = (this.#outages.get(group) ?? any)?.probe
    if (probe?.phase !== 'backoff') return
    this.#expeditedAt = now
    this.#calls.deadlines.pause(probe, now)
  }

  /** Ends the outage if the probe reached the shard's leader. Otherwise starts the next probe. */
  probeEnded(probe: ProbeCall, failure: Failure | null): void {
    const { group, key } = probe
    this.#calls.drafts.release(probe)
    const outage = this.#outages.get(group)
    if (outage?.probe !== probe) return
    if (failure === null || !isLeaderUnreachable(failure)) {
      this.#outages.delete(group)
      // A refusal may also come from another cluster or concern the token, so `back` then waits for an answer.
      this.#changed(failure === null)
    } else if (failure.code !== 'CLOSED') outage.probe = this.#probe(group, key, this.#calls.now)
  }

  #probe(group: GroupId, key: Uint8Array, now: number): ProbeCall {
    const probe = new ProbeCall(group, key, now, this.#timeoutMs, this)
    this.#calls.drafts.write(probe, group, key, { op: 'get', how: null, isNear: false })
    this.#calls.start(probe, now)
    return probe
  }
}

/** An internal read that checks whether an unresponsive shard has recovered. */
class ProbeCall extends Call {
  readonly group: GroupId
  readonly key: Uint8Array
  readonly #outages: CircuitBreaker

  constructor(group: GroupId, key: Uint8Array, now: number, timeoutMs: number, outages: CircuitBreaker) {
    super('get', now, timeoutMs)
    // The value may be too large for the link, and no probe would ever succeed.
    this.isHeaderRead = true
    this.group = group
    this.key = key
    this.#outages = outages
  }

  groupIn(): GroupId {
    return this.group
  }

  applied(): void {
    this.#outages.probeEnded(this, null)
  }

  failed(failure: Failure): void {
    this.#outages.probeEnded(this, failure)
  }
}

const noResponse: Failure = { code: 'CANNOT_CONNECT', message: 'no node is responding' }
const declared: Failure = { code: 'CANNOT_CONNECT', message: 'the test cache is away' }
