// Checks the tags of a stored entry for the key browser, which knows no tag scope and must change nothing.
import { findTagScope, type TagChecker, type TagHeader } from '@quorate/protocol'
import type { QuorateCacheOptions } from './cache-options.ts'
import { stateReads } from './tags/tag-state-store.ts'
import { TagScope } from './tags/tag-scope.ts'

/** Bounds the memory in a cluster with a scope for each tenant. */
const SCOPES_MAX = 1_000

export class TagInspector {
  readonly #deps: ConstructorParameters<typeof TagScope>[1]
  /** The scopes found so far, by origin. The entries of one scope share its lookups. */
  readonly #scopes = new Map<string, TagScope>()

  constructor(options: QuorateCacheOptions) {
    this.#deps = { ...options, operations: options.clientOperations, isReadOnly: true }
  }

  async freshnessOf(
    key: Uint8Array,
    header: TagHeader,
    timeout: number,
  ): ReturnType<TagChecker['freshnessOf']> {
    const scope = this.#scopes.get(header.origin) ?? this.#findScope(key, header.origin)
    const options = { read: stateReads.linearizable, timeout, ttlMs: 0, allowStale: true }
    return scope?.check(header, header.tags, options) ?? null
  }

  #findScope(key: Uint8Array, origin: string): TagScope | null {
    const name = findTagScope(origin, this.#deps.topology.clusterId ?? '', key)
    if (name === undefined) return null
    const scope = new TagScope(name, this.#deps)
    if (this.#scopes.size >= SCOPES_MAX) this.#scopes.clear()
    this.#scopes.set(origin, scope)
    return scope
  }
}
