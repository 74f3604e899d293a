// Simulates network conditions: the delay, loss, duplication and reordering of frames, and the link faults that are active.
import { peerFrameTypes } from '@quorate/protocol'
import type { Impairment, Link } from '../../shared/lab/network.ts'
import { homeOf } from './client-home.ts'
import type { SeededRandom } from '../../shared/seeded-random.ts'

/**
 * The background behaviour of the network. Loss, duplication and reordering only affect links between nodes. Client links are reliable
 * streams, which can only be delayed or cut.
 */
export interface NetworkProfile {
  readonly delayMsMean: number
  /** The probability that a frame is lost, from 0 to 0.3. */
  readonly loss: number
  /** The probability that a frame is duplicated, from 0 to 0.5. */
  readonly duplication: number
  /** The mean of an extra delay that a tenth of the frames get, so that later frames overtake them. 0 disables reordering. */
  readonly overtakingMs: number
}

export const healthyProfile: NetworkProfile = { delayMsMean: 0.5, loss: 0, duplication: 0, overtakingMs: 0 }

/** The fixed delay of each direction between two nodes, in ms, by sender and receiver. It comes on top of the profile and the faults. */
export type LinkDelays = Readonly<Record<string, Readonly<Record<string, number>>>>

/** The fraction of frames that get the extra `overtakingMs` delay. */
const REORDER_PROBABILITY = 0.1

/** The links that one fault impairs. Several faults may impair the same link at a time. */
export class LinkFault {
  readonly links: readonly Link[]
  readonly impairment: Impairment
  /** How often this fault has blocked, delayed or dropped a frame, or stopped a connection. */
  hits = 0
  readonly #keys: ReadonlySet<string>
  /**
   * Links that this fault cut while they were lossy. Their frames may be lost permanently, so their connections cannot be used afterwards.
   */
  readonly #broken = new Set<string>()

  constructor(links: readonly Link[], impairment: Impairment) {
    this.links = links
    this.impairment = impairment
    this.#keys = new Set(links.map(({ from, to }) => link(from, to)))
  }

  has(from: string, to: string): boolean {
    return this.#keys.has(link(from, to))
  }

  /**
   * Returns whether this fault blocks a frame or dial, and records a hit if so. Cutting off a node also cuts off its co-located clients.
   */
  severs(from: string, to: string): boolean {
    const isSevered = this.impairment.cut !== undefined && this.has(homeOf(from), homeOf(to))
    if (isSevered) this.hits += 1
    return isSevered
  }

  breakIfLossy(conditions: NetworkConditions): void {
    if (this.impairment.cut === undefined) return
    for (const { from, to } of this.links) if (conditions.isLossy(from, to)) this.#broken.add(link(from, to))
  }

  /**
   * Returns whether the cut lost frames in this direction. If so, the connection must be closed, because a real stream never skips data.
   */
  hasBroken(from: string, to: string): boolean {
    return this.#broken.has(link(from, to))
  }
}

export class NetworkConditions {
  /** The number of frames that the network profile has dropped or duplicated. */
  lostOrDuplicated = 0
  /** Whether a `black-hole` fault is silencing individual connections. */
  hasBlackHole = false
  readonly #random: SeededRandom
  readonly #isNode: (host: string) => boolean
  #profile: NetworkProfile = healthyProfile
  #faults: readonly LinkFault[] = []
  /** The first frame of each connection. These frames are never dropped, because the connection could not be established without them. */
  readonly #handshakes = new WeakSet<Uint8Array>()

  constructor(random: SeededRandom, isNode: (host: string) => boolean) {
    this.#random = random
    this.#isNode = isNode
  }

  get profile(): NetworkProfile {
    return this.#profile
  }

  set profile(profile: NetworkProfile) {
    this.#profile = profile
    for (const fault of this.#faults) fault.breakIfLossy(this)
  }

  add(fault: LinkFault): void {
    this.#faults = [...this.#faults, fault]
    for (const one of this.#faults) one.breakIfLossy(this)
  }

  remove(fault: LinkFault): void {
    this.#faults = this.#faults.filter((one) => one !== fault)
  }

  /** Returns whether frames between the two hosts may be lost, duplicated or reordered, unlike on a reliable stream. */
  isLossy(from: string, to: string): boolean {
    const { loss, duplication, overtakingMs } = this.profile
    const isDegraded =
      loss + duplication + overtakingMs > 0 ||
      this.#faults.some((fault) => fault.impairment.loss !== undefined && fault.has(from, to))
    return isDegraded && this.#isNode(from) && this.#isNode(to)
  }

  markHandshake(frame: Uint8Array): void {
    this.#handshakes.add(frame)
  }

  /** Returns the delay in ms of each delivery of the frame: none if it is lost, and two if it is duplicated. */
  delays(from: string, to: string, frame: Uint8Array): number[] {
    // Deliver a handshake without delay, so that no later frame overtakes it.
    if (this.#handshakes.has(frame)) return [0]
    if (!this.isLossy(from, to)) return [this.#delay(from, to)]
    // Fragments rely on the order of a stream, and a gap ends the link. They keep their order and are rarely lost, or no entry would arrive.
    if (frame[0] === peerFrameTypes.fragment)
      return this.#random.chance(this.profile.loss / 100) ? [] : [this.profile.delayMsMean]
    if (this.#isLostToFault(from, to)) return []
    if (this.#random.chance(this.profile.loss)) {
      this.lostOrDuplicated += 1
      return []
    }
    const first = this.#delay(from, to) + this.#reorderDelay()
    if (!this.#random.chance(this.profile.duplication)) return [first]
    this.lostOrDuplicated += 1
    return [first, this.#delay(from, to) + this.#reorderDelay()]
  }

  /** Whether all hosts can reach each other, though possibly over lossy links. */
  get isFullyConnected(): boolean {
    return this.#faults.every(({ impairment }) => impairment.cut === undefined) && !this.hasBlackHole
  }

  isSevered(from: string, to: string): boolean {
    // Check the length first as a fast path, because this is called several times per frame.
    return this.#faults.length > 0 && this.#faults.filter((fault) => fault.severs(from, to)).length > 0
  }

  #isLostToFault(from: string, to: string): boolean {
    for (const fault of this.#faults) {
      const { loss } = fault.impairment
      if (loss === undefined || !fault.has(from, to) || !this.#random.chance(loss)) continue
      fault.hits += 1
      return true
    }
    return false
  }

  #delay(from: string, to: string): number {
    let ms = this.#random.exponential(this.profile.delayMsMean)
    for (const fault of this.#faults) {
      const { delayMs, jitterMs = 0 } = fault.impairment
      if (delayMs === undefined || !fault.has(from, to)) continue
      fault.hits += 1
      ms += this.#random.between(delayMs, delayMs + jitterMs)
    }
    return ms
  }

  #reorderDelay(): number {
    const { overtakingMs } = this.profile
    return overtakingMs > 0 && this.#random.chance(REORDER_PROBABILITY)
      ? this.#random.exponential(overtakingMs)
      : 0
  }
}

function link(from: string, to: string): string {
  return `${from}>${to}`
}
