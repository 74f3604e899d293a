// The wrapper is the `quorate lock` process that the user starts. It runs the command while the supervisor process holds the lock, and
// exits with the command's status.
//
// The command has the caller's streams, directory, environment and terminal: prompts, Ctrl-C and Ctrl-Z work, and a stopped job keeps its
// lock. As with util-linux's `flock`, a background process keeps the lock after the wrapper has exited. These things differ from `flock`:
// - `--wait 0` and `--wait 5s` replace `-n` and `-w 5`, and exit 75 instead of 1. `--close` has no short form `-o`.
// - A command that is missing exits 127, and a command that cannot be run 126. `flock` exits 69.
// - A daemon that closes its descriptors keeps the lock. Under `flock` it runs without the lock.
// - SIGTERM, SIGINT, SIGHUP, SIGQUIT, SIGUSR1 or SIGUSR2 to the wrapper alone goes to the command's process group. `flock` dies, and its
//   job goes on.
// - If the command handles a signal such as Ctrl-C, the wrapper waits and ends as the command does. `flock` dies at once, which ends a
//   script.
// - After `kill -9` of the wrapper, the job gets SIGTERM and SIGKILL, and keeps the lock until it has ended. Under `flock` it goes on.
// If the supervisor (`quorate --lock-keeper` in `ps`) is killed, the job is stopped as for a lost lock. That needs `sh` if the wrapper is
// gone too. Without `sh`, a Ctrl-C also reaches the command twice.
// Node sets these limits:
// - It forgets which signals were ignored, so it cannot see `nohup` or `trap '' INT`. If no standard stream is a terminal, the wrapper
//   assumes `nohup`: the job gets a session of its own, and a hang-up does not reach it. Neither does any other SIGHUP to the wrapper's
//   process group, as from `timeout -s HUP` or an outer `quorate lock`. Such a job cannot open /dev/tty, and Ctrl-Z does not stop it.
//   SIGHUP to the wrapper alone is passed on, unless bash or zsh started it with `nohup`.
// - It cannot adopt orphans, so a process that sheds every trace of its job within a second escapes. Processes of another user, as after
//   `sudo`, may be impossible to stop. On Windows only the command itself counts.
// - It passes descriptors 3 to 16 on only under Linux, raises the soft limit of open files to the hard limit, and restores the terminal's
//   settings when it exits.
import { type ChildProcess, spawn, type StdioOptions } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { closeSync, fstatSync, openSync, readFileSync } from 'node:fs'
import type { Socket } from 'node:net'
import { constants, devNull } from 'node:os'
import process from 'node:process'
import { QuorateError } from '@quorate/protocol'
import { decodeText, messageOf } from '@quorate/runtime'
import { resolveAccess } from '../connection/access.ts'
import { binPath } from '../bin-path.ts'
import type { CliContext } from '../context.ts'
import { type ExitCode, exitCodes, UsageError } from '../exit-code.ts'
import { formatError } from '../terminal/output.ts'
import { inheritedDescriptors, isUnderNohup } from './inheritance.ts'
import { LockedJob, type JobIdentity } from './job.ts'
import {
  SUPERVISOR_ARGUMENT,
  SUPERVISOR_SOCKET_FD,
  type LockFlags,
  type LockInvocation,
  type ToSupervisor,
  type ToWrapper,
} from './messages.ts'
import { JOBS_VARIABLE, openProcessTable } from './process-table.ts'
import { forwardedSignals, GroupSignals } from './signals.ts'

const isUnix = process.platform !== 'win32'
/**
 * Node closes inherited descriptors up to this number in child processes, unless they are listed in `stdio`. Higher ones are passed on
 * automatically.
 */
const CLOSED_FD_MAX = 16
/** The job's socket gets the first free descriptor at or above this number, because scripts use low numbers for their own redirections. */
const JOB_SOCKET_FD_MIN = 100

/**
 * Resolves with the exit code. If this process received a signal that ended the command or the wait for the lock, it kills itself with that
 * signal instead.
 */
export async function runWrapper(
  context: CliContext,
  name: string,
  command: readonly string[],
  flags: LockFlags,
): Promise<ExitCode> {
  if (context.signal.aborted) return exitCodes.interrupted
  const ca = readCaOfDescriptor(flags)
  // Restore blocking mode. Node makes a pipe non-blocking for all processes that use it, and does not undo this when killed by a signal.
  for (const stream of [process.stdout, process.stderr]) handleOf(stream)?.setBlocking?.(true)
  const wrapper = new Wrapper(context, { name, flags, ca }, command)
  const status = await wrapper.run()
  // Re-raise the signal, because bash only aborts a script on Ctrl-C if the current command was killed by it. SIGQUIT is excluded because
  // it would make Node dump core.
  const signal = [...wrapper.received].find((one) => status === statusOf(one) && one !== 'SIGQUIT')
  // If the command exited with a code, such as the JVM's 143 after SIGTERM, pass it on unchanged. The exception is 130 after Ctrl-C, which
  // should abort the calling script too.
  const isExitCode = wrapper.hasExitCode && signal !== 'SIGINT'
  if (isUnix && signal !== undefined && !isExitCode)
    process.removeAllListeners(signal).kill(process.pid, signal)
  // The cast is needed because the command's status is the only exit code that does not come from `exitCodes`.
  return status as ExitCode
}

/**
 * Reads `--tls-ca` if it refers to a file descriptor, because the supervisor does not inherit the caller's descriptors. The supervisor
 * reads regular files itself.
 */
function readCaOfDescriptor({ tlsCa }: LockFlags): string | null {
  if (tlsCa === undefined || !/^\/(?:dev\/stdin$|dev\/fd\/|proc\/self\/)/.test(tlsCa)) return null
  try {
    const text = decodeText(readFileSync(tlsCa))
    // The client would interpret any non-PEM text as a file path.
    if (!text.includes('-----BEGIN ')) throw new Error(`${tlsCa} is not a certificate in PEM form`)
    return text
  } catch (error) {
    throw new UsageError(`cannot read --tls-ca: ${messageOf(error)}`)
  }
}

/**
 * Starts the supervisor with the inherited descriptors replaced by /dev/null. Otherwise Node would pass on the high-numbered descriptors,
 * and the supervisor would keep them open after the job has closed them.
 */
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
  /** True if the command exited with a code rather than being killed by a signal. */
  hasExitCode = false
  readonly #context: CliContext
  readonly #command: readonly string[]
  readonly #flags: LockFlags
  readonly #environment: NodeJS.ProcessEnv
  readonly #descriptors = inheritedDescriptors()
  readonly #table = openProcessTable()
  /**
   * Whether the command runs in its own session.
   * - On a terminal it stays in our process group, so that prompts and Ctrl-Z work.
   * - Without a terminal, we may be under an undetected `nohup`. Node cannot pass on an ignored SIGHUP, so a separate session protects the
   *   command from a hang-up.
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
    { name, flags, ca }: Pick<LockInvocation, 'name' | 'flags' | 'ca'>,
    command: readonly string[],
  ) {
    const { screen, launch } = context
    this.#context = context
    this.#command = command
    this.#flags = flags
    this.#environment = launch.environment ?? process.env
    const hasTerminal = screen.inIsTerminal || screen.outIsTerminal || screen.errIsTerminal
    this.#isDetached = isUnix && (!hasTerminal || isUnderNohup(this.#environment, screen))
    // Read the token in the wrapper, because the token file may be a pipe or standard input that only this process can read.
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

  /** Resolves with the exit status as a shell would report it. */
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

  /** Resolves when the wrapper may exit. Rejects if the supervisor exits without sending `done`. */
  #followSupervisor(): Promise<ExitCode> {
    return new Promise((resolve, reject) => {
      const supervisor = this.#supervisor
      const ended = new Promise((end) =>
        supervisor.once('exit', (code, signal) => end(signal ?? `exit code ${code}`)),
      )
      supervisor.on('error', reject)
      // Unlike `exit`, `disconnect` is always emitted after the last message.
      supervisor.once('disconnect', () => {
        void ended.then((how) =>
          reject(new Error(`the helper process that holds it exited (${String(how)})`)),
        )
      })
      supervisor.on('message', (message: ToWrapper) => {
        if (message.type === 'print') this.#context.err(message.text)
        else if (message.type === 'start') this.#start(message.token)
        else if (message.type === 'detach') resolve(exitCodes.done)
        // Wait for the supervisor to exit. If it outlived us, it would keep an enclosing `quorate lock` held, and remain a zombie on
        // systems that do not reap orphans.
        else if (message.type === 'done') void ended.then(() => resolve(message.code))
        // Delay the `pong` until the helper shell has set its signal traps, which must happen before the command starts.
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
      // `spawn` throws some errors synchronously, such as ENOTDIR, and emits others as events.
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
    // These signals cancel the wait for the lock regardless of how they were sent. Cancel right away, so that the command cannot start
    // while we query the helper shell.
    if (wasWaiting && signal !== 'SIGWINCH' && signal !== 'SIGHUP')
      // Exit with 130 on SIGTERM, like the other `quorate` commands.
      return this.#cancel(signal === 'SIGTERM' ? exitCodes.interrupted : statusOf(signal))
    const wasSentToGroup = (await this.#groupSignals?.wasSentToGroup(signal)) ?? false
    // A real hang-up is sent to the whole process group. A SIGHUP sent only to this process is a reload request for the command.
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

  /** Send errors are ignored, because `#followSupervisor` detects a dead supervisor. */
  #send(message: ToSupervisor): void {
    if (this.#supervisor.connected) this.#supervisor.send(message, () => {})
  }
}

const statusOf = (signal: NodeJS.Signals): number => 128 + constants.signals[signal]

/** Node has no public API for a stream's file descriptor or blocking mode. */
const handleOf = (stream: object | null): { fd?: number; setBlocking?(on: boolean): void } | undefined =>
  stream === null ? undefined : Reflect.get(stream, '_handle')
