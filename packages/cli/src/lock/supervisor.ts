// The supervisor process of `quorate lock`. It acquires the lock and holds it until the job's last process has exited.
//
// The lock has to outlive the command while the job has other processes, and Node cannot fork. Unlike `flock`, the command passes signals
// on to the job, because released scripts rely on that.
import { EventEmitter, once } from 'node:events'
import { readSync } from 'node:fs'
import { Socket } from 'node:net'
import { hostname } from 'node:os'
import process from 'node:process'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Lock } from '@quorate/client'
import type { CallOptions } from '@quorate/inspection'
import { withCache } from '../connection/client-options.ts'
import type { CliCache, CliContext } from '../context.ts'
import { type ExitCode, exitCodes } from '../exit-code.ts'
import { formatError } from '../terminal/output.ts'
import { claimPeriod } from './claim-period.ts'
import { LockedJob } from './job.ts'
import { SUPERVISOR_SOCKET_FD, type LockInvocation, type ToSupervisor, type ToWrapper } from './messages.ts'
import type { ProcessRow } from './process-table.ts'
import { forwardedSignals } from './signals.ts'
import { startWatchdog } from './watchdog.ts'

/** A wrapper that does not respond within this time is assumed to be suspended, for example by Ctrl-Z. */
const PONG_TIMEOUT_MS = 2_000
/** Periodic scans find child processes that have dropped the job's markers, while they can still be traced through their parents. */
const SCAN_INTERVAL_MS = 1_000
/**
 * The scan interval after the job's socket has closed. It is shorter, because the lock is released as soon as a scan finds no remaining
 * process.
 */
const LAST_SCANS_INTERVAL_MS = 200
/** Matches the limit in the client's default holder name. */
const HOSTNAME_LENGTH_MAX = 64

export async function runSupervisor(context: CliContext): Promise<ExitCode> {
  // Ignore these signals, because a service manager sends them to every process of a service, and the lock must stay held while the job
  // shuts down.
  for (const signal of forwardedSignals) process.on(signal, () => {})
  const wrapper = new WrapperChannel()
  const request = await wrapper.request
  if (request === null) return exitCodes.done
  const trust = request.ca === null ? {} : { tls: { ca: request.ca } }
  const own: CliContext = {
    ...context,
    screen: request.screen,
    signal: wrapper.cancelled,
    err: (text) => {
      if (!wrapper.cancelled.aborted) void wrapper.send({ type: 'print', text })
    },
    // `connect` ignores the abort signal, so race against it. Otherwise the user would have to wait for the connect timeout.
    connect: (endpoints, options) =>
      Promise.race([
        context.connect(endpoints, { ...options, ...trust }),
        aborted(wrapper.cancelled).then(() => Promise.reject(wrapper.cancelled.reason)),
      ]),
  }
  const code = await withCache(own, request.flags, (cache, call) =>
    new LockSupervisor({ context: own, cache, call, wrapper, request }).run(),
  )
  await wrapper.send({ type: 'done', code })
  return code
}

type SignalMessage = Extract<ToSupervisor, { type: 'signal' }>

/** The supervisor's IPC channel to the wrapper process. All of its promises also resolve if the wrapper dies. */
class WrapperChannel {
  readonly #messages = new EventEmitter()
  readonly #earlySignals: SignalMessage[] = []
  readonly #cancel = new AbortController()
  /** Aborted when the wrapper cancels or disconnects. */
  readonly cancelled: AbortSignal = this.#cancel.signal
  readonly request: Promise<LockInvocation | null> = this.next('request').then((got) => got?.request ?? null)
  /** Resolves with the command's process, or with null if the wrapper died before reporting it. */
  readonly started: Promise<ProcessRow | 'never' | null> = Promise.race([
    this.next('started').then((got) => got?.command ?? null),
    this.next('cancel').then((got) => (got === null ? null : 'never')),
  ])
  /** Resolves with true when the command exits, or with false if the wrapper dies first. */
  readonly exited: Promise<boolean> = this.next('exited').then((got) => got !== null)

  constructor() {
    const disconnected = (): void => {
      this.#messages.emit('disconnect')
      this.#cancel.abort()
    }
    this.#messages.on('cancel', () => this.#cancel.abort())
    this.#messages.on('signal', (message: SignalMessage) => this.#earlySignals.push(message))
    process.on('message', (message: ToSupervisor) => this.#messages.emit(message.type, message))
    if (process.connected) process.on('disconnect', disconnected)
    else disconnected()
  }

  /** Also forwards the buffered signals that arrived together with the `started` message. */
  forwardSignalsTo(job: LockedJob): void {
    const forward = ({ signal, wasSentToGroup }: SignalMessage): void => job.forward(signal, wasSentToGroup)
    for (const message of this.#earlySignals) forward(message)
    this.#messages.removeAllListeners('signal').on('signal', forward)
  }

  send(message: ToWrapper): Promise<void> {
    return new Promise((resolve) => process.send?.(message, () => resolve()))
  }

  next<Type extends ToSupervisor['type']>(type: Type): Promise<Extract<ToSupervisor, { type: Type }> | null> {
    return new Promise((resolve) =>
      this.#messages.once(type, resolve).once('disconnect', () => resolve(null)),
    )
  }
}

interface LockSupervisorDeps {
  readonly context: CliContext
  readonly cache: CliCache
  readonly call: CallOptions
  readonly wrapper: WrapperChannel
  readonly request: LockInvocation
}

class LockSupervisor {
  readonly #deps: LockSupervisorDeps
  /** True once the command may have started. If the run ends while this is false, the `--once` claim is released. */
  #mayHaveStarted = false

  constructor(deps: LockSupervisorDeps) {
    this.#deps = deps
  }

  async run(): Promise<ExitCode> {
    const { context, cache, call, request } = this.#deps
    const { name, flags } = request
    if (flags.once === undefined) return this.#lockAndRun()
    // Do not let the signal abort the claim, because an aborted write could leave a start record that is never undone.
    const unabortable = { ...call, signal: new AbortController().signal }
    const claim = await claimPeriod(cache, unabortable, { name, periodMs: flags.once, wallMs: Date.now() })
    if (claim === null) {
      // Only print on a terminal, because cron emails any output of a job.
      if (context.screen.errIsTerminal)
        context.err('not run: the command was already started in this period\n')
      return exitCodes.done
    }
    try {
      return await this.#lockAndRun()
    } finally {
      if (!this.#mayHaveStarted) await claim.undo().catch(() => this.#warnOfClaim())
    }
  }

  #warnOfClaim(): Promise<void> {
    const { wrapper, request } = this.#deps
    const text = `warning: the command was not run, but --once may have recorded it as started; delete the key ${request.name}:once to allow another run\n`
    return wrapper.send({ type: 'print', text })
  }

  async #lockAndRun(): Promise<ExitCode> {
    const { call, wrapper } = this.#deps
    const lock = await this.#acquire()
    try {
      call.signal.throwIfAborted()
      lock.signal.throwIfAborted()
      this.#mayHaveStarted = true
      void wrapper.send({ type: 'start', token: lock.token })
      const command = await wrapper.started
      // After an unexpected error, the job may still be running. Exiting without a release keeps the lock held for its `ttl`, and makes the
      // wrapper or the watchdog stop the job.
      if (command !== 'never')
        return await this.#guard(lock, command).catch(() => process.exit(exitCodes.failed))
      this.#mayHaveStarted = false
      return exitCodes.done
    } finally {
      await lock.release()
    }
  }

  /**
   * Waits for the lock. If the wrapper is suspended, the lock is released again, because holding it would block other waiters while nothing
   * runs.
   */
  async #acquire(): Promise<Lock> {
    const { cache, call, wrapper, request } = this.#deps
    const { ttl, once: period, wait = period === undefined ? Infinity : 0 } = request.flags
    const holder = `${hostname().slice(0, HOSTNAME_LENGTH_MAX)}:${request.job.wrapper.pid}`
    const deadline = performance.now() + wait
    for (let timeout = wait; ; timeout = Math.max(0, Math.round(deadline - performance.now()))) {
      const lock = await cache.lock(request.name, { ttl, timeout, holder, signal: call.signal })
      const pong = Promise.race([wrapper.next('pong'), aborted(call.signal)])
      void wrapper.send({ type: 'ping' })
      if ((await Promise.race([pong, sleep(PONG_TIMEOUT_MS, 'late')])) !== 'late') return lock
      await lock.release()
      await pong
    }
  }

  /** Resolves when the lock may be released. Stops the job if the lock is lost, or if the wrapper is killed while the command runs. */
  async #guard(lock: Lock, command: ProcessRow | null): Promise<ExitCode> {
    const { context, wrapper, request } = this.#deps
    const identity = { ...request.job, command }
    const job = new LockedJob(identity, true)
    const socket = watchSocket(identity.socket !== null)
    const dismissWatchdog = startWatchdog(identity)
    const lost = aborted(lock.signal)
    const scans = setInterval(() => job.scan(), SCAN_INTERVAL_MS)
    wrapper.forwardSignalsTo(job)

    const hasExited = await Promise.race([wrapper.exited, lost.then(() => false)])
    if (!hasExited && !lock.signal.aborted) await job.stop()
    if (!(hasExited && request.flags.close)) {
      const hasEnded = (): boolean => !socket.isOpen && job.hasEnded()
      if (!lock.signal.aborted && !hasEnded()) {
        await wrapper.send({ type: 'detach' })
        await Promise.race([socket.closed, lost])
        while (!lock.signal.aborted && !hasEnded()) await sleep(LAST_SCANS_INTERVAL_MS)
      }
    }
    // Reading `lock.signal` also detects a lost lock that no timer has noticed yet.
    const isLost = lock.signal.aborted
    if (isLost) {
      context.err(formatError(lock.signal.reason, request.flags.output))
      await job.stop()
    }
    clearInterval(scans)
    await dismissWatchdog()
    return isLost ? exitCodes.lockLost : exitCodes.done
  }
}

/** Watches the socket that the job inherited. While it is open, some of the job's processes remain, even if the OS does not list them. */
function watchSocket(exists: boolean): { readonly isOpen: boolean; readonly closed: Promise<unknown> } {
  if (!exists) return { isOpen: false, closed: Promise.resolve() }
  const socket = new Socket({ fd: SUPERVISOR_SOCKET_FD, writable: false }).on('error', () => {}).resume()
  return {
    get isOpen() {
      // Read the descriptor directly, because the stream may report EOF only after the command's `exited` message has arrived.
      try {
        return socket.readable && readSync(SUPERVISOR_SOCKET_FD, Buffer.alloc(1)) > 0
      } catch (error) {
        return (error as NodeJS.ErrnoException).code === 'EAGAIN'
      }
    },
    closed: new Promise((resolve) => socket.once('close', resolve)),
  }
}

const aborted = (signal: AbortSignal): Promise<unknown> =>
  signal.aborted ? Promise.resolve() : once(signal, 'abort')
