// Checks that replicas with the same applied index have the same state hash (rule 21). It keeps the hash of every index that it observes.
import type { NodeStatus } from '@quorate/node'
import type { Violation } from './violation.ts'

export class StateHashChecker {
  readonly violations: Violation[] = []
  readonly #known = new Map<string, { readonly hash: string; readonly node: string }>()
  readonly #leaders = new Map<string, string>()
  #compared = 0

  /** The number of hashes that were compared with another node's hash. */
  get compared(): number {
    return this.#compared
  }

  observe(status: NodeStatus): void {
    for (const shard of status.shards) {
      if (shard.state !== 'live') continue
      this.#observeHash(status.id, shard.group, shard.appliedIndex, shard.stateHash)
      if (shard.role === 'leader') this.#observeLeader(status.id, shard.group, shard.term)
    }
  }

  #observeHash(node: string, group: number, appliedIndex: number, hash: string): void {
    if (appliedIndex === 0) return
    const key = `${group}/${appliedIndex}`
    const known = this.#known.get(key)
    if (known === undefined) {
      this.#known.set(key, { hash, node })
      return
    }
    if (known.node !== node) this.#compared += 1
    if (known.hash !== hash)
      this.#violate(
        `state hashes differ in group ${group} at index ${appliedIndex}: ${known.node} has ${known.hash}, ${node} has ${hash}`,
      )
  }

  /** Checks election safety (Figure 3.2): at most one leader in a term. */
  #observeLeader(node: string, group: number, term: number): void {
    const key = `${group}/${term}`
    const known = this.#leaders.get(key)
    if (known === undefined) this.#leaders.set(key, node)
    else if (known !== node)
      this.#violate(`group ${group} has two leaders in term ${term}: ${known}, ${node}`)
  }

  #violate(message: string): void {
    this.violations.push({ checker: 'state', message, operations: [] })
  }
}
