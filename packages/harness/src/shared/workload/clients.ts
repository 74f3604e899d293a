// The load driver of all workloads: a group of clients, each repeating a step until the workload ends. A `ClientWorld`, real or simulated,
// supplies the processes in which they run.
import { AsyncResource } from 'node:async_hooks'
import type { ClientHost } from '../lab/client-host.ts'
import type { SeededRandom } from '../seeded-random.ts'
import { type BurstOptions, Bursts } from './bursts.ts'
import type { Operation } from '../history/history.ts'
import type { NearCacheHosts } from './near-clients.ts'
import type { PlannedOperation } from '../history/plan.ts'
import { defaultTenant, type Tenant } from './tenant.ts'
import type { OperationSpec, Step, Worker, WorkerClock } from './worker.ts'
import { type Outcome, unanswered, type WorkloadClient } from '../store/client.ts'

const THINK_MS = 10
/** A client with a near cache turns this fraction of its linearizable reads into lease reads. */
const LEASE_FRACTION = 0.75

export interface ClientsOptions {
  /** The number of clients. Default: the number configured for the run. */
  readonly count?: number
  /** How many workers repeat the step concurrently in each client. Default 1. */
  readonly workers?: number
  /** Mean pause between two steps on real processes, in ms. Default 10. */
  readonly thinkMs?: number
  /** Pins each client to one node. Only the simulator enforces this; it has no effect on real processes. */
  readonly isLoyal?: boolean
  /** Runs every client on a `ClientHost`, even without a near cache, so that the workload can inject client faults. Default false. */
  readonly hasHosts?: boolean
  /** Connects with `lazy`, so that the steps begin before any node has answered. Needs `hasHosts`. Default false. */
  readonly isLazy?: boolean
  /** The timeout of the clients' calls. Only the simulator sets it. Default: null, for the client's own default. */
  readonly timeoutMs?: number | null
  /** Wraps each connected client before the steps use it. Default: no wrapper. */
  readonly wrap?: (client: WorkloadClient) => WorkloadClient
  /** Extra reads that clients with a near cache make alongside their steps. They are recorded in `history`. Default: none. */
  readonly bursts?: BurstOptions | null
}

export interface Clients {
  /** The operations that the workers recorded, in order of completion. */
  readonly history: readonly Operation[]
  /** Waits for each client to finish its current step, then closes the client. Rejects if any step rejected. */
  stop(): Promise<void>
  /** Runs a task, such as the final reads, in a temporary extra client. Its operations are recorded in `history`. */
  once<Result>(task: (worker: Worker) => Promise<Result>): Promise<Result>
}

/** The environment, real or simulated, in which clients run. */
export interface ClientWorld {
  /** Starts a process for a client. The process may get a name other than `name`. */
  spawn(name: string, kind: ClientKind): ClientProcess
  /** Missing in a run without near caches. */
  readonly near?: NearCacheHosts | undefined
  /** The fraction of programs that are sent as large ones. Default 0. */
  readonly largeProgramShare?: number
  /** Default: no token, and database 0. */
  readonly tenant?: Tenant
  record(operation: Operation): void
  /** Called immediately with the error when a step rejects. The step's worker has already stopped. */
  failed(error: unknown): void
}

export interface ClientKind {
  readonly isLoyal: boolean
  readonly isNear: boolean
  /** A client with a near cache always has a host, regardless of this flag. */
  readonly hasHost?: boolean
  readonly isLazy?: boolean
  readonly timeoutMs?: number | null
  /** If true, the client's token has no prefixes, even if that of its workload has. */
  readonly needsAllKeys?: boolean
}

/** The kind of client that makes the final reads, which may scan all keys. */
export const plainKind: ClientKind = { isLoyal: false, isNear: false, needsAllKeys: true }

export interface ClientProcess {
  readonly name: string
  readonly isNear: boolean
  /** Null if no client faults can be injected into this client. */
  readonly host: ClientHost | null
  readonly clock: WorkerClock
  readonly random: SeededRandom
  /** Resolves with null if no node responds at the moment. A later attempt may succeed. */
  connect(): Promise<WorkloadClient | null>
  /** Pauses between two steps. */
  think(meanMs: number): Promise<void>
  /** Kills the process (SIGKILL). Absent if the environment cannot crash clients. */
  readonly crash?: () => void
}

/** An operation in flight. */
interface Call extends PlannedOperation {
  readonly process: string
  readonly callMs: number
}

/** A connected client with its steps and calls in flight. */
export interface RunningClient {
  readonly process: ClientProcess
  readonly connection: WorkloadClient
  readonly steps: Set<Promise<unknown>>
  readonly calls: Set<Call>
}

export class ClientGroup implements Clients {
  readonly history: Operation[] = []
  /** The clients that repeat the step. No client crashes after the group is stopped, so `stop` can safely wait for their steps. */
  readonly running: Set<RunningClient> = new Set()
  readonly options: Required<ClientsOptions>
  readonly #world: ClientWorld
  readonly #name: string
  readonly #step: Step
  readonly #errors: unknown[] = []
  #spawned = 0
  /** The number of live clients with a near cache minus the number without. */
  #nearSurplus = 0
  #isStopped = false

  constructor(world: ClientWorld, name: string, step: Step, options: ClientsOptions & { count: number }) {
    this.#world = world
    this.#name = name
    this.#step = step
    this.options = {
      workers: 1,
      thinkMs: THINK_MS,
      isLoyal: false,
      hasHosts: false,
      isLazy: false,
      timeoutMs: null,
      wrap: (client) => client,
      bursts: null,
      ...options,
    }
  }

  /** Resolves when every client has either started working, or failed to connect and scheduled a retry. */
  async start(): Promise<this> {
    await Promise.all(Array.from({ length: this.options.count }, () => this.#join(this.#spawn())))
    return this
  }

  /** Starts one more client, under a new name. */
  startOne(): void {
    if (!this.#isStopped) this.#reportFailureOf(this.#join(this.#spawn()))
  }

  /** Kills a client. Its operations in flight may still take effect, so they are recorded as unknown. */
  crash(client: RunningClient): void {
    const { host, isNear } = client.process
    if (this.running.delete(client)) this.#nearSurplus -= isNear ? 1 : -1
    if (host !== null) this.#world.near?.remove(host)
    host?.kill()
    client.process.crash?.()
    for (const call of client.calls)
      this.#record({ ...call, ...unanswered('info', 'CLIENT_CRASHED'), returnMs: null })
    client.calls.clear()
  }

  async stop(): Promise<void> {
    this.#isStopped = true
    const clients = [...this.running]
    for (const { process } of clients) if (process.host !== null) this.#world.near?.remove(process.host)
    await Promise.all(clients.flatMap(({ steps }) => [...steps]))
    await Promise.all(clients.map(({ connection }) => connection.close()))
    if (this.#errors.length > 0) throw this.#errors[0]
  }

  async once<Result>(task: (worker: Worker) => Promise<Result>): Promise<Result> {
    const client = await this.#connect(this.#world.spawn(`${this.#name}-0`, plainKind))
    if (client === null)
      throw new Error(`the client for the final reads of ${this.#name} could not connect to any node`)
    const result = await task(this.#workerOf(client, client.process.name))
    await client.connection.close()
    return result
  }

  /** In a run with near caches, only half of the clients get one. The other half show what the nodes return at the same time. */
  #spawn(): ClientProcess {
    this.#spawned += 1
    const isNear = this.#world.near !== undefined && this.#nearSurplus <= 0
    this.#nearSurplus += isNear ? 1 : -1
    const { isLoyal, hasHosts, isLazy, timeoutMs } = this.options
    return this.#world.spawn(`${this.#name}-${this.#spawned}`, {
      isLoyal,
      isNear,
      hasHost: hasHosts,
      isLazy,
      timeoutMs,
    })
  }

  async #connect(process: ClientProcess): Promise<RunningClient | null> {
    const connection = await process.connect()
    if (connection === null) return null
    return { process, connection: this.options.wrap(connection), steps: new Set(), calls: new Set() }
  }

  async #join(process: ClientProcess): Promise<void> {
    const { workers, thinkMs } = this.options
    const client = await this.#connect(process)
    if (this.#isStopped) return client?.connection.close()
    if (client === null) return this.#reportFailureOf(process.think(thinkMs).then(() => this.#join(process)))
    this.running.add(client)
    for (let number = 1; number <= workers; number += 1) {
      const name = workers === 1 ? process.name : `${process.name}.${number}`
      this.#reportFailureOf(this.#repeat(client, this.#workerOf(client, name)))
    }
    const { near } = this.#world
    if (near !== undefined && process.isNear && process.host !== null)
      near.add(process.host, this.#startBursts(client, near))
  }

  #startBursts(client: RunningClient, { gapMs }: NearCacheHosts): Bursts | null {
    if (this.options.bursts === null) return null
    const worker = this.#workerOf(client, `${client.process.name}.burst`)
    const isRunning = (): boolean => !this.#isStopped && this.running.has(client)
    const track = (read: Promise<unknown>): Promise<unknown> => {
      const step: Promise<unknown> = read
        .catch((error: unknown) => this.#fail(error))
        .then(() => client.steps.delete(step))
      client.steps.add(step)
      return step
    }
    const bursts = new Bursts({ worker, gapMs, isRunning, track }, this.options.bursts)
    this.#reportFailureOf(bursts.run())
    return bursts
  }

  async #repeat({ process, steps }: RunningClient, worker: Worker): Promise<void> {
    while (!this.#isStopped) {
      const step = this.#step(worker)
      steps.add(step)
      await step
      steps.delete(step)
      await process.think(this.options.thinkMs)
    }
  }

  #workerOf(client: RunningClient, name: string): Worker {
    return {
      name,
      client: client.connection,
      isNear: client.process.isNear,
      largeProgramShare: this.#world.largeProgramShare ?? 0,
      tenant: this.#world.tenant ?? defaultTenant,
      host: client.process.host,
      clock: client.process.clock,
      random: client.process.random,
      run: (operation, execute) => this.#run(client, name, operation, execute),
      record: (operation) => this.#record(operation),
      // A loader may call this. The next client must not inherit that loader's async context, or all its calls would count as nested.
      crashAfter: AsyncResource.bind((delayMs: number) =>
        this.#reportFailureOf(this.#crashAfter(client, delayMs)),
      ),
    }
  }

  async #run(
    { process, connection, calls }: RunningClient,
    name: string,
    plan: OperationSpec,
    execute?: () => Promise<Outcome>,
  ): Promise<Operation> {
    const isLease =
      execute === undefined &&
      process.isNear &&
      plan.f === 'get' &&
      plan.how === undefined &&
      process.random.chance(LEASE_FRACTION)
    const planned: PlannedOperation = {
      argument: null,
      expectedVersion: null,
      ...plan,
      ...(isLease ? { how: 'lease' } : {}),
    }
    const call = { process: name, ...planned, callMs: process.clock.nowMs() }
    calls.add(call)
    const outcome = await (execute?.() ?? connection.execute(planned))
    // If the client crashed meanwhile, the operation is already recorded as unknown, so never resolve.
    if (!calls.delete(call)) return new Promise(() => {})
    const operation = {
      ...call,
      ...outcome,
      returnMs: outcome.type === 'info' ? null : process.clock.nowMs(),
    }
    this.#record(operation)
    return operation
  }

  async #crashAfter(client: RunningClient, delayMs: number): Promise<void> {
    if (client.process.crash === undefined) return
    await client.process.clock.sleep(delayMs)
    if (this.#isStopped) return
    this.crash(client)
    this.startOne()
  }

  #record(operation: Operation): void {
    this.history.push(operation)
    this.#world.record(operation)
    this.#world.near?.ended(operation)
  }

  /** Reports the failure of a promise that is not awaited. */
  #reportFailureOf(work: Promise<void>): void {
    work.catch((error: unknown) => this.#fail(error))
  }

  #fail(error: unknown): void {
    this.#errors.push(error)
    this.#world.failed(error)
  }
}
