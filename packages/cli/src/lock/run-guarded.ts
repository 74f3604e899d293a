// Runs a command that must not outlive its lock. The command gets a process group of its own, so that signals reach its children, too.
import { type ChildProcess, spawn } from 'node:child_process'
import { constants } from 'node:os'
import process from 'node:process'
import { setTimeout as sleep } from 'node:timers/promises'

/** The time between SIGTERM and SIGKILL, ms. */
const GRACE_MS = 10_000
const LOOK_MS = 50
const hasGroups = process.platform !== 'win32'
const forwarded: readonly NodeJS.Signals[] = hasGroups
  ? ['SIGINT', 'SIGTERM', 'SIGHUP', 'SIGQUIT', 'SIGUSR1', 'SIGUSR2', 'SIGWINCH']
  : ['SIGINT', 'SIGTERM']

/**
 * Resolves with the exit code as a shell shows it, or with the error that kept the command from starting. When `lost` is aborted, all processes
 * of the command get SIGTERM, and SIGKILL after `graceMs`.
 */
export async function runGuarded(
  [program = '', ...words]: readonly string[],
  env: NodeJS.ProcessEnv,
  lost: AbortSignal,
  graceMs: number = GRACE_MS,
): Promise<number | NodeJS.ErrnoException> {
  const child = spawn(program, words, { env, stdio: 'inherit', detached: hasGroups })
  const ended = new Promise<number | NodeJS.ErrnoException>((resolve) => {
    child.on('error', resolve)
    child.once('exit', (code, signal) => resolve(code ?? 128 + constants.signals[signal ?? 'SIGKILL']))
  })
  if (child.pid === undefined) return ended
  const dismissWatchdog = startWatchdog(child.pid, graceMs)
  const forward = (signal: NodeJS.Signals): void => void send(child, signal)
  let terminated = Promise.resolve()
  const stop = (): void => void (terminated = terminate(child, graceMs))
  for (const signal of forwarded) process.on(signal, forward)
  // Ctrl-Z would stop the renewals, but not the command.
  if (hasGroups) process.on('SIGTSTP', ignore)
  lost.addEventListener('abort', stop)
  const end = await ended
  // The look at the signal also finds a loss that no timer has noticed yet.
  if (lost.aborted) await terminated
  lost.removeEventListener('abort', stop)
  for (const signal of forwarded) process.off(signal, forward)
  process.off('SIGTSTP', ignore)
  await dismissWatchdog()
  return end
}

const ignore = (): void => {}

/** Sends the signal to the command's processes; 0 only looks. Returns false if none is left. */
function send(child: ChildProcess, signal: NodeJS.Signals | 0): boolean {
  if (!hasGroups || child.pid === undefined) return child.kill(signal)
  try {
    return process.kill(-child.pid, signal)
  } catch {
    // The group is empty, or has only processes of other users.
    return false
  }
}

async function terminate(child: ChildProcess, graceMs: number): Promise<void> {
  const killAt = performance.now() + graceMs
  send(child, 'SIGTERM')
  while (send(child, 0)) {
    if (performance.now() >= killAt) return void send(child, 'SIGKILL')
    await sleep(LOOK_MS)
  }
}

/**
 * Starts a shell that ends the process group if this process dies, for example by `kill -9`: its input then ends without a line. Returns the
 * function that sends the line.
 */
function startWatchdog(group: number, graceMs: number): () => Promise<void> {
  if (!hasGroups) return () => Promise.resolve()
  const script = `read -r line || { kill -s TERM -- -${group} && sleep ${graceMs / 1000} && kill -s KILL -- -${group}; }`
  const watchdog = spawn('/bin/sh', ['-c', script], { stdio: ['pipe', 'ignore', 'ignore'], detached: true })
  // An image without a shell has no watchdog.
  watchdog.on('error', ignore)
  watchdog.stdin.on('error', ignore)
  return () => new Promise((resolve) => void watchdog.stdin.end('\n', () => resolve()))
}
