// What the network does to frames: delay, loss, duplication, overtaking; and which links faults have hurt.
import type { Impairment, Link } from '../lab/network.ts'
import { homeOf } from './client-home.ts'
import type { SeededRandom } from './seeded-random.ts'

/**
 * What may happen to frames. Loss, duplication and overtaking happen between nodes only: links of clients are streams, which are
 * delayed and cut, nothing else.
 */
export interface NetworkProfile {
  readonly delayMsMean: number
  /** 0..0.3 */
  readonly loss: number
  /** 0..0.5 */
  readonly duplication: number
  /** The mean of an extra delay that lets later frames overtake. A tenth of the frames gets it; 0 = none. */
  readonly overtakingMs: number
}

export const healthyProfile: NetworkProfile = { delayMsMean: 0.5, loss: 0, duplication: 0, overtakingMs: 0 }

/** The share of frames that get the extra delay of an overtaking climate. */
const REORDER_PROBABILITY = 0.1

/** Links that one fault has impaired. Several may hurt one link at a time. */
export class LinkFault {
  readonly links: readonly Link[]
  readonly impairment: Impairment
  /** How often it has held, delayed or lost a frame, or stopped a connection. */
  hits = 0
  readonly #keys: ReadonlySet<string>
  /** Links that it severed while frames could be lost for good. Nothing can be relied on afterwards on such a connection. */
  readonly #broken = new Set<string>()

  constructor(links: readonly Link[], impairment: Impairment) {
    this.links = links
    this.impairment = impairment
    this.#keys = new Set(links.map(({ from, to }) => link(from, to)))
  }

  has(from: string, to: string): boolean {
    return this.#keys.has(link(from, to))
  }

  /** Is asked for each frame or dial that is about to pass, and counts those that do not. A cut takes along the clients beside a node. */
  severs(from: string, to: string): boolean {
    const isSevered = this.impairment.cut !== undefined && this.has(homeOf(from), homeOf(to))
    if (isSevered) this.hits += 1
    return isSevered
  }

  breakIfLossy(conditions: NetworkConditions): void {
    if (this.impairment.cut === undefined) return
    for (const { from, to } of this.links) if (conditions.isLossy(from, to)) this.#broken.add(link(from, to))
  }

  /** Returns whether a connection in this direction lost frames to the cut, which never happens to a stream that stays open. */
  hasBroken(from: string, to: string): boolean {
    return this.#broken.has(link(from, to))
  }
}

export class NetworkConditions {
  /** How many frames the climate has lost or repeated. */
  lostOrDuplicated = 0
  /** Whether a fault silences single connections. */
  hasBlackHole = false
  readonly #random: SeededRandom
  readonly #isNode: (host: string) => boolean
  #profile: NetworkProfile = healthyProfile
  #faults: readonly LinkFault[] = []
  /** The first frames of connections, which are never lost: without them there is no stream. */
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

  /** Returns whether frames between the two may be lost, doubled or overtaken, as none of a stream are. */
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

  /** Returns after how many ms each delivery of the frame happens. */
  delays(from: string, to: string, frame: Uint8Array): number[] {
    // Nothing may overtake the frame that opens a stream.
    if (this.#handshakes.has(frame)) return [0]
    if (!this.isLossy(from, to)) return [this.#delay(from, to)]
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

  /** Whether everybody can reach everybody, perhaps with losses. */
  get isFullyConnected(): boolean {
    return this.#faults.every(({ impairment }) => impairment.cut === undefined) && !this.hasBlackHole
  }

  isSevered(from: string, to: string): boolean {
    // The first test is the quick one, as this is called several times for each frame.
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
