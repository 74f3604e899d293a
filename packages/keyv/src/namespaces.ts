// The namespaces that an adapter serves: mostly one, that of its Keyv. A Keyv without a namespace counts as ''.

/** Keyv 5 puts this between a namespace and a key. */
export const SEPARATOR = ':'

export class Namespaces {
  /** The newest is the last. */
  #names: readonly string[] = []
  #areAdapterManaged = false

  /** Whether the adapter is in charge of namespaces, as with Keyv 6: then keys always come without theirs. */
  get areAdapterManaged(): boolean {
    return this.#areAdapterManaged
  }

  /** The namespace that was named last. */
  get newest(): string {
    return this.#names.at(-1) ?? ''
  }

  /** Records that a Keyv 6 took the store, and leaves namespaces to it. Keyv names its own next, if it has one. */
  markAdapterManaged(): void {
    this.#areAdapterManaged = true
    if (this.#names.length === 0) this.#names = ['']
  }

  /**
   * Adds a namespace. `isAlone`: only one Keyv uses the adapter, and the name replaces the one that it had before.
   * @throws TypeError if it belongs to a second Keyv, and keys do not tell the two apart.
   */
  add(name: string, isAlone: boolean): void {
    const others = isAlone ? [] : this.#names.filter((other) => other !== name)
    const conflicting = others.find((other) => this.areAdapterManaged || !areDisjoint(other, name))
    if (conflicting !== undefined)
      throw new TypeError(
        `this store already serves ${nameOf(conflicting)}: create a separate store for ${nameOf(name)} (stores can share a client)`,
      )
    this.#names = [...others, name]
  }

  /**
   * Returns the namespace of a key. All keys of one call belong to the same one.
   * @throws TypeError if there are several, and the key belongs to none.
   */
  of(key: string): string {
    if (this.#names.length < 2) return this.newest
    const name = this.#names.find((one) => isPrefixed(key, one))
    if (name === undefined)
      throw new TypeError(
        `key ${key} is not in any of the namespaces ${this.#names.join(', ')}: create one store per namespace`,
      )
    return name
  }

  /** Returns the only namespace. @throws TypeError if there are several: the caller does not say which one it means. */
  only(): string {
    if (this.#names.length < 2) return this.newest
    throw new TypeError(
      `cannot clear a store that is shared by the namespaces ${this.#names.join(', ')}: create one store per namespace`,
    )
  }
}

export const isPrefixed = (key: string, namespace: string): boolean =>
  namespace !== '' && key.startsWith(namespace + SEPARATOR)

const nameOf = (namespace: string): string =>
  namespace === '' ? 'keys without a namespace' : `namespace ${namespace}`

/** Whether no key of one namespace can be taken for a key of the other. */
function areDisjoint(one: string, other: string): boolean {
  if (one === '' || other === '') return false
  return !isPrefixed(one + SEPARATOR, other) && !isPrefixed(other + SEPARATOR, one)
}
