// Implements `--near` for a trial. It injects client faults continuously, alongside the nemesis rounds, and counts the answers that waited
// at an invalidation barrier.
//
// The clients share the harness's process, so the harness stops their timers and frames and falsifies their clocks instead of sending
// signals.
import type { Random } from '@quorate/runtime'
import { setTimeout as sleep } from 'node:timers/promises'
import { checkNearFloor } from '../../shared/check/floor.ts'
import { BarrierWaitCounter } from '../../shared/check/barrier-waits.ts'
import type { Machine } from '../../shared/lab/machine.ts'
import { type ClientFault, nearClientFaults } from '../../shared/nemesis/near-clients.ts'
import { SEED_MAX, SeededRandom } from '../../shared/seeded-random.ts'
import type { Store } from '../../shared/store/store.ts'
import { countRelaxed, type Operation } from '../../shared/history/history.ts'
import { NearCacheHosts } from '../../shared/workload/near-clients.ts'
import type { NearResult } from './result.ts'
import type { Finding } from '../../shared/check/violation.ts'

/** Mean pause between the reads of a burst. It is short because a real workload writes a key up to 25 times a second. */
const BURST_GAP_MS = 3
/** Mean time between two faults of the same kind, in ms. */
const FAULT_PAUSE_MS_MEAN = 4_000
const POLL_MS = 1_000

export class NearTrial {
  readonly clients: NearCacheHosts = new NearCacheHosts(BURST_GAP_MS)
  readonly #store: Pick<Store, 'statuses'>
  readonly #machines: readonly Machine[]
  readonly #random: SeededRandom
  readonly #waits = new BarrierWaitCounter()
  /** How many faults took effect, by kind. */
  readonly #faults: Record<string, number> = {}

  constructor(store: Pick<Store, 'statuses'>, machines: readonly Machine[], random: Random) {
    this.#store = store
    this.#machines = machines
    this.#random = new SeededRandom(Math.floor(random.next() * SEED_MAX), 'clients')
  }

  /** Injects client faults until `work` settles, then heals them. Resolves or rejects like `work`. */
  async during(work: Promise<void>): Promise<void> {
    const ending = new AbortController()
    const { signal } = ending
    const loops = [this.#watch(signal), ...nearClientFaults.map((fault) => this.#repeat(fault, signal))]
    await Promise.all([work.finally(() => ending.abort()), ...loops])
  }

  /** Returns the run's totals, and a finding for each required minimum that the run missed. */
  async end(history: readonly Operation[]): Promise<{ near: NearResult; lacks: Finding[] }> {
    await this.#poll()
    const { lease, fromMemory } = countRelaxed(history)
    const near = { lease, fromMemory, gateWaits: this.#waits.total, faults: this.#faults }
    const lacks = checkNearFloor(near, near.gateWaits)
    return { near, lacks: lacks.map(({ checker, message }) => ({ by: checker, message, operations: [] })) }
  }

  async #repeat(fault: ClientFault, signal: AbortSignal): Promise<void> {
    const context = { hosts: this.clients.hosts, random: this.#random }
    while (await abortableSleep(this.#random.exponential(FAULT_PAUSE_MS_MEAN), signal)) {
      const given = fault.draw(context)
      const effect = given === null ? null : fault.strike(context, given)
      if (effect === null) continue
      await abortableSleep(Number(given?.['for']), signal)
      if ((await effect.proof()) !== null) this.#faults[fault.name] = (this.#faults[fault.name] ?? 0) + 1
      await effect.heal()
    }
  }

  async #watch(signal: AbortSignal): Promise<void> {
    while (await abortableSleep(POLL_MS, signal)) await this.#poll()
  }

  async #poll(): Promise<void> {
    // During a fault it is possible that no node responds.
    const statuses = await this.#store.statuses?.(this.#machines).catch(() => [])
    for (const status of statuses ?? []) this.#waits.observe(status)
  }
}

/** Resolves with false as soon as the signal aborts. */
const abortableSleep = (ms: number, signal: AbortSignal): Promise<boolean> =>
  sleep(ms, true, { signal }).catch(() => false)
