// Shares a node's one worker among the large programs of all its shards. One program at a time bounds their memory.
import { type LargeProgramLimits, largeProgramLimits, limits, programLimits } from '@quorate/protocol'
import { asError, hasRoomInContainer, type ProcessMemory, type Timer } from '@quorate/runtime'
import type { NodeContext } from '../../../base/context.ts'
import type { MemorySizes } from '../../../replication/group/memory-sizes.ts'
import type { ToWorker } from './messages.ts'
import {
  type ProgramWorker,
  startInline,
  startThread,
  type WorkerListener,
  WorkerMemoryError,
} from './workers.ts'

/** The memory of an idle worker is checked this often. */
const IDLE_MS = 5_000
/** The worker's heap at the highest limits (768 MiB). A million members take about a third of it. */
const HEAP_BYTES = 805_306_368
/** A worker with a larger heap (48 MiB) is replaced after large jobs. */
const KEPT_HEAP_BYTES_MAX = 50_331_648
/** An idle worker may keep this fraction of its heap's limit. */
const IDLE_HEAP_FRACTION = 0.25

/** In a container, the process's memory is checked this often while a job runs. */
const MEMORY_CHECK_MS = 10
/** This much of a container (48 MiB) stays free beside a job, for what the job allocates between two checks and for its log entry. */
const RESERVE_BYTES = 50_331_648

export interface LargeExecutorDeps extends Pick<NodeContext, 'settings' | 'timers'> {
  readonly memorySizes: Pick<MemorySizes, 'largeProgramBytes'>
  readonly storage: { readonly sizes: { readonly dirtyBytesMax: number } }
  /** Null in a runtime that is simulated. */
  readonly processMemory: Pick<ProcessMemory, 'containerBytes' | 'usedBytes' | 'collectNow'> | null
}

export class LargeProgramExecutor {
  /** The number of runs that have begun. */
  runs = 0
  readonly limits: LargeProgramLimits
  readonly #deps: LargeExecutorDeps
  /** This node's limits as a fraction of the highest ones. */
  readonly #scale: number
  /** In the order of arrival. The first holds the permit. */
  readonly #waiting: (() => void)[] = []
  #worker: ProgramWorker | null = null
  /** Set while the worker runs a job. */
  #listener: WorkerListener | null = null
  /** Checks the memory of the running or idle worker. */
  #timer: Timer | null = null
  /** The size of the bodies and rows that the worker has received. */
  #sentBytes = 0

  constructor(deps: LargeExecutorDeps) {
    this.#deps = deps
    this.#scale = deps.memorySizes.largeProgramBytes / largeProgramLimits.bodyBytes
    const scaled = (name: keyof LargeProgramLimits, least: number): number =>
      Math.max(least, Math.floor(largeProgramLimits[name] * this.#scale))
    this.limits = {
      bodyBytes: deps.memorySizes.largeProgramBytes,
      replyBytes: scaled('replyBytes', programLimits.replyBytes),
      // A small disk keeps only little space free for the entry and its checkpoint.
      entryBytes: Math.min(scaled('entryBytes', limits.sectionBytes), deps.storage.sizes.dirtyBytesMax),
      keys: scaled('keys', programLimits.keys),
      readBytes: scaled('readBytes', programLimits.readBytes),
    }
  }

  /** True while a program holds the permit. */
  get isBusy(): boolean {
    return this.#waiting.length > 0
  }

  /** Calls `start` once no earlier program holds the permit. The returned function releases the permit, or cancels the wait. */
  acquire(start: () => void): () => void {
    if (this.#waiting.push(start) === 1) this.#grant()
    return () => {
      const at = this.#waiting.indexOf(start)
      if (at >= 0) this.#waiting.splice(at, 1)
      if (at === 0) this.#grant()
    }
  }

  /** Starts a job. Only the holder of the permit may call this and the next three methods. */
  begin(message: Extract<ToWorker, { type: 'run' }>, listener: WorkerListener): void {
    this.runs += 1
    this.#timer?.cancel()
    this.#listener = listener
    try {
      this.#worker ??= this.#start()
    } catch (error) {
      // The process may lack the right or the resources for a thread. That must fail the program, and not the node.
      this.#timer = this.#deps.timers.after(0, () => this.#fail(asError(error)))
      return
    }
    this.#sentBytes += message.job.body.length
    this.#worker.send(message)
    this.#watchMemory()
  }

  send(message: ToWorker): void {
    if (message.type === 'rows') this.#sentBytes += message.packed.length
    this.#worker?.send(message)
  }

  /** Called when the job has ended by itself. */
  finished(heapBytes: number): void {
    this.#listener = null
    this.#timer?.cancel()
    if (this.#sentBytes > this.limits.bodyBytes && this.#isGarbageInTheWay(heapBytes)) this.terminate()
    else this.#watchIdle(heapBytes)
  }

  /** Ends the worker, which is the only way to interrupt a command. The next job starts another. */
  terminate(): void {
    this.#timer?.cancel()
    this.#worker?.terminate()
    this.#worker = this.#listener = null
    this.#sentBytes = 0
  }

  /**
   * The garbage of earlier jobs counts against the next one until the worker's heap is collected. Large values leave only buffers, which V8
   * collects after 64 MiB, and a new worker costs more than reading such a value.
   */
  #isGarbageInTheWay(heapBytes: number): boolean {
    return heapBytes > KEPT_HEAP_BYTES_MAX || this.#isContainerHalfFull()
  }

  /** Ends an idle worker only for its memory, because a new one takes several times as long for its first job, while a shard waits. */
  #watchIdle(heapBytes: number): void {
    this.#timer = this.#deps.timers.after(IDLE_MS, () => {
      if (heapBytes > IDLE_HEAP_FRACTION * HEAP_BYTES * this.#scale || this.#isContainerHalfFull())
        this.terminate()
      else this.#watchIdle(heapBytes)
    })
  }

  #isContainerHalfFull(): boolean {
    const { processMemory } = this.#deps
    const containerBytes = processMemory?.containerBytes ?? null
    return processMemory !== null && containerBytes !== null && processMemory.usedBytes() > containerBytes / 2
  }

  /** Ends the job before the kernel would end the node. The heap's limit covers neither buffers nor Lua, nor what the node uses itself. */
  #watchMemory(): void {
    const { processMemory, timers } = this.#deps
    if (processMemory === null || processMemory.containerBytes === null) return
    this.#timer = timers.after(MEMORY_CHECK_MS, () => {
      const reserve = Math.max(RESERVE_BYTES, 2 * this.limits.entryBytes)
      if (hasRoomInContainer(processMemory, 0, reserve)) return this.#watchMemory()
      this.#fail(new WorkerMemoryError(null))
    })
  }

  #fail(error: Error): void {
    const running = this.#listener
    this.terminate()
    running?.failed(error)
  }

  /** The call is deferred, so that a program never starts inside the callback of another. */
  #grant(): void {
    const [start] = this.#waiting
    if (start !== undefined) this.#deps.timers.endOfTurn(() => this.#waiting[0] === start && start())
  }

  #start(): ProgramWorker {
    const { settings, processMemory, timers } = this.#deps
    const listener: WorkerListener = {
      received: (message) => this.#listener?.received(message),
      failed: (error) => this.#fail(error),
    }
    return settings.largeProgramThread && processMemory !== null
      ? startThread(HEAP_BYTES * this.#scale, listener)
      : startInline(timers, listener)
  }
}
