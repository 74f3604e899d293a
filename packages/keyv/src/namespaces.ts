// The namespaces that an adapter serves, usually just that of its one Keyv instance. A Keyv without a namespace is represented by ''.
import { quotedPrefix } from '@quorate/protocol'

/** Keyv 5 puts this between a namespace and a key. */
export const SEPARATOR = ':'

export class Namespaces {
  /** In order of registration, newest last. */
  #names: readonly string[] = []
  #areAdapterManaged = false

  /** Whether the adapter manages namespaces, as with Keyv 6. If so, keys always arrive without a namespace prefix. */
  get areAdapterManaged(): boolean {
    return this.#areAdapterManaged
  }

  /** The most recently set namespace. */
  get newest(): string {
    return this.#names.at(-1) ?? ''
  }

  /** Records that Keyv 6 uses this store and delegates namespaces to it. Keyv sets its namespace afterwards, if it has one. */
  markAdapterManaged(): void {
    this.#areAdapterManaged = true
    if (this.#names.length === 0) this.#names = ['']
  }

  /**
   * Adds a namespace. If `isAlone`, only one Keyv instance uses the adapter, so `name` replaces its previous namespace.
   * @throws TypeError if the keys of two Keyv instances would be indistinguishable.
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
   * Returns the namespace of a key. All keys of a call belong to the same namespace.
   * @throws TypeError if there are several namespaces and the key belongs to none.
   */
  of(key: string): string {
    if (this.#names.length < 2) return this.newest
    const name = this.#names.find((one) => isPrefixed(key, one))
    if (name === undefined)
      throw new TypeError(
        `the key ${quotedPrefix(key)} is not in any of the namespaces ${this.#names.join(', ')}: create one store per namespace`,
      )
    return name
  }

  /**
   * Returns the only namespace.
   * @throws TypeError if there are several, because the call is then ambiguous.
   */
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

/** Whether the keys of the two namespaces can never be confused. */
function areDisjoint(one: string, other: string): boolean {
  if (one === '' || other === '') return false
  return !isPrefixed(one + SEPARATOR, other) && !isPrefixed(other + SEPARATOR, one)
}
