// Estimates whether a node has the disk space for another replica, after all running and planned copies (docs/correctness.md, rule 52).
//
// Balancing checks the reported space instead of remembering the nodes that were too full, which a new leader would forget. Repairs and
// drains do not wait for twice the reserve, because a missing copy is worse.
import { type DirId, type GroupId, hasSpaceFor, type MapGroup, spaceNeededFor } from '@quorate/protocol'
import type { PlacementViews } from './placement-plan.ts'

/** A replica that leaves its node frees nothing here, because the space returns only some time after the move. */
export class DiskBudget {
  readonly #views: PlacementViews
  readonly #shardBytes = new Map<GroupId, number>()
  /** The bytes of entries that each node has yet to receive. */
  readonly #comingBytes = new Map<DirId, number>()
  readonly #decliningNodes = new Set<DirId>()

  constructor(groups: readonly MapGroup[], views: PlacementViews) {
    this.#views = views
    for (const { group, replicas } of groups) {
      const storedAt = (node: DirId): number => views.spaceOf(node)?.sizes.get(group) ?? 0
      const bytes = Math.max(0, ...replicas.map(({ node }) => storedAt(node)))
      this.#shardBytes.set(group, bytes)
      for (const { node } of replicas) {
        // This covers a running copy, and a finished copy that the node's last report does not show yet.
        this.#add(node, bytes - storedAt(node))
        if (views.isDeclining(group, node)) this.#decliningNodes.add(node)
      }
    }
  }

  /** Returns whether the node would keep twice its reserve beside a replica of the shard; null if it does not report its space. */
  fits(group: GroupId, node: DirId): boolean | null {
    const space = this.#views.spaceOf(node)
    if (space === null) return null
    const bytes = (this.#comingBytes.get(node) ?? 0) + (this.#shardBytes.get(group) ?? 0)
    return !this.#decliningNodes.has(node) && hasSpaceFor(space, bytes)
  }

  /** Returns the node's free and needed bytes if it lacks the space for its running and planned copies, and otherwise null. */
  shortageOf(node: DirId): { readonly freeBytes: number; readonly neededBytes: number } | null {
    const space = this.#views.spaceOf(node)
    if (space === null) return null
    const neededBytes = spaceNeededFor(space, this.#comingBytes.get(node) ?? 0)
    return space.freeBytes < neededBytes ? { freeBytes: space.freeBytes, neededBytes } : null
  }

  /** Returns the largest size that a replica of the shard has reported, or 0 without a report. */
  sizeOf(group: GroupId): number {
    return this.#shardBytes.get(group) ?? 0
  }

  /** Called when a copy to the node is planned. */
  allocate(group: GroupId, node: DirId): void {
    this.#add(node, this.#shardBytes.get(group) ?? 0)
  }

  /** Called when a planned copy is dropped from the plan again. */
  release(group: GroupId, node: DirId): void {
    this.#add(node, -(this.#shardBytes.get(group) ?? 0))
  }

  #add(node: DirId, bytes: number): void {
    this.#comingBytes.set(node, (this.#comingBytes.get(node) ?? 0) + bytes)
  }
}
