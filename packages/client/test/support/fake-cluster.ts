// A cluster as clients see it: nodes that lead or do not, sessions, versions. A test's script may answer in its place.
//
// The nodes accept the frames of today's client. They grant no near cache leases, answer no lock request or watch, and refuse programs.
import {
  type Answer,
  type ClientFrame,
  type ClientReply,
  type ClientRequest,
  PROTOCOL_VERSION,
  NODE_FEATURES,
  type Operation,
  type OperationAnswer,
  type RelaxedRead,
  type Result,
  type ScanSection,
  type Section,
  type ServerFrame,
  type SessionGrant,
  type ShardMap,
  clientFrameTypes,
  decodeClientFrame,
  decodeSection,
  encodeServerFrame,
  FragmentReceiver,
  limits,
  slotOf,
  valueHeaderOf,
} from '@quorate/protocol'
import { type Connection, createSeededRandom, VirtualTime } from '@quorate/runtime'
import { type MemoryHub, createMemoryNetwork } from '@quorate/transport'
import type { ClientRuntime } from '../../src/index.ts'
import { pageOf } from './fake-scan.ts'
import { type Entry, execute, liveEntry, nameOf } from './fake-commands.ts'

export const CLUSTER_ID = 'c0ffee00c0ffee00c0ffee00c0ffee00'

const UNANSWERED_FRAMES: ReadonlySet<ClientFrame['type']> = new Set([
  'readCorrection',
  'locks',
  'watch',
  'unwatch',
])

/** A request as a node received it. */
export type ReceivedRequest =
  | { readonly type: 'write'; readonly requestId: number; readonly group: number; readonly section: Section }
  | {
      readonly type: 'read'
      readonly requestId: number
      readonly group: number
      readonly keys: readonly Uint8Array[]
      readonly how?: RelaxedRead
      readonly isHeaderRead?: true
    }
  | {
      readonly type: 'scan'
      readonly requestId: number
      readonly group: number
      readonly section: ScanSection
    }

/**
 * A script's decision about a request. `serve`: answer as a correct node. `silent`: never answer. `apply`: execute it and lose the reply.
 * `cut`: close the connection without executing it. `applyAndCut`: execute it, then close. Otherwise the reply or the answers to give.
 */
export type ScriptedResponse =
  | 'serve'
  | 'silent'
  | 'apply'
  | 'cut'
  | 'applyAndCut'
  | Omit<ClientReply & { type: 'refused' | 'open' }, 'requestId'>
  | readonly Answer[]

/** Decides what a node does with a request that came on `connection`. */
export type Script = (received: ReceivedRequest, node: FakeNode, connection: Connection) => ScriptedResponse

interface FakeSession {
  ackedUpTo: number
  readonly answers: Map<number, Answer>
}

/** The state of one shard, as simple as possible. */
export interface FakeGroup {
  readonly group: number
  leader: string | null
  lastVersion: number
  readonly entries: Map<string, Entry>
  readonly sessions: Map<string, FakeSession>
  /** The names of executed commands, in order. A name that occurs twice is an operation executed twice. */
  readonly executed: string[]
}

export interface FakeNode {
  readonly name: string
  readonly address: string
  readonly connections: Set<Connection>
  helloCount: number
}

export interface FakeClusterOptions {
  readonly nodes?: number
  readonly shards?: number
  readonly latencyMs?: number
}

export interface FakeCluster {
  readonly time: VirtualTime
  readonly hub: MemoryHub
  readonly runtime: ClientRuntime
  readonly nodes: readonly FakeNode[]
  readonly groups: ReadonlyMap<number, FakeGroup>
  readonly addresses: readonly string[]
  /** The requests to all nodes, in order. */
  readonly received: { readonly node: string; readonly at: number; readonly request: ReceivedRequest }[]
  script: Script
  /** Sees each frame first, and returns true if it has handled the frame. */
  intercept: (bytes: Uint8Array, connection: Connection) => boolean
  /** The newest version of the protocol that the nodes speak. */
  protocol: number
  /** How many entries a page of a scan has at most. */
  pageEntries: number
  /** The age that a node reports for stale reads, ms; null if it cannot tell. */
  ageAt: (node: FakeNode) => number | null
  map: ShardMap
  /** Whether the group serves the slot, as its log says; the map may not say it yet, or no longer. */
  serves: (group: number, slot: number) => boolean
  /** A node's status document; null if the node never answers. */
  statusOf: (node: FakeNode) => object | null
  /** What a node does with an operation of an administrator: answers with an object or any text. `silent` and `cut` are as in `ScriptedResponse`. */
  operate: (operation: Operation, node: FakeNode) => OperationAnswer | string
  /** What nodes say to a hello: `down` closes the connection. */
  greet: (node: FakeNode) => 'welcome' | 'down' | 'NOT_ALLOWED'
  /** Hears of the grants that a client shows. */
  onClaims: (connection: Connection, grants: readonly SessionGrant[]) => void
  /** The present time of the log clocks, which all shards share. */
  logTime: () => number
  send(node: FakeNode, frame: ServerFrame): void
  node(index: number): FakeNode
  group(group: number): FakeGroup
  apply(group: FakeGroup, section: Section): Answer[]
  listen(node: FakeNode): Promise<void>
}

export async function createFakeCluster(options: FakeClusterOptions = {}): Promise<FakeCluster> {
  const time = new VirtualTime()
  const random = createSeededRandom(7)
  const hub = createMemoryNetwork({ timers: time.timers, random, latencyMs: options.latencyMs ?? 1 })
  const nodes = Array.from({ length: options.nodes ?? 3 }, (_, index) => createNode(index))
  const shards = options.shards ?? 2
  const groups = new Map(
    Array.from({ length: shards }, (_, index) => [
      index + 1,
      createGroup(index + 1, nodes[0]?.address ?? null),
    ]),
  )
  const cluster: FakeCluster = {
    time,
    hub,
    runtime: { clock: time.clock, timers: time.timers, random, network: hub.networkFor('client') },
    nodes,
    groups,
    addresses: nodes.map((node) => node.address),
    received: [],
    script: () => 'serve',
    intercept: () => false,
    protocol: PROTOCOL_VERSION,
    pageEntries: 3,
    ageAt: () => 40,
    map: createMap(nodes, shards),
    serves: (group, slot) => cluster.map.slots[slot] === group,
    statusOf: ({ name }) => ({ id: name, state: 'serving' }),
    operate: () => ({ ok: false, code: 'NOT_ALLOWED', message: 'this fake takes no operations' }),
    greet: () => 'welcome',
    onClaims: () => undefined,
    logTime: () => 5_000_000 + Math.floor(time.nowMs),
    send: (node, frame) => {
      for (const connection of node.connections) connection.send(encodeServerFrame(frame))
    },
    node: (index) => must(nodes[index]),
    group: (group) => must(groups.get(group)),
    apply: (group, section) => applySection(cluster, group, section),
    listen: (node) => listen(cluster, node),
  }
  for (const node of nodes) await listen(cluster, node)
  return cluster
}

export function must<T>(value: T | undefined | null): T {
  if (value === undefined || value === null) throw new Error('a fixture lacks something')
  return value
}

function createNode(index: number): FakeNode {
  return { name: `n${index + 1}`, address: `n${index + 1}:7400`, connections: new Set(), helloCount: 0 }
}

function createGroup(group: number, leader: string | null): FakeGroup {
  return { group, leader, lastVersion: 0, entries: new Map(), sessions: new Map(), executed: [] }
}

const dirIdOf = (index: number): string => String(index + 1).padStart(32, 'a')

export function createMap(nodes: readonly FakeNode[], shards: number, epoch = 10): ShardMap {
  const replicas = nodes.map((_, index) => ({ incarnation: index + 1, node: dirIdOf(index) }))
  return {
    clusterId: CLUSTER_ID,
    epoch,
    nodes: nodes.map(({ name, address }, index) => ({
      dirId: dirIdOf(index),
      name,
      peerAddress: `${name}:7500`,
      clientAddress: address,
    })),
    nextIncarnation: 1_000,
    leaving: [],
    removed: [],
    bytesMax: 0,
    groups: Array.from({ length: shards + 1 }, (_, group) => ({
      group,
      replicas,
      founders: [],
      change: null,
      foundedAt: group === 0 ? 0 : 5,
    })),
    slots: Uint32Array.from({ length: limits.slots }, (_, slot) => (slot % shards) + 1),
  }
}

async function listen(cluster: FakeCluster, node: FakeNode): Promise<void> {
  await cluster.hub.networkFor(node.name).listen(node.address, (connection) => {
    node.connections.add(connection)
    const handle = (bytes: Uint8Array): null => {
      receive(cluster, node, connection, decodeClientFrame(bytes))
      return null
    }
    // A large program is refused at its head, so its body is discarded.
    const fragments = new FragmentReceiver(Infinity, handle)
    return {
      frame: (bytes) => {
        if (cluster.intercept(bytes, connection)) return
        if (bytes[0] === clientFrameTypes.fragment) fragments.receive(bytes)
        else handle(bytes)
      },
      closed: () => void node.connections.delete(connection),
    }
  })
}

function receive(cluster: FakeCluster, node: FakeNode, connection: Connection, frame: ClientFrame): void {
  if (frame.type === 'hello') {
    node.helloCount += 1
    if (cluster.protocol < frame.protocolMin) {
      const message = `this node supports protocol versions 1 to ${cluster.protocol}`
      connection.send(encodeServerFrame({ type: 'unwelcome', code: 'PROTOCOL_VERSION', message }))
      return connection.close()
    }
    const greeting = cluster.greet(node)
    if (greeting === 'NOT_ALLOWED')
      connection.send(
        encodeServerFrame({ type: 'unwelcome', code: greeting, message: 'the token is unknown' }),
      )
    if (greeting !== 'welcome') return connection.close()
    const { map } = cluster
    const welcome = {
      type: 'welcome',
      protocol: cluster.protocol,
      clusterId: map.clusterId,
      node: node.name,
      boot: 1,
      features: NODE_FEATURES,
      map,
    } as const
    return connection.send(encodeServerFrame(welcome))
  }
  if (frame.type === 'status') {
    const status = cluster.statusOf(node)
    if (status === null) return
    const json = JSON.stringify(status)
    return connection.send(encodeServerFrame({ type: 'status', requestId: frame.requestId, json }))
  }
  if (frame.type === 'operate') {
    const answer = cluster.operate(JSON.parse(frame.json) as Operation, node)
    if (answer === 'cut') return connection.close()
    if (answer === 'silent') return
    const json = typeof answer === 'string' ? answer : JSON.stringify(answer)
    return connection.send(encodeServerFrame({ type: 'operated', requestId: frame.requestId, json }))
  }
  if (frame.type === 'claims') return cluster.onClaims(connection, frame.grants)
  if (frame.type === 'locks' && frame.requests.length === 0)
    return connection.send(encodeServerFrame({ type: 'locks', answers: [] }))
  if (UNANSWERED_FRAMES.has(frame.type)) return
  if (frame.type !== 'requests') throw new Error(`a test must intercept the frame ${frame.type}`)
  const replies: ClientReply[] = []
  for (const request of frame.requests) {
    if (request.type === 'program') {
      replies.push({ type: 'refused', requestId: request.requestId, code: 'UNKNOWN_COMMAND', leader: null })
      continue
    }
    const received = describe(request)
    cluster.received.push({ node: node.name, at: cluster.time.nowMs, request: received })
    const response = cluster.script(received, node, connection)
    const reply = react(cluster, node, received, response)
    if (response === 'cut' || response === 'applyAndCut') return connection.close()
    if (reply !== null) replies.push(reply)
  }
  if (replies.length > 0)
    connection.send(encodeServerFrame({ type: 'replies', mapEpoch: cluster.map.epoch, replies }))
}

function describe(request: Exclude<ClientRequest, { type: 'program' }>): ReceivedRequest {
  const { requestId } = request
  if (request.type === 'read') {
    return {
      type: 'read',
      requestId,
      group: request.section.group,
      keys: request.section.keys.map((key) => key.slice()),
      ...(request.how === undefined ? {} : { how: request.how }),
      ...(request.isHeaderRead === true ? { isHeaderRead: true } : {}),
    }
  }
  if (request.type === 'scan') {
    const { slots, after, prefix, ...rest } = request.section
    const section = { ...rest, slots: slots.slice(), after: after.slice(), prefix: prefix.slice() }
    return { type: 'scan', requestId, group: section.group, section }
  }
  // Copied first: decoding returns views of the frame, which is overwritten when this turn ends.
  const { section } = decodeSection(request.section.slice())
  return { type: 'write', requestId, group: request.group, section }
}

function react(
  cluster: FakeCluster,
  node: FakeNode,
  received: ReceivedRequest,
  response: ScriptedResponse,
): ClientReply | null {
  const { requestId } = received
  if (response === 'silent' || response === 'cut') return null
  if (typeof response === 'object') {
    if ('type' in response) return { ...response, requestId }
    return { type: 'answers', requestId, leaderTime: cluster.logTime(), answers: response }
  }
  const group = cluster.groups.get(received.group)
  if (group === undefined) return { type: 'refused', requestId, code: 'WRONG_SHARD', leader: null }
  if (received.type === 'read' && received.how?.consistency === 'stale') {
    const age = cluster.ageAt(node)
    const { maxAge } = received.how
    if (maxAge !== null && (age === null || age > maxAge))
      return { type: 'refused', requestId, code: 'TOO_OLD', leader: group.leader }
    // A follower's log clock lags behind. A client that took it for the leader's would send commands that are late at once.
    return { type: 'answers', requestId, leaderTime: 1, answers: readAll(cluster, group, received), age }
  }
  if (group.leader !== node.address)
    return { type: 'refused', requestId, code: 'NOT_LEADER', leader: group.leader }
  const leaderTime = cluster.logTime()
  if (
    received.type === 'write' &&
    received.section.kind === 'openSession' &&
    received.section.notAfter < leaderTime
  )
    return { type: 'refused', requestId, code: 'LATE', leader: null, leaderTime }
  const answers = answersTo(cluster, group, received)
  if (response !== 'serve') return null
  return { type: 'answers', requestId, leaderTime: cluster.logTime(), answers }
}

function answersTo(cluster: FakeCluster, group: FakeGroup, received: ReceivedRequest): Answer[] {
  if (received.type === 'scan') {
    const now = cluster.logTime()
    const live = [...group.entries].filter(([name]) => liveEntry(group, name, now) !== undefined)
    const isServed = (slot: number): boolean => cluster.serves(group.group, slot)
    const { pageEntries } = cluster
    return [pageOf(received.section, { position: positionOf(cluster, group), pageEntries, isServed, live })]
  }
  if (received.type === 'read') return readAll(cluster, group, received)
  return applySection(cluster, group, received.section)
}

export function positionOf(
  cluster: FakeCluster,
  group: FakeGroup,
): { epoch: number; version: number; t: number } {
  return { epoch: cluster.map.epoch, version: group.lastVersion, t: cluster.logTime() }
}

function readAll(
  cluster: FakeCluster,
  group: FakeGroup,
  { keys, isHeaderRead }: ReceivedRequest & { type: 'read' },
): Answer[] {
  return keys.map((key) => {
    const position = positionOf(cluster, group)
    if (!cluster.serves(group.group, slotOf(key))) return { type: 'refused', code: 'MOVED', position }
    const entry = liveEntry(group, nameOf(key), cluster.logTime())
    const result: Result =
      entry === undefined
        ? { type: 'absent' }
        : {
            type: 'entry',
            version: entry.version,
            value: isHeaderRead === true ? valueHeaderOf(entry.value) : entry.value,
            expiresAt: entry.expiresAt ?? 0,
          }
    return { type: 'applied', position, result }
  })
}

function applySection(cluster: FakeCluster, group: FakeGroup, section: Section): Answer[] {
  const applied = (result: Result): Answer => ({
    type: 'applied',
    position: positionOf(cluster, group),
    result,
  })
  if (section.kind === 'openSession') {
    group.lastVersion += 1
    const session = { group: group.group, version: group.lastVersion }
    group.sessions.set(`${session.group}.${session.version}`, { ackedUpTo: 0, answers: new Map() })
    return [applied({ type: 'sessionOpened', session })]
  }
  if (section.kind === 'closeSession') {
    group.sessions.delete(`${section.session.group}.${section.session.version}`)
    return [applied({ type: 'done' })]
  }
  if (section.kind !== 'commands') return []
  const id = `${section.session.group}.${section.session.version}`
  const session = group.sessions.get(id)
  return section.commands.map((command) => {
    const refused = (code: Extract<Answer, { type: 'refused' }>['code']): Answer => ({
      type: 'refused',
      code,
      position: positionOf(cluster, group),
    })
    if (session === undefined) return refused('SESSION_EXPIRED')
    session.ackedUpTo = Math.max(session.ackedUpTo, section.ackedUpTo)
    if (command.sequence <= session.ackedUpTo) return refused('STALE')
    const stored = session.answers.get(command.sequence)
    if (stored !== undefined) return stored
    const isWithin = command.sequence <= session.ackedUpTo + limits.sessionWindow
    if (!cluster.serves(group.group, slotOf(command.key))) {
      if (command.settles !== true) return refused('MOVED')
      if (isWithin) session.answers.set(command.sequence, refused('MOVED'))
      return refused(isWithin ? 'MOVED' : 'SESSION_WINDOW')
    }
    if (cluster.logTime() > command.notAfter) return refused('LATE')
    if (!isWithin) return refused('SESSION_WINDOW')
    if (command.predecessor !== undefined && session.answers.get(command.predecessor)?.type !== 'applied')
      return refused('OUT_OF_ORDER')
    group.executed.push(`${id}/${command.sequence}`)
    const answer = applied(execute(group, command, cluster.logTime()))
    const final = { ...answer, position: positionOf(cluster, group) } as Answer
    session.answers.set(command.sequence, final)
    return final
  })
}
