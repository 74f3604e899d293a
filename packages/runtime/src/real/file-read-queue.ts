// Runs the calls that open and read value files, so that they never take all of libuv's threads (docs/internals/storage.md, "Pauses").
//
// The pool serves calls in their order, so a sync of the log would wait behind the reads of a slow disk. Reads therefore get only a part of
// the pool. That alone would slow fast reads down, because each thread would get only one read in each turn of the event loop. The waiting
// calls are therefore also offered to a worker thread, which takes the next one without waiting for a turn. A thread only for the sync
// would leave new segments and checkpoints waiting.
//
// A descriptor belongs to the thread that opened it: Node closes it when that thread ends, and on Deno no other thread can use it. No
// descriptor therefore leaves the worker. It borrows one for a single read, or opens the file and closes it again.
import assert from 'node:assert/strict'
import { Worker } from 'node:worker_threads'
import { setTimeout } from './native-timers.ts'

/** One thread is for the log's sync, and one for LevelDB and checkpoints. */
const SPARED_THREADS = 2
/** The worker needs about 20 MiB, which an idle node should give back. */
const WORKER_IDLE_MS = 30_000

/** A string, because a user's bundler would leave a separate file behind. It leaves errors and short reads to the pool. */
const WORKER_CODE = `
const fs = require('node:fs')
const { parentPort, workerData: nextTicket } = require('node:worker_threads')
const read = (descriptor, { position, length }) => {
  const bytes = Buffer.allocUnsafeSlow(length)
  return fs.readSync(descriptor, bytes, 0, length, position) === length ? bytes.buffer : null
}
const openAndRead = (request) => {
  const descriptor = fs.openSync(request.file, 'r')
  try {
    return read(descriptor, request)
  } finally {
    fs.closeSync(descriptor)
  }
}
parentPort.on('message', ([ticket, request]) => {
  if (Atomics.compareExchange(nextTicket, 0, ticket, ticket + 1) !== ticket) return
  let answer = null
  try {
    answer = typeof request.file === 'string' ? openAndRead(request) : read(request.file, request)
  } catch {}
  parentPort.postMessage([ticket, answer], answer === null ? [] : [answer])
})`

/** A range to read. */
interface Request {
  /** A path, or a descriptor that stays open until the call settles. */
  readonly file: string | number
  readonly position: number
  readonly length: number
}
/** The number of bytes that the pool has read, or the bytes from the worker. */
type Answer = number | ArrayBuffer

interface Call {
  /** Makes the same call in the pool, with one thread at a time. */
  readonly inPool: () => Promise<number>
  readonly resolve: (answer: Answer) => void
  readonly reject: (error: unknown) => void
}

/** Returns how many calls may be in a pool with this many threads. */
export const poolShare = (threads: number): number => Math.max(1, threads - SPARED_THREADS)

export class FileReadQueue {
  /** The calls that may still enter the pool. Invariant: between calls, it is positive only if no call waits for the pool. */
  #free = 1
  /** The calls that wait, or that the worker has taken, by ticket. Tickets are 32-bit integers, and wrap around. */
  readonly #offered = new Map<number, Call>()
  #newTicket = 0
  /** The ticket of the oldest waiting call. Each thread takes a call by advancing it atomically, so no call runs twice at once. */
  readonly #nextTicket = new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT))
  /** The calls that the worker took and could not complete. */
  readonly #returned: Call[] = []
  #worker: { readonly thread: Worker; readonly idleTimer: NodeJS.Timeout } | null = null
  /** False once a worker has failed, as under Node's permission model. The pool then makes all calls. */
  #canUseWorker = true
  readonly #workerIdleMs: number

  /** Until `poolSize` resolves, the calls get one thread of the pool. */
  constructor(poolSize: Promise<number>, workerIdleMs: number = WORKER_IDLE_MS) {
    this.#workerIdleMs = workerIdleMs
    void poolSize.then((threads) => {
      this.#free += poolShare(threads) - 1
      return this.#fillPool()
    })
  }

  /** Resolves with the result of `inPool`, or with the worker's answer to `request`. */
  run(request: Request, inPool: () => Promise<number>): Promise<Answer> {
    return new Promise((resolve, reject) => this.#add(request, { inPool, resolve, reject }))
  }

  #add(request: Request, call: Call): void {
    if (this.#free > 0) return this.#runInPool(call)
    const ticket = this.#newTicket
    this.#newTicket = (ticket + 1) | 0
    this.#offered.set(ticket, call)
    if (this.#canUseWorker) this.#worker ??= this.#startWorker()
    if (this.#offered.size === 1) this.#worker?.thread.ref()
    // oxlint-disable-next-line unicorn/require-post-message-target-origin -- A worker has no origin.
    this.#worker?.thread.postMessage([ticket, request])
  }

  #runInPool({ inPool, resolve, reject }: Call): void {
    this.#free -= 1
    void inPool().then(resolve, reject).then(this.#leavePool)
  }

  readonly #leavePool = (): void => {
    this.#free += 1
    this.#fillPool()
  }

  #fillPool(): void {
    while (this.#free > 0) {
      const call = this.#returned.shift() ?? this.#takeOldest()
      if (call === undefined) return
      this.#runInPool(call)
    }
  }

  #takeOldest(): Call | undefined {
    for (;;) {
      const ticket = Atomics.load(this.#nextTicket, 0)
      if (ticket === this.#newTicket) return undefined
      if (Atomics.compareExchange(this.#nextTicket, 0, ticket, ticket + 1) === ticket)
        return this.#remove(ticket)
    }
  }

  #remove(ticket: number): Call | undefined {
    const call = this.#offered.get(ticket)
    this.#offered.delete(ticket)
    if (this.#offered.size === 0) {
      this.#worker?.thread.unref()
      this.#worker?.idleTimer.refresh()
    }
    return call
  }

  #startWorker(): { thread: Worker; idleTimer: NodeJS.Timeout } | null {
    let thread: Worker
    try {
      // The worker loads none of the application's modules.
      thread = new Worker(WORKER_CODE, { eval: true, execArgv: [], env: {}, workerData: this.#nextTicket })
    } catch {
      this.#canUseWorker = false
      return null
    }
    thread.on('message', ([ticket, answer]: [number, ArrayBuffer | null]) => this.#answered(ticket, answer))
    // An error is followed by `exit`, which comes after all messages.
    thread.on('error', () => {})
    thread.on('exit', () => {
      if (this.#worker?.thread === thread) this.#workerFailed()
    })
    const stopIfIdle = (): void => {
      if (this.#offered.size > 0) return
      this.#worker = null
      void thread.terminate()
    }
    return { thread, idleTimer: setTimeout(stopIfIdle, this.#workerIdleMs).unref() }
  }

  #answered(ticket: number, answer: ArrayBuffer | null): void {
    const call = this.#remove(ticket) ?? assert.fail(`no call has the ticket ${ticket}`)
    if (answer !== null) return call.resolve(answer)
    this.#returned.push(call)
    this.#fillPool()
  }

  #workerFailed(): void {
    this.#canUseWorker = false
    this.#worker = null
    for (const call of this.#offered.values()) this.#returned.push(call)
    this.#offered.clear()
    Atomics.store(this.#nextTicket, 0, this.#newTicket)
    this.#fillPool()
  }
}
