// Counts the client requests to this node since it started, by kind and outcome. Counting allocates nothing.
import { type ClientReply, type ClientRequest, errorCodes, type ReadCorrection } from '@quorate/protocol'
import { DurationHistogram } from '@quorate/storage'
import type { RequestCount, RequestOutcome } from '../measures.ts'
import type { RequestDurations, RequestKind } from '../status.ts'

const requestKinds: readonly RequestKind[] = ['read', 'write']
const outcomes: readonly RequestOutcome[] = ['answered', 'unknown', ...errorCodes]
const indexByOutcome: ReadonlyMap<RequestOutcome, number> = new Map(
  outcomes.map((outcome, index) => [outcome, index]),
)

export class RequestCounts {
  readonly #requests: Readonly<Record<RequestKind, Float64Array>> = {
    read: new Float64Array(outcomes.length),
    write: new Float64Array(outcomes.length),
  }
  readonly #operations: Record<RequestKind, number> = { read: 0, write: 0 }
  readonly #corrections = { falseHits: 0, falseMisses: 0, unseenMisses: 0, redisHits: 0, redisMisses: 0 }

  readonly #durations: Readonly<Record<Exclude<ClientRequest['type'], 'program'>, DurationHistogram>> = {
    read: new DurationHistogram(),
    write: new DurationHistogram(),
    scan: new DurationHistogram(),
  }

  /** Records the time from a request's arrival to its reply. Not called for refused requests. */
  recordDuration(type: Exclude<ClientRequest['type'], 'program'>, durationMs: number): void {
    this.#durations[type].add(durationMs)
  }

  get durations(): RequestDurations {
    const { read, write, scan } = this.#durations
    return { read: read.read(), write: write.read(), scan: scan.read() }
  }

  replied(kind: RequestKind, reply: ClientReply): void {
    const outcome = reply.type === 'answers' ? 'answered' : reply.type === 'open' ? 'unknown' : reply.code
    const index = indexByOutcome.get(outcome) ?? 0
    const counts = this.#requests[kind]
    counts[index] = (counts[index] ?? 0) + 1
    if (reply.type === 'answers') this.#operations[kind] += reply.answers.length
  }

  correct({ falseHits, falseMisses, unseenMisses }: ReadCorrection): void {
    this.#corrections.falseHits += falseHits
    this.#corrections.falseMisses += falseMisses
    this.#corrections.unseenMisses += unseenMisses
  }

  countAtPort(count: number, isHit: boolean): void {
    this.#corrections[isHit ? 'redisHits' : 'redisMisses'] += count
  }

  /** The sums of the corrections of the hit rate, from clients and from the node's Redis ports. */
  get corrections(): ReadCorrection & Readonly<Record<'redisHits' | 'redisMisses', number>> {
    return { ...this.#corrections }
  }

  /** Number of keys read and commands executed. One request may contain many. */
  get operations(): Readonly<Record<RequestKind, number>> {
    return { ...this.#operations }
  }

  /** Request counts by kind and outcome. Zero counts are omitted, except for `answered`. */
  get requests(): RequestCount[] {
    return requestKinds.flatMap((kind) =>
      outcomes
        .map((outcome, index) => ({ kind, outcome, count: this.#requests[kind][index] ?? 0 }))
        .filter(({ outcome, count }) => count > 0 || outcome === 'answered'),
    )
  }
}
