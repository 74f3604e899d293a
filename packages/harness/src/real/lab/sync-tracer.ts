// Uses strace to delay or fail the syncs of a running process, and to count the affected calls.
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'

const running = new Set<ChildProcess>()
process.on('exit', () => {
  for (const child of running) child.kill('SIGTERM')
})

export class SyncTracer {
  readonly #child: ChildProcess
  readonly #file: string

  private constructor(child: ChildProcess, file: string) {
    this.#child = child
    this.#file = file
  }

  /** Attaches to all threads of the process. `injection` uses the syntax of strace(1), for example `error=EIO`. */
  static async attach(pid: number, injection: string, file: string): Promise<SyncTracer> {
    const calls = 'fdatasync,fsync'
    const flags = [
      '-f',
      '-p',
      String(pid),
      '-o',
      file,
      '-e',
      `trace=${calls}`,
      '-e',
      `inject=${calls}:${injection}`,
    ]
    const child = spawn('strace', flags, { stdio: ['ignore', 'ignore', 'pipe'] })
    running.add(child)
    child.once('exit', () => running.delete(child))
    let output = ''
    await new Promise<void>((resolve, reject) => {
      child.once('error', reject)
      child.once('exit', () => reject(new Error(`strace exited: ${output}`)))
      child.stderr.setEncoding('utf8').on('data', (text: string) => {
        output += text
        if (output.includes(' attached')) resolve()
      })
    })
    return new SyncTracer(child, file)
  }

  /** The number of syncs that were delayed or failed so far. */
  get injectedCount(): number {
    return readFileSync(this.#file, 'utf8').match(/\((?:INJECTED|DELAYED)\)/g)?.length ?? 0
  }

  /** Detaches strace, so that the process continues normally. */
  async detach(): Promise<void> {
    if (!running.has(this.#child)) return
    const gone = once(this.#child, 'exit')
    this.#child.kill('SIGTERM')
    await gone
  }
}
