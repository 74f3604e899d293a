// Tracks which replicas have caught up since this process started. Until it has caught up, a replica may lack entries that it served to
// readers before a crash.

/**
 * Stores each replica's catch-up target: the first commit index that it learned from a leader after this process started.
 *
 * Once the replica has applied that index, it has everything that it served before a crash. This holds because the leader's term is at
 * least the highest term on the replica's disk. An index that was capped to the end of the replica's log may be too low, and is ignored.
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
