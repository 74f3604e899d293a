// Tracks which replicas have caught up since this process started. Until it has caught up, a replica may lack entries that it served to
// readers before a crash.

/**
 * Stores the first commit index that each replica learned from a leader since this process started, ignoring indexes that were capped to
 * the replica's log. That index covers everything the replica served before a crash, because the leader's term is at least the highest term
 * on the replica's disk.
 */
export class FirstCommits {
  readonly #first = new Map<number, number>()

  /**
   * Records a commit index reported by the leader of the replica's current term, which may be the replica itself. The index must not be
   * capped to the replica's log.
   */
  record(incarnation: number, commitIndex: number): void {
    if (!this.#first.has(incarnation)) this.#first.set(incarnation, commitIndex)
  }

  reached(incarnation: number, appliedIndex: number): boolean {
    return appliedIndex >= (this.#first.get(incarnation) ?? Infinity)
  }
}
