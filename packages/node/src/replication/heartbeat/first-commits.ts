// Tells which replicas have caught up since this process started. Before that, a replica may lack entries that it showed to readers before
// a crash.

/**
 * The first commit index that each incarnation heard of in this life of the process, if it covered all that was committed then. What the
 * replica showed before a crash lies at or below that index: the leader that told it has at least the highest term on the replica's disk.
 */
export class FirstCommits {
  readonly #first = new Map<number, number>()

  /**
   * Notes a commit index told by the leader of the replica's own term, or by itself if it leads. It must not be capped to the replica's
   * log.
   */
  record(incarnation: number, commitIndex: number): void {
    if (!this.#first.has(incarnation)) this.#first.set(incarnation, commitIndex)
  }

  reached(incarnation: number, appliedIndex: number): boolean {
    return appliedIndex >= (this.#first.get(incarnation) ?? Infinity)
  }
}
