// The watchers of one shard, grouped and indexed by filter, so that a change is matched without scanning unrelated groups.
import { KeyMap, slotOfFilter, type WatchFilter, limits } from '@quorate/protocol'
import { keyName } from '@quorate/state-machine'
import type { Watcher } from './watcher.ts'
import type { HistoryRecord } from './history-window.ts'

/** All watchers with the same filter. */
export class WatcherGroup {
  readonly watchers: Set<Watcher> = new Set()
  /** The key or prefix as a string with one character per byte. */
  readonly name: string
  readonly slot: number | null
  readonly keysOnly: boolean
  readonly #filter: WatchFilter
  readonly #readsLongKeys: boolean

  constructor({ filter, readsLongKeys }: Pick<Watcher, 'filter' | 'readsLongKeys'>) {
    this.#readsLongKeys = readsLongKeys
    this.name = keyName(filter.key)
    this.slot = slotOfFilter(filter)
    this.keysOnly = filter.keysOnly === true
    this.#filter = filter
  }

  matches(kept: HistoryRecord): boolean {
    if (kept.type === 'move') return this.slot === null || kept.slots.has(this.slot)
    if (kept.type === 'flush')
      return this.name.startsWith(kept.prefix) || (this.#filter.isPrefix && kept.prefix.startsWith(this.name))
    if (kept.isRenewal && !this.#filter.renewals) return false
    const name = kept.name()
    if (name.length > limits.shortKeyBytes && !this.#readsLongKeys) return false
    return this.#filter.isPrefix ? name.startsWith(this.name) : name === this.name
  }

  has({ filter: { isPrefix, renewals, keysOnly = false }, readsLongKeys }: Watcher): boolean {
    return (
      isPrefix === this.#filter.isPrefix &&
      renewals === this.#filter.renewals &&
      keysOnly === this.keysOnly &&
      readsLongKeys === this.#readsLongKeys
    )
  }
}

export class WatcherGroups {
  /** Indexed by name length, then by name. Invariant: no nested map, array or group is empty. */
  readonly #byLength = new Map<number, Map<string, WatcherGroup[]>>()

  get isEmpty(): boolean {
    return this.#byLength.size === 0
  }

  add(watcher: Watcher): void {
    const name = keyName(watcher.filter.key)
    const named = this.#byLength.get(name.length) ?? new KeyMap<string, WatcherGroup[]>()
    const groups = named.get(name) ?? []
    const group = groups.find((one) => one.has(watcher)) ?? new WatcherGroup(watcher)
    if (group.watchers.size === 0) this.#byLength.set(name.length, named.set(name, [...groups, group]))
    group.watchers.add(watcher)
  }

  remove(watcher: Watcher): void {
    const name = keyName(watcher.filter.key)
    const named = this.#byLength.get(name.length)
    const groups = named?.get(name)
    if (named === undefined || groups === undefined) return
    for (const { watchers } of groups) watchers.delete(watcher)
    const left = groups.filter(({ watchers }) => watchers.size > 0)
    if (left.length > 0) named.set(name, left)
    else named.delete(name)
    if (named.size === 0) this.#byLength.delete(name.length)
  }

  all(): WatcherGroup[] {
    return [...this.#byLength.values()].flatMap((named) => [...named.values()].flat())
  }

  /** Returns the matching records for each group, in order. Groups with no matches are omitted. */
  matchAll(records: Iterable<HistoryRecord>): Map<WatcherGroup, HistoryRecord[]> {
    const sorted = new Map<WatcherGroup, HistoryRecord[]>()
    const offer = (groups: readonly WatcherGroup[], kept: HistoryRecord): void => {
      for (const group of groups) {
        if (!group.matches(kept)) continue
        const wanted = sorted.get(group)
        if (wanted === undefined) sorted.set(group, [kept])
        else wanted.push(kept)
      }
    }
    for (const kept of records) {
      if (kept.type !== 'change') offer(this.all(), kept)
      else {
        const name = kept.name()
        for (const [length, named] of this.#byLength)
          if (length <= name.length) offer(named.get(name.slice(0, length)) ?? none, kept)
      }
    }
    return sorted
  }
}

const none: readonly WatcherGroup[] = []
