// Records which counters of an old cluster really cross their boundary. It reads statuses, frames and clocks, not the drawn age.
import type { NodeStatus } from '@quorate/node'
import {
  type ClientFrame,
  clientFrameTypes,
  decodeClientFrame,
  decodeSection,
  isServingLeader,
  META_GROUP,
  type PeerFrame,
  type SessionId,
} from '@quorate/protocol'
import type { Timer } from '@quorate/runtime'
import { type Age, SEGMENT_BOUNDARY } from './age.ts'
import { readPeerFrame } from './observed-message.ts'
import type { SimulatedCluster } from './simulated-cluster.ts'

export const agedCounters = [
  'indexes',
  'terms',
  'versions',
  'epochs',
  'sequences',
  'request ids',
  'heartbeats',
  'read rounds',
  'segments',
  'node clocks',
  'client clocks',
] as const
export type AgedCounter = (typeof agedCounters)[number]

const POLL_MS = 500
const POSITIONS_PER_SEGMENT = 2 ** 32

export class Crossings {
  readonly #boundary: number
  readonly #seenBelow = new Set<string>()
  readonly #crossed = new Set<AgedCounter>()

  constructor({ bits }: Pick<Age, 'bits'>) {
    this.#boundary = 2 ** bits
  }

  get crossed(): AgedCounter[] {
    return agedCounters.filter((counter) => this.#crossed.has(counter))
  }

  /** A counter has crossed once the same owner has shown it below the boundary, and later at or above it. */
  observe(counter: AgedCounter, owner: string | number, value: number): void {
    if (this.#crossed.has(counter)) return
    const name = `${counter}/${owner}`
    if (value < (counter === 'segments' ? SEGMENT_BOUNDARY : this.#boundary)) this.#seenBelow.add(name)
    else if (this.#seenBelow.has(name)) this.#crossed.add(counter)
  }
}

/** Observes the cluster until `load` ends, and returns the counters that crossed meanwhile. */
export async function observeCrossings(
  cluster: SimulatedCluster,
  age: Age,
  load: () => Promise<void>,
): Promise<AgedCounter[]> {
  const { world, machines } = cluster
  const crossings = new Crossings(age)
  const nodes = new Set(machines.map(({ name }) => name))
  const { frameArrived } = world
  world.frameArrived = (from, to, bytes) => {
    frameArrived?.(from, to, bytes)
    if (!nodes.has(to)) return
    if (nodes.has(from)) observePeer(crossings, from, to, readPeerFrame(bytes, 'all'))
    else if (bytes[0] === clientFrameTypes.requests)
      observeClient(crossings, `${from}/${to}`, decodeClientFrame(bytes))
  }
  let timer: Timer | undefined
  const poll = (): void => {
    for (const status of cluster.statuses()) observeStatus(crossings, status)
    for (const [at, { name, alive, clock }] of world.agedProcesses.entries())
      if (alive) crossings.observe(nodes.has(name) ? 'node clocks' : 'client clocks', at, clock.monotonicMs())
    timer = world.process.schedule(POLL_MS, 'observe', poll)
  }
  poll()
  await load()
  timer?.cancel()
  world.frameArrived = frameArrived
  return crossings.crossed
}

function observeStatus(crossings: Crossings, { shards, mapEpoch }: NodeStatus): void {
  // A new follower counts from 0 until its snapshot arrives, which would look like a crossing.
  for (const { group, appliedIndex, term, lastVersion } of shards.filter(isServingLeader)) {
    crossings.observe('indexes', group, appliedIndex)
    crossings.observe('terms', group, term)
    if (group === META_GROUP) crossings.observe('epochs', group, mapEpoch)
    else crossings.observe('versions', group, lastVersion)
  }
}

function observePeer(crossings: Crossings, from: string, to: string, frame: PeerFrame | null): void {
  if (frame?.type === 'readRound') crossings.observe('read rounds', from, frame.round)
  if (frame?.type !== 'heartbeat') return
  crossings.observe('heartbeats', `${from}/${to}`, frame.sequence)
  crossings.observe('segments', from, frame.syncedLog / POSITIONS_PER_SEGMENT)
}

function observeClient(crossings: Crossings, link: string, frame: ClientFrame): void {
  if (frame.type !== 'requests') return
  const observeSequence = ({ group, version }: SessionId, sequence: number): void =>
    crossings.observe('sequences', `${group}.${version}`, sequence)
  for (const request of frame.requests) {
    crossings.observe('request ids', link, request.requestId)
    if (request.type === 'program' && request.section.attempt !== null)
      observeSequence(request.section.attempt.session, request.section.attempt.sequence)
    if (request.type !== 'write') continue
    const { section } = decodeSection(request.section)
    if (section.kind === 'commands')
      for (const { sequence } of section.commands) observeSequence(section.session, sequence)
  }
}
