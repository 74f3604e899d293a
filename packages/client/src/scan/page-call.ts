// One page of a scan on its way: a read that travels alone, to the shard that has the slot at which the scan goes on.
import { type GroupId, type Outcome, quotedKey, type ScanSection } from '@quorate/protocol'
import { Call } from '../calls/call.ts'
import type { AppliedAnswer, Failure } from '../calls/outcome.ts'
import type { Topology } from '../route/topology.ts'

/** Which page is wanted. */
export interface ScanPageRequest {
  readonly prefix: Uint8Array
  /** The slot at which the scan goes on. */
  readonly slot: number
  /** Returns the request for this page, as one group can answer it. */
  readonly sectionFor: (group: GroupId) => ScanSection
}

export type PageResult =
  | { readonly answer: AppliedAnswer; readonly group: GroupId }
  | { readonly failure: Failure; readonly outcome: Outcome }

export class PageCall extends Call {
  readonly end: Promise<PageResult>
  readonly #request: ScanPageRequest
  readonly #sections = new Map<GroupId, ScanSection>()
  #settle: (end: PageResult) => void = () => undefined

  constructor(request: ScanPageRequest, now: number, timeoutMs: number) {
    super('scan', now, timeoutMs)
    this.#request = request
    this.isUnbatched = true
    this.end = new Promise((resolve) => {
      this.#settle = resolve
    })
  }

  /** Returns the same request for all attempts at one group: any of them may be answered, and the answer must fit what is known here. */
  sectionFor(group: GroupId): ScanSection {
    const section = this.#sections.get(group) ?? this.#request.sectionFor(group)
    this.#sections.set(group, section)
    return section
  }

  override target(): string {
    return ` all keys with the prefix ${quotedKey(this.#request.prefix)}`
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
