// Groups the commands with which several connections add to one collection in the same batch. They share a program, so the leader reads
// and encodes the collection's head once (decision 65).
import type { Batcher } from '../batch/batcher.ts'

type Group<Addition> = [Addition, ...Addition[]]

/** The groups of each batcher's next batch, by stored key. A program has the rights of its token, so tokens share no group. */
export class Additions<Addition> {
  readonly #waiting = new WeakMap<Batcher, Map<string, Group<Addition>>>()
  readonly #send: (group: Group<Addition>) => void

  /** `send` is called just before the batch leaves, so its program joins that batch. */
  constructor(send: (group: Group<Addition>) => void) {
    this.#send = send
  }

  add(batcher: Batcher, name: string, addition: Addition): void {
    const groups = this.#waiting.get(batcher) ?? this.#begin(batcher)
    const group = groups.get(name)
    if (group === undefined) groups.set(name, [addition])
    else group.push(addition)
  }

  #begin(batcher: Batcher): Map<string, Group<Addition>> {
    const groups = new Map<string, Group<Addition>>()
    this.#waiting.set(batcher, groups)
    batcher.beforeNextWrites(() => {
      this.#waiting.delete(batcher)
      for (const group of groups.values()) this.#send(group)
    })
    return groups
  }
}
