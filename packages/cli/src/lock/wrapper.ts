// The process of `quorate lock` that the user starts. It runs the command while the keeper holds the lock, and ends as the command does.
import { type ChildProcess, spawn, type StdioOptions } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { closeSync, fstatSync, openSync, readFileSync } from 'node:fs'
import type { Socket } from 'node:net'
import { constants, devNull } from 'node:os'
import process from 'node:process'
import { QuorateError } from '@quorate/protocol'
import { decodeText, messageOf } from '@quorate/runtime'
import { resolveAccess } from '../access.ts'
import { binPath } from '../bin-path.ts'
import type { CliContext } from '../context.ts'
import { type ExitCode, exitCodes, UsageError } from '../exit-code.ts'
import { formatError } from '../output.ts'
import { inheritedDescriptors, isUnderNohup } from './inheritance.ts'
import { LockedJob, type JobIdentity } from './job.ts'
import {
  SUPERVISOR_ARGUMENT,
  SUPERVISOR_SOCKET_FD,
  type LockFlags,
  type LockRequest,
  type ToSupervisor,
  type ToWrapper,
} from './messages.ts'
import { JOBS_VARIABLE, openProcessTable } from './process-table.ts'
import { forwardedSignals, GroupSignals } from './signals.ts'

const isUnix = process.platform !== 'win32'
/** Node closes inherited descriptors up to this one in its children, unless they are named. Higher ones pass by themselves. */
const CLOSED_FD_MAX = 16
/** The job's socket gets the first free descriptor from here, because scripts choose low numbers themselves. */
const JOB_SOCKET_FD_MIN = 100

/** Resolves with the exit code. Kills this process instead if it got a signal that ended the command, or the wait for the lock. */
export async function runWrapper(
  context: CliContext,
  name: string,
  command: readonly string[],
  flags: LockFlags,
): Promise<ExitCode> {
  if (context.signal.aborted) return exitCodes.interrupted
  const ca = readCaOfDescriptor(flags)
  // Node makes a pipe non-blocking for everybody who shares it, and does not undo that if it dies of a signal.
  for (const stream of [process.stdout, process.stderr]) handleOf(stream)?.setBlocking?.(true)
  const wrapper = new Wrapper(context, { name, flags, ca }, command)
  const status = await wrapper.run()
  // Bash ends a script at Ctrl-C only if the running step died of the signal. SIGQUIT would write a core dump of Node.
  const signal = [...wrapper.received].find((one) => status === statusOf(one) && one !== 'SIGQUIT')
  // An exit code stays one, as with the JVM's 143 after SIGTERM. But 130 after Ctrl-C should end the script too.
  const isExitCode = wrapper.hasExitCode && signal !== 'SIGINT'
  if (isUnix && signal !== undefined && !isExitCode)
    process.removeAllListeners(signal).kill(process.pid, signal)
  // The only exit code that is not one of ours.
  return status as ExitCode
}

/** The keeper has none of the caller's descriptors. It reads an ordinary file itself. */
function readCaOfDescriptor({ tlsCa }: LockFlags): string | null {
  if (tlsCa === undefined || !/^\/(?:dev\/stdin$|dev\/fd\/|proc\/self\/)/.test(tlsCa)) return null
  try {
    const text = decodeText(readFileSync(tlsCa))
    // The client would take any other text for a path.
    if (!text.includes('-----BEGIN ')) throw new Error(`${tlsCa} is not a certificate in PEM form`)
    return text
  } catch (error) {
    throw new UsageError(`cannot read --tls-ca: ${messageOf(error)}`)
  }
}

/** Node would pass high descriptors on to the keeper, where they would outlive the job's copies. /dev/null takes their places. */
function startSupervisor(token: string | undefined, inherited: readonly number[]): ChildProcess {
  const own = ['ignore', 'ignore', 'ignore', 'ipc', ...(isUnix ? (['pipe', 'pipe'] as const) : [])] as const
  const devNullFd = openSync(devNull, 'r')
  try {
    return spawn(process.execPath, [binPath, SUPERVISOR_ARGUMENT], {
      stdio: Array.from(
        { length: Math.max(own.length - 1, ...inherited) + 1 },
        (_, fd) => own[fd] ?? (inherited.includes(fd) ? devNullFd : 'ignore'),
      ),
      env: { ...process.env, QUORATE_TOKEN: token },
      detached: true,
      windowsHide: true,
    })
  } finally {
    closeSync(devNullFd)
  }
}

class Wrapper {
  readonly received: Set<NodeJS.Signals> = new Set()
  /** True once the command has exited by itself. */
  hasExitCode = false
  readonly #context: CliContext
  readonly #command: readonly string[]
  readonly #flags: LockFlags
  readonly #environment: NodeJS.ProcessEnv
  readonly #descriptors = inheritedDescriptors()
  readonly #table = openProcessTable()
  /**
   * At a terminal the command stays in our process group, so that prompts and Ctrl-Z work. Elsewhere we may be under `nohup` without
   * knowing. The command cannot inherit an ignored SIGHUP from Node, so a session of its own shields it from a hang-up.
   */
  readonly #isDetached: boolean
  readonly #supervisor: ChildProcess
  readonly #groupSignals = isUnix ? new GroupSignals() : null
  #job: JobIdentity
  #state:
    | { readonly phase: 'waiting' }
    | { readonly phase: 'cancelled'; readonly status: number }
    | { readonly phase: 'started'; readonly status: Promise<number> } = { phase: 'waiting' }

  constructor(
    context: CliContext,
    { name, flags, ca }: Pick<LockRequest, 'name' | 'flags' | 'ca'>,
    command: readonly string[],
  ) {
    const { screen, launch } = context
    this.#context = context
    this.#command = command
    this.#flags = flags
    this.#environment = launch.environment ?? process.env
    const hasTerminal = screen.inIsTerminal || screen.outIsTerminal || screen.errIsTerminal
    this.#isDetached = isUnix && (!hasTerminal || isUnderNohup(this.#environment, screen))
    // The token's file may be a pipe or standard input, which only this process can read.
    const { token } = resolveAccess(flags)
    const { tokenFile: _, ...supervisorFlags } = flags
    this.#supervisor = startSupervisor(token, this.#descriptors)
    let fd = JOB_SOCKET_FD_MIN
    while (this.#descriptors.includes(fd)) fd += 1
    const ownFd = handleOf(this.#socket)?.fd
    const { pid, ppid } = process
    this.#job = {
      id: randomUUID(),
      socket: ownFd === undefined ? null : { fd, inode: fstatSync(ownFd).ino },
      wrapper: this.#table.find(pid) ?? { pid, parent: ppid, group: 0, started: 0 },
      command: null,
    }
    this.#send({ type: 'request', request: { name, flags: supervisorFlags, ca, screen, job: this.#job } })
  }

  /** Resolves with the status as a shell shows it. */
  async run(): Promise<number> {
    for (const signal of forwardedSignals) process.on(signal, () => void this.#onSignal(signal))
    try {
      const code = await this.#followSupervisor().catch((error: Error) => this.#onSupervisorExit(error))
      const state = this.#state
      if (state.phase === 'cancelled') return state.status
      const status = state.phase === 'started' ? await state.status : code
      return code === exitCodes.done ? status : code
    } finally {
      await this.#groupSignals?.close()
    }
  }

  get #socket(): Socket | null {
    return (this.#supervisor.stdio[SUPERVISOR_SOCKET_FD] as Socket | undefined) ?? null
  }

  /** Resolves when the wrapper may exit. Rejects if the keeper ends without `done`. */
  #followSupervisor(): Promise<ExitCode> {
    return new Promise((resolve, reject) => {
      const supervisor = this.#supervisor
      const ended = new Promise((end) =>
        supervisor.once('exit', (code, signal) => end(signal ?? `exit code ${code}`)),
      )
      supervisor.on('error', reject)
      // Unlike `exit`, this event comes after the last message.
      supervisor.once('disconnect', () => {
        void ended.then((how) =>
          reject(new Error(`the helper process that holds it exited (${String(how)})`)),
        )
      })
      supervisor.on('message', (message: ToWrapper) => {
        if (message.type === 'print') this.#context.err(message.text)
        else if (message.type === 'start') this.#start(message.token)
        else if (message.type === 'detach') resolve(exitCodes.done)
        // A keeper that outlived us would keep an outer lock, and stay as a zombie where nobody collects orphans.
        else if (message.type === 'done') void ended.then(() => resolve(message.code))
        // The shell must have set its traps before the command starts.
        else void Promise.resolve(this.#groupSignals?.roundTrip()).then(() => this.#send({ type: 'pong' }))
      })
    })
  }

  async #onSupervisorExit({ message }: Error): Promise<ExitCode> {
    if (this.#state.phase !== 'started') throw new Error(`cannot take the lock: ${message}`)
    const loss = new QuorateError('LOCK_LOST', 'unknown', `the lock is lost: ${message}`)
    this.#context.err(formatError(loss, this.#flags.output))
    await new LockedJob(this.#job).stop()
    return exitCodes.lockLost
  }

  #start(token: number): void {
    if (this.#state.phase !== 'waiting') return
    const [program = '', ...args] = this.#command
    const jobs = [this.#environment[JOBS_VARIABLE] ?? [], this.#job.id].flat().join(',')
    const env = { ...this.#environment, QUORATE_LOCK_TOKEN: String(token), [JOBS_VARIABLE]: jobs }
    let child: ChildProcess
    try {
      child = spawn(program, args, { env, stdio: this.#stdio(), detached: this.#isDetached })
    } catch (error) {
      // Node throws some errors, such as ENOTDIR, and emits others.
      return this.#cannotStart(error as NodeJS.ErrnoException)
    }
    const { pid } = child
    if (pid === undefined) return void child.once('error', (error) => this.#cannotStart(error))
    this.#socket?.destroy()
    const group = this.#isDetached ? pid : this.#job.wrapper.group
    const command = this.#table.find(pid) ?? { pid, parent: process.pid, group, started: 0 }
    this.#job = { ...this.#job, command }
    this.#send({ type: 'started', command })
    const status = new Promise<number>((resolve) => {
      child.once('exit', (code, signal) => {
        this.#send({ type: 'exited' })
        this.hasExitCode = code !== null
        resolve(code ?? statusOf(signal ?? 'SIGKILL'))
      })
    })
    this.#state = { phase: 'started', status }
  }

  #stdio(): StdioOptions {
    const { socket } = this.#job
    const inherited = new Set([0, 1, 2, ...this.#descriptors.filter((fd) => fd <= CLOSED_FD_MAX)])
    return Array.from({ length: Math.max(...inherited, socket?.fd ?? 0) + 1 }, (_, fd) =>
      inherited.has(fd) ? fd : fd === socket?.fd ? this.#socket : 'ignore',
    )
  }

  #cannotStart(error: NodeJS.ErrnoException): void {
    const isMissing = error.code === 'ENOENT'
    const failure = new Error(`cannot run ${this.#command[0]}: ${isMissing ? 'not found' : error.message}`)
    this.#context.err(formatError(failure, this.#flags.output))
    this.#cancel(isMissing ? exitCodes.commandNotFound : exitCodes.commandUnusable)
  }

  async #onSignal(signal: NodeJS.Signals): Promise<void> {
    const wasWaiting = this.#state.phase === 'waiting'
    if (signal !== 'SIGWINCH') this.received.add(signal)
    // These signals end the wait whoever sent them, and the command must not start while we ask the shell.
    if (wasWaiting && signal !== 'SIGWINCH' && signal !== 'SIGHUP')
      // After SIGTERM the other commands exit 130 too.
      return this.#cancel(signal === 'SIGTERM' ? exitCodes.interrupted : statusOf(signal))
    const wasSentToGroup = (await this.#groupSignals?.wasSentToGroup(signal)) ?? false
    // A hang-up goes to the whole group. A SIGHUP to this process alone asks the command to reload.
    const mayBeNohup = wasSentToGroup || isUnderNohup(this.#environment, this.#context.screen)
    if (signal === 'SIGHUP' && this.#isDetached && mayBeNohup) return void this.received.delete(signal)
    if (this.#state.phase === 'started')
      this.#send({ type: 'signal', signal, wasSentToGroup: wasSentToGroup && !wasWaiting })
    else if (signal === 'SIGHUP') this.#cancel(statusOf(signal))
  }

  #cancel(status: number): void {
    if (this.#state.phase !== 'waiting') return
    this.#state = { phase: 'cancelled', status }
    this.#send({ type: 'cancel' })
  }

  /** A dead keeper shows in `#followSupervisor`, so a failure to send needs no handling. */
  #send(message: ToSupervisor): void {
    if (this.#supervisor.connected) this.#supervisor.send(message, () => {})
  }
}

const statusOf = (signal: NodeJS.Signals): number => 128 + constants.signals[signal]

/** Node has no public way to a stream's descriptor or blocking mode. */
const handleOf = (stream: object | null): { fd?: number; setBlocking?(on: boolean): void } | undefined =>
  stream === null ? undefined : Reflect.get(stream, '_handle')
