// Turns the outages of single shards into one `away` and one `back` event for the client (docs/guide/observing.md, "Away and back").
//
// One silent shard is enough, because the calls for its keys already fail, and an event for each shard would be many alerts for one dead
// cluster. An idle client does not poll, because thousands of them would load a cluster that nobody uses.
import type { GroupId } from '@quorate/protocol'
import type { Timer } from '@quorate/runtime'
import { codeForUser, errorOf } from '../calls/failures.ts'
import type { Failure } from '../calls/outcome.ts'
import { BACK_AFTER_MS } from '../limits.ts'
import type { ClientRuntime } from '../runtime.ts'
import type { Events } from './events.ts'

/** A shard that does not answer. */
export interface Silence {
  /** 0 if the client has no shard map yet. */
  readonly group: GroupId
  /** When the silence began, in monotonic ms. */
  readonly silentSince: number
  /** When the shard counts as away, unless it answers first. */
  readonly awayAt: number
  readonly failure: Failure
}

/** Invariant: `away` and `back` alternate, beginning with `away`. */
export class Availability {
  readonly #runtime: Pick<ClientRuntime, 'clock' | 'timers'>
  readonly #events: Events
  /** When the reported outage began, in monotonic ms; null unless the last event was `away`. */
  #awaySince: number | null = null
  /** Emits the next event, unless an update cancels it. */
  #timer: Timer | null = null
  #isClosed = false

  constructor(runtime: Pick<ClientRuntime, 'clock' | 'timers'>, events: Events) {
    this.#runtime = runtime
    this.#events = events
  }

  get isObserved(): boolean {
    return this.#events.hasListener('away')
  }

  /** Whether the client is away, and no `back` is due yet. */
  get awaitsAnswer(): boolean {
    return this.#awaySince !== null && this.#timer === null
  }

  /** Called whenever the silent shards change. Without a silent shard, `isServing` says whether calls can succeed again. */
  update(silences: readonly Silence[], isServing: boolean): void {
    const { clock, timers } = this.#runtime
    const now = clock.monotonicMs()
    const [first] = silences.toSorted((one, other) => one.awayAt - other.awayAt)
    this.#cancel()
    if (this.#isClosed) return
    if (this.#awaySince === null) {
      if (first === undefined) return
      this.#timer = timers.after(Math.max(0, first.awayAt - now), () => this.away(first))
    } else if (first === undefined && isServing)
      this.#timer = timers.after(BACK_AFTER_MS, () => this.back(now))
  }

  /** Emits `away`, unless it was the last event. */
  away({ group, silentSince, failure }: Omit<Silence, 'awayAt'>): void {
    this.#cancel()
    if (this.#awaySince !== null || this.#isClosed) return
    this.#awaySince = silentSince
    const message = `${group === 0 ? 'the cluster' : `shard ${group}`} does not answer: ${failure.message}`
    this.#events.emit('away', { error: errorOf({ code: codeForUser(failure.code), message }, 'not-done') })
  }

  /** Emits `back` if the last event was `away`. */
  back(answeredAt: number): void {
    this.#cancel()
    if (this.#awaySince === null || this.#isClosed) return
    const awayMs = Math.round(answeredAt - this.#awaySince)
    this.#awaySince = null
    this.#events.emit('back', { awayMs })
  }

  close(): void {
    this.#isClosed = true
    this.#cancel()
  }

  #cancel(): void {
    this.#timer?.cancel()
    this.#timer = null
  }
}
