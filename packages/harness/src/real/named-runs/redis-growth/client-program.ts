// Runs a program of packages/redis/suite/cluster-clients. Each reads 20 keys in turn, subscribes to 30 sharded channels, and scans all
// masters for each line of its input. It prints lines that begin with `message`, `error` or `keys`.
import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process'
import { createInterface } from 'node:readline'
import { waitFor } from '../../../shared/lab/wait-for.ts'
import { killAtExit } from '../../../shared/os/restartable-process.ts'

const SCAN_TIMEOUT_MS = 30_000

export class ClientProgram {
  readonly library: string
  readonly errors: string[] = []
  readonly #child: ChildProcessWithoutNullStreams
  /** How often each message has arrived. */
  readonly #heard = new Map<string, number>()
  #keys: readonly string[] | null = null

  constructor(library: string, [program = '', ...args]: readonly string[], directory: string) {
    this.library = library
    this.#child = spawn(program, args, { cwd: directory })
    killAtExit(this.#child)
    this.#child.stderr.pipe(process.stderr)
    this.#child.stdin.on('error', ({ message }) => this.errors.push(message))
    createInterface({ input: this.#child.stdout }).on('line', (line) => {
      const [kind, ...words] = line.trimEnd().split(' ')
      const text = words.join(' ')
      if (kind === 'message') this.#heard.set(text, (this.#heard.get(text) ?? 0) + 1)
      else if (kind === 'keys') this.#keys = words
      else this.errors.push(text)
    })
  }

  /** Resolves with no keys if the scan does not end. */
  async scan(): Promise<readonly string[]> {
    this.#keys = null
    this.#child.stdin.write('\n')
    return (await waitFor(() => this.#keys, SCAN_TIMEOUT_MS)) ?? []
  }

  tally(messages: readonly string[]): { readonly repeated: number; readonly lost: number } {
    const counts = messages.map((message) => this.#heard.get(message) ?? 0)
    return {
      repeated: counts.filter((count) => count > 1).length,
      lost: counts.filter((count) => count === 0).length,
    }
  }

  kill(): void {
    this.#child.kill('SIGKILL')
  }
}
