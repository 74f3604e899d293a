// In any order of reads, writes, delays, broken connections and elections, no near cache has less than somebody was shown (rule 28).
import { limits } from '@quorate/protocol'
import { expect, test } from 'vitest'
import { propertySeed } from '../../../../../scripts/property-runs.ts'
import { Dice } from '../../support/dice.ts'
import { BarrierWorld, Outcome, type TestNear } from '../../support/barrier-world.ts'

const KEYS = ['{t}a', '{t}b', 'c']
const SEEDS = 80
const FIRST_SEED = propertySeed(1)
const STEPS = 200

/** A near cache with the slowest clock that is allowed. */
interface Cache {
  near: TestNear
  readonly copies: Map<string, { readonly version: number; readonly holder: number }>
  /** By holder, ms. */
  readonly trustedUntil: Map<number, number>
}

class History {
  /** How often a trusted copy was checked, and how many answers have waited. */
  readonly counts = { copies: 0, waits: 0 }
  readonly #world = new BarrierWorld().lead()
  readonly #dice: Dice
  readonly #caches: Cache[] = []
  readonly #outcomes: Outcome[] = []
  /** The outcomes of clients without a near cache. They count as shown when they leave. */
  readonly #plain: Outcome[] = []
  readonly #requested = new Map<Outcome, { readonly key: string; readonly sentAt: number }>()
  /** By key: the highest version that somebody knows of. */
  readonly #shown = new Map<string, number>()

  constructor(seed: number) {
    this.#dice = new Dice(seed)
    this.#world.applyEntry({ sets: KEYS })
    for (let count = 0; count < 2; count += 1)
      this.#caches.push({ near: this.#world.near(), copies: new Map(), trustedUntil: new Map() })
  }

  /** Returns what is wrong at the end or before; null if nothing is. */
  async run(): Promise<string | null> {
    const world = this.#world
    for (let step = 0; step < STEPS; step += 1) {
      await this.#step(this.#dice.pick(this.#caches))
      for (const outcome of this.#plain) this.#show(outcome)
      const stale = this.#staleKey()
      if (stale !== null) return `a stale copy of ${stale} after step ${step}`
    }
    world.commit()
    for (const { near } of this.#caches) near.client.closed()
    await world.pass(limits.nearWaitMs + 1)
    if (this.#outcomes.some(({ is }) => is === 'waiting')) return 'an answer waits for ever'
    this.counts.waits = world.clients.waits.read().counts.reduce((sum, count) => sum + count)
    return world.clients.status.holders > 0 ? 'a holder is left' : null
  }

  async #step(cache: Cache): Promise<void> {
    const [world, dice] = [this.#world, this.#dice]
    const [roll, key, sentAt] = [dice.below(100), dice.pick(KEYS), world.time.nowMs]
    const from = dice.chance(0.6) ? cache.near : null
    if (roll < 40) {
      const keys = dice.chance(0.3) ? KEYS.slice(0, 2) : [key]
      const outcome = roll < 30 ? world.read(key, from) : world.propose(keys, from)
      this.#requested.set(outcome, { key, sentAt })
      this.#outcomes.push(outcome)
      if (from === null) this.#plain.push(outcome)
    } else if (roll < 68) for (let count = dice.below(6); count >= 0; count -= 1) this.#hear(cache)
    else if (roll < 80) world.commit()
    // The number of a renewal says when it was asked for.
    else if (roll < 88) cache.near.renew(sentAt)
    else if (roll < 97) await world.pass(dice.pick([1, 50, 300, 601]))
    else if (roll < 98) this.#reconnect(cache)
    else if (roll < 99) this.#elect()
    else world.barrier.prepareTransfer(() => world.time.timers.after(1, () => this.#elect()))
  }

  #elect(): void {
    if (this.#dice.chance(0.5)) this.#world.commit()
    this.#world.depose()
    this.#world.lead()
  }

  /** What is unread is lost. Without a release the copies stay, as in a program that has not noticed. */
  #reconnect(cache: Cache): void {
    cache.near.client.closed()
    cache.near = this.#world.near()
    if (this.#dice.chance(0.5)) return
    const holders = [...cache.trustedUntil.keys()]
    cache.trustedUntil.clear()
    this.#world.clients.release(holders, null)
  }

  #hear({ near, copies, trustedUntil }: Cache): void {
    const heard = near.unread.shift()
    if (heard === undefined) return
    if (heard instanceof Outcome) {
      this.#show(heard)
      const [requested, [version = 0], { grant }] = [this.#requested.get(heard), heard.versions, heard]
      if (requested === undefined || grant === undefined) return
      trustedUntil.set(grant.holder, requested.sentAt + limits.nearWaitMs)
      if (grant.keys.includes(true)) copies.set(requested.key, { version, holder: grant.holder })
    } else if (heard.type === 'renewed') {
      if (trustedUntil.has(heard.holder)) trustedUntil.set(heard.holder, heard.renewal + limits.nearWaitMs)
    } else {
      const key = heard.key === null ? null : Buffer.from(heard.key).toString()
      if (key === null) trustedUntil.delete(heard.holder)
      else if (copies.get(key)?.holder === heard.holder) copies.delete(key)
      near.confirm(heard.number)
    }
  }

  /** One key of a transaction shows all its keys. */
  #show({ versions }: Outcome): void {
    for (const version of versions)
      for (const key of this.#world.changed.get(version) ?? [])
        this.#shown.set(key, Math.max(version, this.#shown.get(key) ?? 0))
  }

  #staleKey(): string | null {
    for (const { copies, trustedUntil } of this.#caches)
      for (const [key, { version, holder }] of copies) {
        if ((trustedUntil.get(holder) ?? 0) <= this.#world.time.nowMs) continue
        this.counts.copies += 1
        if (version < (this.#shown.get(key) ?? 0)) return key
      }
    return null
  }
}

test('in random histories, no near cache is stale, every request ends exactly once, and no holder is leaked', async () => {
  const total = { copies: 0, waits: 0 }
  for (let seed = FIRST_SEED; seed < FIRST_SEED + SEEDS; seed += 1) {
    const history = new History(seed)
    expect({ seed, fault: await history.run() }).toEqual({ seed, fault: null })
    total.copies += history.counts.copies
    total.waits += history.counts.waits
  }
  expect(total.copies).toBeGreaterThan(50 * SEEDS)
  expect(total.waits).toBeGreaterThan(5 * SEEDS)
})
