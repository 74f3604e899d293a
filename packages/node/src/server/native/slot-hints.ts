// Sends one client the new owners of slots that a local shard refused, so that the client does not need to fetch a map
// (docs/internals/sessions.md, "Clients while slots move").
//
// The shard map lags by a second, so a refusing node sends a `hints` frame ahead of its answers. Hints say where the slot went, and the
// slots that left with it. The client follows hints for slots that it believed to be on that shard, until the next map arrives. While the
// old rows remain, the leader refuses reads, and writes without the flag `settles`, at once, without the log or a round of confirmations.
import {
  type Answer,
  BadFrameError,
  commandKeys,
  type ClientRequest,
  type GroupId,
  nextSlotIn,
  type SlotHint,
  slotOf,
} from '@quorate/protocol'
import type { Service } from '../service.ts'

type HintedService = Pick<Service, 'newOwnerOf' | 'leaderHint' | 'slotsMovedWith'>

export class SlotHints {
  readonly #service: HintedService
  /** The slots that were refused since the last answer to the client, by the shard that refused them. */
  readonly #refused = new Map<GroupId, Set<number>>()

  constructor(service: HintedService) {
    this.#service = service
  }

  /** Records the slots for which the shard answered `MOVED`. */
  answered(group: GroupId, request: ClientRequest, answers: readonly Answer[]): void {
    if (!answers.some(isMoved)) return
    const slots = slotsOf(request)
    for (const [at, answer] of answers.entries()) if (isMoved(answer)) this.refusedSlot(group, slots[at])
  }

  /** Records all slots of a request that was refused as a whole. The request may not have been validated, so it can be malformed. */
  refused(group: GroupId, request: ClientRequest): void {
    try {
      for (const slot of slotsOf(request)) this.refusedSlot(group, slot)
    } catch (error) {
      if (!(error instanceof BadFrameError)) throw error
    }
  }

  /**
   * Returns the known new owners of the recorded slots, and clears the records. The hints also cover slots that moved along with them,
   * which saves the client one refusal per slot.
   */
  take(): readonly SlotHint[] {
    if (this.#refused.size === 0) return []
    const hints = [...this.#refused].flatMap(([from, slots]) => this.#hintsFor(from, slots))
    this.#refused.clear()
    return hints
  }

  #hintsFor(from: GroupId, slots: ReadonlySet<number>): SlotHint[] {
    const slotsByOwner = new Map<GroupId, number[]>()
    const reported = new Set<number>()
    for (const slot of slots) {
      const to = reported.has(slot) ? null : this.#service.newOwnerOf(slot, from)
      if (to === null) continue
      const movedWith = this.#service.slotsMovedWith(slot, from).filter((one) => !reported.has(one))
      for (const one of movedWith) reported.add(one)
      slotsByOwner.set(to, [...(slotsByOwner.get(to) ?? []), ...movedWith])
    }
    return [...slotsByOwner].map(([to, gone]) => ({
      from,
      to,
      leader: this.#service.leaderHint(to),
      slots: gone,
    }))
  }

  refusedSlot(group: GroupId, slot: number | undefined): void {
    if (slot === undefined) return
    const known = this.#refused.get(group)
    if (known === undefined) this.#refused.set(group, new Set([slot]))
    else known.add(slot)
  }
}

const isMoved = (answer: Answer): boolean => answer.type === 'refused' && answer.code === 'MOVED'

/** Returns the request's slots, in the order of its answers. For a scan, returns only the first slot, where the page would begin. */
function slotsOf(request: ClientRequest): readonly number[] {
  if (request.type === 'read') return request.section.keys.map(slotOf)
  if (request.type === 'program') return [slotOf(request.section.key)]
  if (request.type === 'scan') return [nextSlotIn(request.section.slots, 0)]
  return commandKeys(request.section).map(slotOf)
}
