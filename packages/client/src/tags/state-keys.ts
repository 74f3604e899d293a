// Names the keys that hold the tag state of one scope (docs/internals/tags.md, "Stored form").
import { createHash } from 'node:crypto'
import { tagStatePrefix } from '@quorate/protocol'
import { TAG_KEYS_MEMOIZED, TAG_PLAIN_BYTES_MAX } from '../limits.ts'
import { familyOf } from './families.ts'

export class StateKeys {
  readonly head: string
  /** The key whose version is the start of the latest `invalidateAll`. */
  readonly all: string
  /** The prefixes of all other keys. Families come first, because tags are refilled from them. */
  readonly prefixes: readonly string[]
  /** The prefix of all keys. */
  readonly prefix: string
  /** Each hit with tags needs both keys of each tag. */
  readonly #known = new Map<string, { readonly tag: string; readonly family: string }>()

  constructor(scope: string) {
    this.prefix = tagStatePrefix(scope)
    this.head = `${this.prefix}head`
    this.all = `${this.prefix}all`
    this.prefixes = ['family', 'hard', 'tag'].map((kind) => this.prefix + kind)
  }

  tag(tag: string): string {
    return this.#keysOf(tag).tag
  }

  hard(tag: string): string {
    return this.#key('hard', tag)
  }

  /** Returns the key of the tag's family. */
  family(tag: string): string {
    return this.#keysOf(tag).family
  }

  /** Returns the key from which a `tag/` or `hard/` key is refilled. Returns null for any other key, and for a hashed tag. */
  parentOf(key: Uint8Array): string | null {
    const [, tag] = /^(?:tag|hard)\/(.*)$/s.exec(Buffer.from(key).toString().slice(this.prefix.length)) ?? []
    return tag === undefined ? null : this.family(tag)
  }

  /** Returns the keys that an invalidation of the tags deletes. */
  invalidatedBy(tags: readonly string[], isSoft: boolean): string[] {
    const keys = tags.flatMap((tag) => [this.tag(tag), this.family(tag)])
    return [...new Set(isSoft ? keys : [...keys, ...tags.map((tag) => this.hard(tag))])]
  }

  #keysOf(tag: string): { readonly tag: string; readonly family: string } {
    const known = this.#known.get(tag)
    if (known !== undefined) return known
    if (this.#known.size >= TAG_KEYS_MEMOIZED) this.#known.clear()
    const keys = { tag: this.#key('tag', tag), family: this.#key('family', familyOf(tag)) }
    this.#known.set(tag, keys)
    return keys
  }

  /** Builds a state key. Long names are hashed and use `#` instead of `/`, so that they cannot collide with a short name. */
  #key(kind: string, name: string): string {
    if (Buffer.byteLength(name) <= TAG_PLAIN_BYTES_MAX) return `${this.prefix}${kind}/${name}`
    return `${this.prefix}${kind}#${createHash('sha256').update(name).digest('base64url')}`
  }
}
