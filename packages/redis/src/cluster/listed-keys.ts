// Remembers the keys of other nodes' slots that one connection has listed (docs/internals/redis-port.md, "Cluster clients").
//
// A program may use these keys on the same connection, where its library follows no MOVED. A client with an outdated map sends the same
// keys, and needs a MOVED in the end. The two differ in that a program moves on through its list, and ordinary traffic repeats its keys. A
// time limit alone would either fail a long list, or keep an outdated client from reloading for as long.

/** For this long after a listing, any number of commands may use a listed slot. */
const UNCOUNTED_MS = 3_000
/** A slot stays covered beyond that time until it has had this many commands for each listed key, such as TYPE, TTL, GET and DEL. */
const COMMANDS_PER_KEY = 6
/** An hour. After a listing of millions of keys, a client with an outdated map would otherwise get no MOVED for days. */
const COUNTED_MS = 3_600_000

export class ListedKeys {
  readonly #slots = new Map<number, { readonly listedAt: number; commands: number }>()

  add(slot: number, now: number): void {
    const commands = (this.#slots.get(slot)?.commands ?? 0) + COMMANDS_PER_KEY
    this.#slots.set(slot, { listedAt: now, commands })
  }

  /** Records a command, and returns true if a listing covers it. A node without slots is about to stop, so its clients cannot wait. */
  use(slot: number, hasOwnSlots: boolean, now: number): boolean {
    const listed = this.#slots.get(slot)
    if (listed === undefined) return false
    const isCovered = now - listed.listedAt < (hasOwnSlots && listed.commands > 0 ? COUNTED_MS : UNCOUNTED_MS)
    if (isCovered) listed.commands = Math.max(0, listed.commands - 1)
    else this.#slots.delete(slot)
    return isCovered
  }
}
