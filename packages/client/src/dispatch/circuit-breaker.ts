// Remembers shards that have answered nobody for some seconds. Operations for them fail at once, and one read goes on asking.
import { type GroupId, keyOfDraft } from '@quorate/protocol'
import { Call } from '../calls/call.ts'
import type { Deadlines } from '../calls/deadlines.ts'
import type { Drafts } from '../calls/drafts.ts'
import { codeForUser, isLeaderUnreachable } from '../calls/failures.ts'
import type { Failure } from '../calls/outcome.ts'
import { isStaleRead } from '../calls/operation-body.ts'
import { OUTAGE_PROBE_INTERVAL_MS, OUTAGE_MS_MIN } from '../limits.ts'
import type { Links } from '../link/links.ts'
import type { Topology } from '../route/topology.ts'

interface Outage {
  /** The shard was asked all the time since then, and answered nobody; monotonic ms. */
  readonly since: number
  readonly failure: Failure
  probe: ProbeCall
}

/** The part of `CallDispatcher` that runs probes. */
export interface CircuitBreakerOwner {
  readonly links: Links
  readonly deadlines: Deadlines
  readonly drafts: Drafts
  /** Monotonic ms. */
  readonly now: number
  start(call: Call, now: number): void
}

/**
 * An outage begins when an operation has waited for its whole deadline and the shard has answered nobody meanwhile. So no election and no
 * node that dies begins one. It ends with the next answer of the shard. The probes also see to it that `Links.unreachableSince` is no old news.
 */
export class CircuitBreaker {
  readonly #topology: Topology
  readonly #calls: CircuitBreakerOwner
  /** Deadline of each probe, ms. Another one follows. */
  readonly #timeoutMs: number
  readonly #outages = new Map<GroupId, Outage>()
  /** When a probe was last hurried, monotonic ms. */
  #expeditedAt = Number.NEGATIVE_INFINITY

  constructor(topology: Topology, calls: CircuitBreakerOwner, timeoutMs: number) {
    this.#topology = topology
    this.#calls = calls
    this.#timeoutMs = timeoutMs
  }

  /** Notes that the deadline of a call for the group has passed without an answer. */
  unanswered(call: Call, group: GroupId, failure: Failure, now: number): void {
    const since = call.deadlineAt - call.timeoutMs
    if (isStaleRead(call.how) || !isLeaderUnreachable(failure) || this.#outages.has(group)) return
    if (this.#topology.answeredAt(group) > since) return
    const key = call.length === 0 ? ANY_KEY : keyOfDraft(call, call.op === 'get' ? 'read' : 'write')
    this.#outages.set(group, { since, failure, probe: this.#probe(group, key, now) })
  }

  /** Ends the outage of the group, if there is one. */
  answered(group: GroupId): void {
    if (this.#outages.size > 0) this.#outages.delete(group)
  }

  /** Forgets outages of groups that the newest map no longer has; 0 is that of a client without a map. */
  remapped(): void {
    for (const group of this.#outages.keys())
      if (this.#topology.map?.groups.every((one) => one.group !== group || group === 0) === true)
        this.#outages.delete(group)
  }

  /**
   * Returns why a call for the group would wait in vain; null if it may be answered. An outage has to be as old as the call's own patience:
   * a program with a timeout of a minute wants to sit out the restart of a cluster.
   */
  failureFor(call: Call, group: GroupId, now: number): Failure | null {
    if (this.#outages.size === 0 || call.kind === 'open' || call instanceof ProbeCall) return null
    const own = isStaleRead(call.how) ? undefined : this.#outages.get(group)
    const since = Math.min(own?.since ?? Infinity, this.#calls.links.unreachableSince)
    if (now - since < Math.max(call.timeoutMs, OUTAGE_MS_MIN)) return null
    const [any] = this.#outages.values()
    const { code, message } = own?.failure ?? any?.failure ?? noResponse
    const seconds = Math.floor((now - since) / 1_000)
    // Nothing was tried that could have taken too long.
    return {
      code: code === 'TIMEOUT' ? 'CANNOT_CONNECT' : codeForUser(code),
      message: `not sent, because the shard has been unavailable for ${seconds} s: ${message}`,
    }
  }

  /** Is told that somebody wants the group, and fails in a moment unless it answers. A probe that backs off asks now. */
  expediteProbe(group: GroupId, now: number): void {
    if (now - this.#expeditedAt < OUTAGE_PROBE_INTERVAL_MS) return
    const [any] = this.#outages.values()
    const probe = (this.#outages.get(group) ?? any)?.probe
    if (probe?.phase !== 'backoff') return
    this.#expeditedAt = now
    this.#calls.deadlines.pause(probe, now)
  }

  /** Ends the outage if the probe has met the shard's leader. Else the next probe follows. */
  probeEnded(probe: ProbeCall, failure: Failure | null): void {
    const { group, key } = probe
    this.#calls.drafts.release(probe)
    const outage = this.#outages.get(group)
    if (outage?.probe !== probe) return
    if (failure === null || !isLeaderUnreachable(failure)) this.#outages.delete(group)
    else if (failure.code !== 'CLOSED') outage.probe = this.#probe(group, key, this.#calls.now)
  }

  #probe(group: GroupId, key: Uint8Array, now: number): ProbeCall {
    const probe = new ProbeCall(group, key, now, this.#timeoutMs, this)
    this.#calls.drafts.write(probe, group, key, { op: 'get', how: null, isNear: false })
    this.#calls.start(probe, now)
    return probe
  }
}

/** A read of the client's own that asks a shard which answers nobody. */
class ProbeCall extends Call {
  readonly group: GroupId
  readonly key: Uint8Array
  readonly #outages: CircuitBreaker

  constructor(group: GroupId, key: Uint8Array, now: number, timeoutMs: number, outages: CircuitBreaker) {
    super('get', now, timeoutMs)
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

/** Stands in for the key of a call that has none: any answer of the shard will do. */
const ANY_KEY = Uint8Array.of(0)
const noResponse: Failure = { code: 'CANNOT_CONNECT', message: 'no node is responding' }
