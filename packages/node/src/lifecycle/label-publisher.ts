// Publishes this node's configured location labels to the cluster (docs/operations/settings.md, "Labels").
import { type Labels, type OperationAnswer, normalizeLabelCase } from '@quorate/protocol'
import type { Timer } from '@quorate/runtime'
import type { NodeContext } from '../base/context.ts'
import type { OperationRouter } from '../control/members/operation-router.ts'

export interface LabelPublisherDeps extends Pick<NodeContext, 'self' | 'timers' | 'event'> {
  readonly router: Pick<OperationRouter, 'operate'>
}

/** The retry interval while the cluster is forming, this node has not joined yet, or the meta group has no leader. */
const RETRY_MS = 250
/** The retry interval after the cluster rejects the labels, for example because some nodes do not support labels. */
const REFUSED_RETRY_MS = 10_000
/** Temporary refusals that are unrelated to the labels themselves. */
const TRANSIENT_CODES: ReadonlySet<string> = new Set(['NO_LEADER', 'UNKNOWN', 'OVERLOADED', 'UNKNOWN_NODE'])

/**
 * Publishes the labels once per node start, so that they override earlier `quorate node label` commands. Labels that the settings do not
 * mention are unchanged.
 */
export class LabelPublisher {
  readonly #deps: LabelPublisherDeps
  readonly #labels: Labels
  #timer: Timer | null = null
  #isClosed = false
  #lastRefusal: string | null = null

  constructor(deps: LabelPublisherDeps, labels: Labels) {
    this.#deps = deps
    this.#labels = labels
    if (Object.keys(labels).length > 0) this.#schedulePublish(0)
  }

  close(): void {
    this.#isClosed = true
    this.#timer?.cancel()
  }

  #schedulePublish(ms: number): void {
    this.#timer = this.#deps.timers.after(ms, () => void this.#publish())
  }

  async #publish(): Promise<void> {
    const answer = await this.#requestChange()
    if (this.#isClosed || answer === null) return
    if (TRANSIENT_CODES.has(answer.code)) return this.#schedulePublish(RETRY_MS)
    if (answer.message !== this.#lastRefusal)
      this.#deps.event({ code: 'labels_refused', labels: this.#labels, reason: answer.message })
    this.#lastRefusal = answer.message
    this.#schedulePublish(REFUSED_RETRY_MS)
  }

  /** Resolves with null once the cluster has the labels, or else with the refusal. */
  async #requestChange(): Promise<Extract<OperationAnswer, { ok: false }> | null> {
    const { self, router } = this.#deps
    const seen = await router.operate({ do: 'view' })
    if (!seen.ok) return seen
    const own = seen.view?.nodes.find((node) => node.dirId === self)
    if (seen.view == null || own === undefined)
      return { ok: false, code: 'UNKNOWN_NODE', message: 'this node is not in the shard map yet' }
    const wanted = Object.entries(normalizeLabelCase(this.#labels, seen.view))
    const changed = wanted.filter(([name, value]) => own.labels[name] !== value)
    if (changed.length === 0) return null
    const answer = await router.operate({
      do: 'change',
      change: { labels: { [self]: Object.fromEntries(changed) } },
    })
    return answer.ok ? null : answer
  }
}
