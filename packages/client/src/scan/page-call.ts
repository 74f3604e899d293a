// The call that fetches one page of a scan: an unbatched read, sent to the shard that owns the slot at which the scan resumes.
import type { GroupId, Outcome, Result, ScanSection } from '@quorate/protocol'
import { Call } from '../calls/call.ts'
import type { AppliedAnswer, CallResult, Failure } from '../calls/outcome.ts'
import type { Topology } from '../route/topology.ts'

export type ScanResult = Extract<Result, { type: 'page' | 'keys' | 'counts' }>

/** Specifies the page to fetch. */
export interface ScanPageRequest {
  readonly prefix: Uint8Array
  /** The slot at which the scan resumes. */
  readonly slot: number
  /** Equals `returns` of the sections. */
  readonly returns?: ScanSection['returns']
  /** Builds the request for this page, limited to the slots of the given group. */
  readonly sectionFor: (group: GroupId) => ScanSection
}

export class PageCall extends Call {
  readonly end: Promise<CallResult>
  readonly #request: ScanPageRequest
  readonly #sections = new Map<GroupId, ScanSection>()
  #settle: (end: CallResult) => void = () => undefined

  constructor(request: ScanPageRequest, now: number, timeoutMs: number) {
    super('scan', now, timeoutMs)
    this.#request = request
    this.isUnbatched = true
    this.end = new Promise((resolve) => {
      this.#settle = resolve
    })
  }

  get prefix(): Uint8Array {
    return this.#request.prefix
  }

  accepts(result: Result): result is ScanResult {
    return result.type === (this.#request.returns ?? 'page')
  }

  /** Memoizes the request per group. Any of the attempts may be the one that is answered, so all must request the same slots. */
  sectionFor(group: GroupId): ScanSection {
    const section = this.#sections.get(group) ?? this.#request.sectionFor(group)
    this.#sections.set(group, section)
    return section
  }

  override target(quote: (key: Uint8Array) => string): string {
    return ` all keys with the prefix ${quote(this.#request.prefix)}`
  }

  groupIn(topology: Topology): GroupId {
    return topology.groupOf(this.#request.slot)
  }

  applied(answer: AppliedAnswer, group: GroupId): void {
    this.#settle({ answer, group })
  }

  failed(failure: Failure, outcome: Outcome): void {
    this.#settle({ failure, outcome })
  }
}
