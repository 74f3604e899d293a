// A stream with consumer groups in plain maps, as the reference for the stored form. Ids are whole milliseconds.
interface Pending {
  owner: string
  deliveredAt: number
  deliveries: number
}

interface ModelGroup {
  lastDelivered: number
  readonly consumers: Set<string>
  readonly pending: Map<number, Pending>
}

const idOf = (id: number): string => `${id}-0`
const sorted = (ids: Iterable<number>): number[] => [...ids].toSorted((left, right) => left - right)

export class GroupModel {
  now = 0
  lastId = 0
  readonly entries = new Map<number, string>()
  readonly groups = new Map<string, ModelGroup>()

  add(value: string): string {
    this.entries.set((this.lastId += 1), value)
    return idOf(this.lastId)
  }

  trim(length: number): number {
    const removed = sorted(this.entries.keys()).slice(0, Math.max(0, this.entries.size - length))
    for (const id of removed) this.entries.delete(id)
    return removed.length
  }

  create(name: string): void {
    this.groups.set(name, { lastDelivered: 0, consumers: new Set(), pending: new Map() })
  }

  readNew(group: ModelGroup, owner: string, count: number, needsAck: boolean): unknown[] {
    const ids = sorted(this.entries.keys())
      .filter((id) => id > group.lastDelivered)
      .slice(0, count)
    group.consumers.add(owner)
    for (const id of ids) {
      group.lastDelivered = id
      if (needsAck) group.pending.set(id, { owner, deliveredAt: this.now, deliveries: 1 })
    }
    return ids.map((id) => this.#entryOf(id))
  }

  readHistory(group: ModelGroup, owner: string, after: number, count: number): unknown[] {
    group.consumers.add(owner)
    const owned = this.#pendingOf(group, owner).filter(([id]) => id > after)
    return owned
      .slice(0, count)
      .map(([id]) => (this.entries.has(id) ? this.#deliver(group, id, owner) : [idOf(id), null]))
  }

  claim(group: ModelGroup, owner: string, idleMin: number, ids: readonly number[]): unknown[] {
    group.consumers.add(owner)
    return ids.flatMap((id) => {
      const pending = group.pending.get(id)
      if (!this.entries.has(id)) group.pending.delete(id)
      else if (pending !== undefined && this.now - pending.deliveredAt >= idleMin)
        return [this.#deliver(group, id, owner)]
      return []
    })
  }

  autoClaim(group: ModelGroup, owner: string, idleMin: number, start: number, count: number): unknown[] {
    const ids = sorted(group.pending.keys()).filter((id) => id >= start)
    group.consumers.add(owner)
    const claimed: unknown[] = []
    const deleted: string[] = []
    let at = 0
    for (; at < Math.min(ids.length, 10 * count) && claimed.length + deleted.length < count; at += 1) {
      const id = ids[at] ?? 0
      if (!this.entries.has(id)) deleted.push(idOf(id))
      claimed.push(...this.claim(group, owner, idleMin, [id]))
    }
    return [idOf(ids[at] ?? 0), claimed, deleted]
  }

  deleteConsumer(group: ModelGroup, owner: string): number {
    group.consumers.delete(owner)
    return this.#pendingOf(group, owner).filter(([id]) => group.pending.delete(id)).length
  }

  /** Returns the reply of `XPENDING key group - + count [owner]`. */
  listPending(group: ModelGroup, owner?: string): unknown[] {
    return this.#pendingOf(group, owner).map(([id, pending]) => [
      idOf(id),
      pending.owner,
      this.now - pending.deliveredAt,
      pending.deliveries,
    ])
  }

  /** Each group has two records, and so has each consumer and each pending entry. */
  get records(): number {
    return [...this.groups.values()].reduce(
      (sum, { consumers, pending }) => sum + 2 * (1 + consumers.size + pending.size),
      0,
    )
  }

  #pendingOf({ pending }: ModelGroup, owner?: string): [number, Pending][] {
    return [...pending]
      .filter(([, entry]) => owner === undefined || entry.owner === owner)
      .toSorted(([left], [right]) => left - right)
  }

  #deliver(group: ModelGroup, id: number, owner: string): unknown {
    group.pending.set(id, {
      owner,
      deliveredAt: this.now,
      deliveries: 1 + (group.pending.get(id)?.deliveries ?? 0),
    })
    return this.#entryOf(id)
  }

  #entryOf(id: number): unknown {
    return [idOf(id), ['job', this.entries.get(id)]]
  }
}
