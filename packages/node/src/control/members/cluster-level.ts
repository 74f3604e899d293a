// What this node knows of its cluster's level, and all that follows from it (docs/correctness.md, rule 46).
//
// The release works with the levels from `min` to `supported`. Two levels change while the node runs: the cluster is *known* to have had
// one, and the format of the directory allows a *stored* one. The stored level follows the known level, and never exceeds `supported`.
//
// The plan is not the only source of the known level, because the meta group's leader may not reach this node. The directory's format, a
// member's hello, and replicated data of a level each prove that the cluster has had the level.
import assert from 'node:assert/strict'
import { levelOfPlan, type PlanRecord } from '@quorate/cluster'
import {
  BASE_LEVEL,
  clusterLevelFromFeatures,
  directoryFormatOf,
  FIRST_LEVEL,
  levelsOfFormat,
  type PeerFrame,
  type PeerHello,
} from '@quorate/protocol'
import { asError } from '@quorate/runtime'
import type { Storage } from '@quorate/storage'
import type { NodeContext } from '../../base/context.ts'
import type { Rejection } from '../../base/overloads.ts'
import { FRAME_LEVEL_MAX, levelOfFrame } from './frame-level.ts'

export interface ClusterLevelDeps extends Pick<NodeContext, 'halt'> {
  readonly settings: Pick<NodeContext['settings'], 'supportedLevel' | 'levelMin'>
  readonly storage: Pick<Storage, 'identity' | 'raiseFormat'>
}

export class ClusterLevel {
  /** True while peers may send data that the directory's format does not allow. Only then do their frames need `admits`. */
  checksFrames: boolean
  /** The level that this node demands of every peer, and raises its cluster to. */
  readonly min: number
  /** The highest level that this node can decode. */
  readonly supported: number
  /** Resolves once the directory has the format of the level that is known now, or the node has halted. */
  formatRaised: Promise<void> = Promise.resolve()
  readonly #deps: ClusterLevelDeps
  readonly #listeners: (() => void)[] = []
  /** The highest level that the cluster is known to have had. Invariant: it never decreases, not even if a recovery brings an older plan. */
  #known: number
  /** The highest level that the durable format of the directory allows. Invariant: it never decreases. */
  #stored: number

  constructor(deps: ClusterLevelDeps) {
    this.#deps = deps
    this.min = deps.settings.levelMin
    this.supported = deps.settings.supportedLevel
    const [proved, allowed] = levelsOfFormat(deps.storage.identity.format)
    // The low formats prove nothing, because a new directory begins with one of them.
    this.#known = proved > BASE_LEVEL ? proved : 0
    this.#stored = allowed
    this.checksFrames = allowed < Math.min(this.supported, FRAME_LEVEL_MAX)
  }

  /** The listener is called when the known level or the directory's format has risen. */
  onChange(listener: () => void): void {
    this.#listeners.push(listener)
  }

  get known(): number {
    return this.#known
  }

  /** The level that the cluster has, or is about to get. A peer below it would skip log entries that the other nodes apply. */
  get needed(): number {
    return Math.max(this.min, this.#known)
  }

  /**
   * True while this node cannot serve, but a member with the previous release may. A node that has no plan yet knows only `FIRST_LEVEL`,
   * and so does a cluster that no such member has ever joined.
   */
  get awaitsRaise(): boolean {
    return this.#known > FIRST_LEVEL && this.#known < this.min
  }

  /** Why this node must apply nothing, or null if its release supports the cluster's level. */
  get outdatedReason(): string | null {
    if (this.#known <= this.supported) return null
    return `the cluster has level ${this.#known}, but this release supports only ${this.supported}: upgrade this node`
  }

  /** Returns true if this node may propose what needs the level. A format rises only after a plan with its level has committed. */
  readonly has = (level: number): boolean => level <= this.#stored

  /** Returns null if a write that needs the level may enter a log. Otherwise returns its refusal, which is final unless the level is due. */
  readonly require = (level: number): Rejection | null => {
    if (this.has(level)) return null
    return level <= this.needed ? 'not_ready' : 'MIXED_VERSIONS'
  }

  planChanged(record: PlanRecord): void {
    this.#learn(levelOfPlan(record))
  }

  /** Called with the hello of a member, before any other frame of its link. */
  helloReceived({ features }: PeerHello): void {
    this.#learn(clusterLevelFromFeatures(features))
  }

  /** Returns false if a member's frame must not reach the disk yet, and then raises the format. The member sends the data again. */
  admits(frame: PeerFrame): boolean {
    const level = levelOfFrame(frame, this.#stored)
    this.#learn(level)
    return level <= this.#stored
  }

  #learn(level: number): void {
    if (level <= this.#known) return
    this.#known = level
    const { storage, halt } = this.#deps
    // An outdated node keeps a format that its own release opens.
    const format = directoryFormatOf(Math.min(level, this.supported))
    this.formatRaised = storage
      .raiseFormat(format)
      .then(() => this.#adoptFormat())
      .catch((error: unknown) => halt(asError(error)))
    this.#notify()
  }

  #adoptFormat(): void {
    const [, allowed] = levelsOfFormat(this.#deps.storage.identity.format)
    assert(allowed >= this.#stored, `the directory's level fell from ${this.#stored} to ${allowed}`)
    if (allowed === this.#stored) return
    this.#stored = allowed
    this.checksFrames = allowed < Math.min(this.supported, FRAME_LEVEL_MAX)
    this.#notify()
  }

  #notify(): void {
    for (const listener of this.#listeners) listener()
  }
}
