// Tells a signal to the whole process group, such as Ctrl-C, from a signal to this process alone. Node does not reveal a signal's sender.
import process from 'node:process'
import { createInterface } from 'node:readline'
import type { Readable } from 'node:stream'
import { startShell } from './shell.ts'

/** The signals that `quorate lock` passes on to its command. */
export const forwardedSignals: readonly NodeJS.Signals[] =
  process.platform === 'win32'
    ? ['SIGINT', 'SIGTERM']
    : ['SIGINT', 'SIGTERM', 'SIGHUP', 'SIGQUIT', 'SIGUSR1', 'SIGUSR2', 'SIGWINCH']

/**
 * Prints the name of each signal that it gets, and echoes empty lines. A failed `read` is the end of input unless a signal interrupted
 * it.
 */
const script = [
  ...forwardedSignals.map((signal) => `trap 'echo ${signal}; trapped=1' ${signal.slice('SIG'.length)}`),
  `trap '' TSTP TTIN TTOU`,
  'while :; do if read -r line; then echo; elif [ "$trapped" ]; then trapped=; else exit; fi; done',
].join('\n')

/**
 * A shell in this process group. It gets every signal that is sent to the group, and none that is sent to this process. Without a shell,
 * every signal counts as sent to this process alone.
 */
export class GroupSignals {
  readonly #shell = startShell(script, ['quorate-signals'], { stdio: ['pipe', 'pipe', 'ignore'] })
  /** Signals that the shell has reported, and that nobody has asked about yet. */
  readonly #seen = new Set<string>()
  readonly #waiting: (() => void)[] = []
  #hasEnded = false

  constructor() {
    this.#shell.once('close', (_, signal) => {
      // The signal came before the shell had set its traps.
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
   * Call it once for each signal that this process gets. The shell runs its trap before it echoes a later line, so no timeout is needed.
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

  /** Waits for the shell's end, so that it does not stay as a zombie where nobody collects orphans. */
  async close(): Promise<void> {
    if (this.#hasEnded) return
    this.#shell.stdin?.end()
    await new Promise((resolve) => this.#shell.once('close', resolve))
  }
}
