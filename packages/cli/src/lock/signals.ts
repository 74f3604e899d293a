// Distinguishes a signal sent to the whole process group, such as Ctrl-C, from one sent only to this process. Node does not expose a
// signal's sender.
import process from 'node:process'
import { createInterface } from 'node:readline'
import type { Readable } from 'node:stream'
import { startShell } from './shell.ts'

/** The signals that `quorate lock` forwards to its command. */
export const forwardedSignals: readonly NodeJS.Signals[] =
  process.platform === 'win32'
    ? ['SIGINT', 'SIGTERM']
    : ['SIGINT', 'SIGTERM', 'SIGHUP', 'SIGQUIT', 'SIGUSR1', 'SIGUSR2', 'SIGWINCH']

/**
 * This script prints the name of each signal that it receives, and answers each input line with an empty line. A failed `read` means EOF,
 * unless a signal interrupted it.
 */
const script = [
  ...forwardedSignals.map((signal) => `trap 'echo ${signal}; trapped=1' ${signal.slice('SIG'.length)}`),
  `trap '' TSTP TTIN TTOU`,
  'while :; do if read -r line; then echo; elif [ "$trapped" ]; then trapped=; else exit; fi; done',
].join('\n')

/**
 * Runs a helper shell in this process group. The shell receives signals sent to the group, but not those sent only to this process. If no
 * shell is available, every signal is treated as sent only to this process.
 */
export class GroupSignals {
  readonly #shell = startShell(script, ['quorate-signals'], { stdio: ['pipe', 'pipe', 'ignore'] })
  /** Signals that the shell has reported but `wasSentToGroup` has not yet consumed. */
  readonly #seen = new Set<string>()
  readonly #waiting: (() => void)[] = []
  #hasEnded = false

  constructor() {
    this.#shell.once('close', (_, signal) => {
      // A signal that arrives before the traps are set kills the shell. Record it anyway, because it was sent to the group.
      if (signal !== null) this.#seen.add(signal)
      this.#hasEnded = true
      for (const resolve of this.#waiting.splice(0)) resolve()
    })
    createInterface({ input: this.#shell.stdout as Readable }).on('line', (line) => {
      if (line === '') this.#waiting.shift()?.()
      else this.#seen.add(line)
    })
  }

  /**
   * Call this once for each signal that this process receives. No timeout is needed, because the shell runs its trap before it echoes the
   * next line.
   */
  async wasSentToGroup(signal: NodeJS.Signals): Promise<boolean> {
    await this.roundTrip()
    return this.#seen.delete(signal)
  }

  roundTrip(): Promise<void> {
    if (this.#hasEnded) return Promise.resolve()
    this.#shell.stdin?.write('\n')
    return new Promise((resolve) => this.#waiting.push(resolve))
  }

  /** Waits for the shell to exit, so that it does not remain a zombie on systems that do not reap orphans. */
  async close(): Promise<void> {
    if (this.#hasEnded) return
    this.#shell.stdin?.end()
    await new Promise((resolve) => this.#shell.once('close', resolve))
  }
}
