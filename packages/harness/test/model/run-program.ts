// Runs programs on real clients and nodes in virtual time, and records what they see.
import type { Client } from '@quorate/client'
import { expect } from 'vitest'
import { PortConnection } from '../../src/shared/workload/port-connection.ts'
import type { Argv } from '../../src/shared/workload/program-calls.ts'
import { SimulatedPorts } from '../../src/simulator/seed/simulated-ports.ts'
import { NearWorld } from '../support/near-world.ts'
import { callClient, type Reporter } from './client-calls.ts'
import {
  type Call,
  type CallEvent,
  KEYS,
  type Program,
  type RecordedCall,
  scopeOf,
  storedKey,
  TICK_MS,
  type Trip,
} from './program.ts'
import { callRedis } from './redis-calls.ts'

/** Calls are made only in this first part of a tick. Their deadlines then lie in the rest of a tick, in which the program waits. */
const CALLS_MS = 0.4 * TICK_MS
/** For how long the program awaits a call that may be waiting for an open function. It then goes on without that call. */
const PATIENCE_MS = 40
/** Far more than the longest wait, which is for the lock of an aborted client. */
const HANG_MS = 20 * TICK_MS
const TIMEOUT_MS = 60 * TICK_MS
/** The background work of a call has ended after this time, and a watch has caught up. */
const QUIET_MS = 150
/** A round trip takes less than this. */
const TRIP_MS = 250
const MAY_WAIT_FOR_FUNCTIONS = /^(getOrSet|update|transaction|lock|lead|close|settled)$/

/** A line of the program as it ran. */
export type Line = RecordedCall | { readonly resumes: RecordedCall }

export interface RunRecord {
  readonly calls: readonly RecordedCall[]
  readonly lines: readonly Line[]
  /** A call that has not settled although nothing held it back. */
  readonly hung: RecordedCall | undefined
}

/** Carries out the round trips of programs (round-trip.ts). */
export interface Traveller {
  targetOf(trip: Trip): ModelCluster
  travel(call: Call, tagScope: string): Promise<unknown>
}

/** Starting a cluster costs as much as many programs, so they share one. Each has a tag scope of its own, and its keys are deleted at its end. */
export class ModelCluster {
  readonly near: NearWorld
  /** The cluster port of each node, which has the client's own keys. */
  readonly #clusterPorts: readonly PortConnection[]
  /** The plain port, which has the keys of `database(0)`. */
  readonly #plainPort: PortConnection
  programs = 0

  private constructor(near: NearWorld) {
    const ports = new SimulatedPorts(near.world, near.cluster)
    const open = (node: string, port: 'cluster' | 'plain'): PortConnection =>
      new PortConnection(ports, node, { port, token: null, database: 0, isPipelined: false })
    this.near = near
    this.#clusterPorts = near.cluster.machines.map(({ name }) => open(name, 'cluster'))
    this.#plainPort = open(near.leader().name, 'plain')
  }

  static async start(options: { seed: number; nodes: number; shards: number }): Promise<ModelCluster> {
    const cluster = new ModelCluster(await NearWorld.start({ ...options, allowAdmin: true }))
    await cluster.#send([false, true], [['SET', 'first', 1], ['FLUSHDB']])
    return cluster
  }

  async run(program: Program, traveller?: Traveller): Promise<RunRecord> {
    this.programs += 1
    const run = new ProgramRun(this, traveller)
    const record = await run.run(program)
    for (const cluster of new Set([this, run.cluster])) await cluster.#cleanUp(record)
    return record
  }

  /** Deletes the programs' keys in both stores. The state of tags stays. */
  wipe(): Promise<void> {
    return this.#send(
      [false, true],
      KEYS.map((key) => ['DEL', key]),
    )
  }

  async #cleanUp(record: RunRecord): Promise<void> {
    const calls = record.calls.filter(({ client }) => client !== 'clock')
    const has = (name: string): boolean => calls.some(({ method }) => method === name)
    // A flush is slow, and spares locks. It is needed only for the fill leases of an aborted client.
    const commands = [
      ...(has('WATCH') ? [['UNWATCH']] : []),
      ...(has('close') ? [['FLUSHDB']] : []),
      ...KEYS.map((key) => ['DEL', key]),
    ]
    await this.#send([...new Set(calls.map(({ inDatabase }) => inDatabase === true))], commands)
  }

  async #send(inDatabases: readonly boolean[], commands: readonly Argv[]): Promise<void> {
    await this.near.wait(
      Promise.all(
        inDatabases.map((inDatabase) =>
          (this.connectionsTo(inDatabase).at(0) as PortConnection).send(commands),
        ),
      ),
    )
    // A stale read must not find the previous program's entries at a follower.
    if (this.near.cluster.machines.length > 1) await this.near.pass(QUIET_MS)
  }

  connectionsTo(inDatabase: boolean): readonly PortConnection[] {
    return inDatabase ? [this.#plainPort] : this.#clusterPorts
  }
}

class ProgramRun {
  /** A round trip may change the cluster. */
  cluster: ModelCluster
  readonly #traveller: Traveller | undefined
  readonly #tagScope: string
  readonly #clients = new Map<string, Client>()
  readonly #lines: Line[] = []
  readonly #calls: RecordedCall[] = []
  /** The virtual time of each position. */
  readonly #times: number[] = []
  readonly #open: { call: RecordedCall; resume: () => void }[] = []
  #end = Promise.withResolvers<void>()
  /** The latest version by stored key, and the latest moment by scope. */
  readonly #versions = new Map<string, number>()
  readonly #moments = new Map<string, string>()
  #tickBeganAt = 0
  #mayPause = true
  #hung: RecordedCall | undefined

  constructor(cluster: ModelCluster, traveller?: Traveller) {
    this.cluster = cluster
    this.#traveller = traveller
    this.#tagScope = `program${cluster.programs}:`
  }

  async run(program: Program): Promise<RunRecord> {
    const { steps } = program
    await this.#connect(program, ['a', 'b'])
    this.#tickBeganAt = this.#nowMs
    for (const step of steps) {
      if (step === 'tick') await this.#tick()
      else if (typeof step === 'string') await this.#resume(step === 'resume' ? 0 : -1)
      else if (step.client === 'cli') await this.#travel(step, program)
      else if (step.isAwaited) await this.#await(this.#start(step))
      else this.#start(step)
    }
    await this.#finish()
    for (const call of this.#calls) {
      const quietMs = (this.#times[call.events.at(-1)?.at ?? call.from] ?? 0) + QUIET_MS
      const quietAt = this.#times.findIndex((ms) => ms > quietMs)
      if (quietAt !== -1) call.quietAt = quietAt
    }
    return { calls: this.#calls, lines: this.#lines, hung: this.#hung }
  }

  async #connect({ steps, hasNearCache }: Program, names: readonly string[]): Promise<void> {
    for (const name of names) {
      if (!steps.some((step) => typeof step === 'object' && step.client === name)) continue
      const options =
        hasNearCache && name === 'a' ? ({ nearCacheBytes: 1e6, consistency: 'lease' } as const) : {}
      const { cache } = await this.cluster.near.program({
        timeout: TIMEOUT_MS,
        tagScope: this.#tagScope,
        ...options,
      })
      cache.on('error', () => {})
      this.#clients.set(name, cache as Client)
    }
  }

  /** Ends all calls and clients, takes the entries through a file, and connects new clients to the cluster that has them now. */
  async #travel(drawn: Call, program: Program): Promise<void> {
    const traveller = this.#traveller as Traveller
    await this.#finish()
    while (this.#nowMs + TRIP_MS > this.#tickBeganAt + CALLS_MS) await this.#tick()
    const call = this.#record(drawn)
    const result = await traveller.travel(call, this.#tagScope)
    const target = traveller.targetOf(call.operand as Trip)
    // A moment is valid only in its own cluster.
    if (target !== this.cluster) this.#moments.clear()
    this.cluster = target
    this.#emit(call, 'resolved', result)
    this.#clients.clear()
    this.#end = Promise.withResolvers()
    this.#mayPause = true
    await this.#connect(program, ['c', 'd'])
    expect(this.#nowMs, 'the trip has outlasted the time for calls').toBeLessThan(
      this.#tickBeganAt + CALLS_MS,
    )
  }

  get #nowMs(): number {
    return this.cluster.near.world.time.nowMs
  }

  #position(): number {
    return this.#times.push(this.#nowMs) - 1
  }

  #record(call: Call): RecordedCall {
    const recorded = { ...call, from: this.#position(), to: Infinity, quietAt: Infinity, events: [] }
    this.#calls.push(recorded)
    this.#lines.push(recorded)
    return recorded
  }

  #emit(call: RecordedCall, name: CallEvent['name'], value?: unknown): void {
    const at = this.#position()
    call.events.push({ at, name, value })
    if (name === 'resolved' || name === 'rejected') call.to = at
    const { version, token = version } = (value ?? {}) as { version?: number; token?: number }
    if (token && call.method !== 'transact') this.#versions.set(storedKey(call, call.keys[0] ?? ''), token)
    if (call.method === 'moment' && name === 'resolved') this.#moments.set(scopeOf(call), value as string)
  }

  /** Puts in the versions and moments that the program has seen. A version that it has not seen is 1, which no entry has. */
  #withLatest(call: Call): Call {
    const filled = <T extends { ifVersion?: number }>(options: T, key = ''): T =>
      'ifVersion' in options
        ? { ...options, ifVersion: this.#versions.get(storedKey(call, key)) ?? 1 }
        : options
    const { since, ...options } = filled(call.options, call.keys[0])
    const moment = since && this.#moments.get(scopeOf(call))
    return {
      ...call,
      options: { ...options, ...(moment && { since: moment }) },
      ...(call.method === 'transact' && {
        operand: (call.operand as object[]).map((one, index) => filled(one, call.keys[index])),
      }),
    }
  }

  #start(drawn: Call): RecordedCall {
    const call = this.#record(this.#withLatest(drawn))
    const reporter: Reporter = {
      emit: (name, value) => this.#emit(call, name, value),
      pause: () => new Promise((resume) => (this.#mayPause ? this.#open.push({ call, resume }) : resume())),
      untilEnd: () => this.#end.promise,
    }
    const result =
      call.client === 'redis'
        ? callRedis(this.cluster.connectionsTo(call.inDatabase === true), call)
        : callClient(this.#clients.get(call.client) as Client, call, reporter)
    result.then(
      (value) => this.#emit(call, 'resolved', value),
      (error: Error & { code?: string; outcome?: string }) =>
        this.#emit(
          call,
          'rejected',
          error.code === 'CLOSED' && error.outcome === 'unknown' && !call.method.startsWith('invalidate')
            ? 'CLOSED, unknown'
            : (error.code ?? error.stack),
        ),
    )
    return call
  }

  /** Waits until the call has settled, or cannot settle before a function is resumed. */
  async #await(call: RecordedCall): Promise<void> {
    const beganAt = this.#nowMs
    const isOver = (): boolean =>
      call.to !== Infinity ||
      this.#open.some((open) => open.call === call) ||
      (call.method === 'watch' && call.events.length > 0)
    while (!(await this.#pass(PATIENCE_MS, isOver))) {
      if (this.#open.length > 0 && MAY_WAIT_FOR_FUNCTIONS.test(call.method)) break
      if (this.#nowMs - beganAt > HANG_MS) this.#hung ??= call
      if (this.#hung !== undefined) break
    }
    if (call.to === Infinity) call.isAwaited = false
  }

  async #resume(index: number): Promise<void> {
    const [open] = this.#open.splice(index, 1)
    if (open === undefined) return
    this.#lines.push({ resumes: open.call })
    open.resume()
    await this.#await(open.call)
  }

  /** Lets time pass, and ticks when the time for calls is over. */
  async #pass(ms: number, done: () => boolean = () => false): Promise<boolean> {
    const leftMs = this.#tickBeganAt + CALLS_MS - this.#nowMs
    const isDone = await this.cluster.near.world.time.run(Math.min(ms, leftMs), done)
    if (!isDone && leftMs <= ms) await this.#tick()
    return isDone
  }

  async #tick(): Promise<void> {
    const call = this.#record({ client: 'clock', method: 'tick', keys: [], options: {}, isAwaited: true })
    this.#tickBeganAt += TICK_MS
    await this.cluster.near.pass(this.#tickBeganAt - this.#nowMs)
    this.#emit(call, 'resolved')
  }

  async #finish(): Promise<void> {
    const { near } = this.cluster
    this.#mayPause = false
    for (const { call, resume } of this.#open.splice(0)) {
      this.#lines.push({ resumes: call })
      resume()
    }
    for (const call of this.#calls) await this.#await(call)
    await near.wait(Promise.all([...this.#clients.values()].map((client) => client.settled())))
    if (this.#calls.some(({ method }) => method === 'watch')) await this.#pass(QUIET_MS)
    this.#end.resolve()
    await this.#pass(PATIENCE_MS, () => this.#calls.every(({ to }) => to !== Infinity))
    await near.wait(Promise.all([...this.#clients.values()].map((client) => client.close())))
    // An aborted client leaves its writes in flight.
    if (this.#calls.some(({ method, options }) => method === 'close' && options.timeout === 0))
      await near.pass(QUIET_MS)
  }
}
