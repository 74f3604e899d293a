// What the two processes of `quorate lock` send each other. The wrapper is the process that the user started, and the command's parent. The
// keeper is a detached process that holds the lock, so that the lock survives the wrapper's exit and Ctrl-Z.
import type { ClientOptions } from '../client-options.ts'
import type { Screen } from '../context.ts'
import type { ExitCode } from '../exit-code.ts'
import type { JobIdentity } from './job.ts'
import type { ProcessRow } from './process-table.ts'

/** First arguments that start the launcher as a helper of `quorate lock`. They are not meant for users. */
export const SUPERVISOR_ARGUMENT = '--lock-keeper'
export const WATCHDOG_ARGUMENT = '--lock-watchdog'

/** The keeper's end of the socket that the job inherits. It reads the end of the stream when the last process has closed the other end. */
export const SUPERVISOR_SOCKET_FD = 4
/** The keeper's end of a socket that only the wrapper holds. The keeper hands it to the watchdog. */
export const WRAPPER_SOCKET_FD = 5

export interface LockFlags extends ClientOptions {
  /** Milliseconds, as are `wait` and `once`. */
  readonly ttl?: number
  readonly wait?: number
  readonly once?: number
  readonly close?: true
}

export interface LockRequest {
  readonly name: string
  readonly flags: LockFlags
  /** The text of `--tls-ca`, if it names a descriptor of the wrapper, such as /dev/stdin. */
  readonly ca: string | null
  readonly screen: Screen
  readonly job: JobIdentity
}

export type ToSupervisor =
  | { readonly type: 'request'; readonly request: LockRequest }
  /** Answers `ping`. */
  | { readonly type: 'pong' }
  /** The command will never start: a signal has ended the wait, or the command cannot be run. */
  | { readonly type: 'cancel' }
  | { readonly type: 'started'; readonly command: ProcessRow }
  | { readonly type: 'signal'; readonly signal: NodeJS.Signals; readonly wasSentToGroup: boolean }
  | { readonly type: 'exited' }

export type ToWrapper =
  /** Text for standard error. The keeper has none of the caller's streams, or their readers would wait for it. */
  | { readonly type: 'print'; readonly text: string }
  | { readonly type: 'ping' }
  | { readonly type: 'start'; readonly token: number }
  /** The command has left processes behind. The wrapper exits, and the keeper stays with them. */
  | { readonly type: 'detach' }
  /** The keeper is about to exit. A code other than 0 outranks the command's. */
  | { readonly type: 'done'; readonly code: ExitCode }
