// The messages between the two processes of `quorate lock`. The wrapper is the process that the user started, and is the command's parent.
// The supervisor is a detached process that holds the lock, so that the lock survives the wrapper's exit and Ctrl-Z.
import type { ClientOptions } from '../connection/client-options.ts'
import type { Screen } from '../context.ts'
import type { ExitCode } from '../exit-code.ts'
import type { JobIdentity } from './job.ts'
import type { ProcessRow } from './process-table.ts'

/** Internal flags that start the launcher as a helper process of `quorate lock`. They must be the first argument. */
export const SUPERVISOR_ARGUMENT = '--lock-keeper'
export const WATCHDOG_ARGUMENT = '--lock-watchdog'

/** The supervisor's end of the socket that the job inherits. It reaches EOF when the job's last process has closed the other end. */
export const SUPERVISOR_SOCKET_FD = 4
/** The supervisor's end of a socket whose other end only the wrapper holds. The supervisor passes it to the watchdog. */
export const WRAPPER_SOCKET_FD = 5

export interface LockFlags extends ClientOptions {
  /** `ttl`, `wait` and `once` are all in ms. */
  readonly ttl?: number
  readonly wait?: number
  readonly once?: number
  readonly close?: true
}

export interface LockInvocation {
  readonly name: string
  readonly flags: LockFlags
  /** The content of the `--tls-ca` file, if its path refers to a file descriptor of the wrapper, such as /dev/stdin. */
  readonly ca: string | null
  readonly screen: Screen
  readonly job: JobIdentity
}

export type ToSupervisor =
  | { readonly type: 'request'; readonly request: LockInvocation }
  /** The response to `ping`. */
  | { readonly type: 'pong' }
  /** The command will never start, because a signal interrupted the wait for the lock or the command cannot be run. */
  | { readonly type: 'cancel' }
  | { readonly type: 'started'; readonly command: ProcessRow }
  | { readonly type: 'signal'; readonly signal: NodeJS.Signals; readonly wasSentToGroup: boolean }
  | { readonly type: 'exited' }

export type ToWrapper =
  /**
   * Text for the wrapper to print on standard error. The supervisor does not inherit the caller's streams, because their readers would then
   * wait for it to exit.
   */
  | { readonly type: 'print'; readonly text: string }
  | { readonly type: 'ping' }
  | { readonly type: 'start'; readonly token: number }
  /**
   * The command has exited but its child processes are still running. The wrapper exits, and the supervisor keeps holding the lock for
   * them.
   */
  | { readonly type: 'detach' }
  /** The supervisor is about to exit. A non-zero `code` overrides the command's exit code. */
  | { readonly type: 'done'; readonly code: ExitCode }
