// Turns a `quorate` command that reads a file into a fuzz target. With `--check`, the command parses the whole file and needs no cluster.
import assert from 'node:assert/strict'
import { writeFile } from 'node:fs/promises'
import path from 'node:path'
import type { CliContext } from '@quorate/cli'
import type { FuzzRandom } from './fuzz-random.ts'
import type { FuzzTarget, Outcome } from './target.ts'

export interface GeneratedFile {
  readonly bytes: Buffer
  readonly flags?: readonly string[]
}

/** Helps to recognize a documented error, which either has a hint or mentions a line number or the backup. Unexpected errors do neither. */
const HAS_LOCATION = /\bline \d|\bbackup\b/

export const fileTarget = (
  name: string,
  command: 'import' | 'restore',
  generate: (random: FuzzRandom) => GeneratedFile,
): FuzzTarget => ({
  name,
  isInNode: false,
  open: async (directory) => {
    // Imported lazily so that other targets do not pay for loading the CLI, but before the first input is measured.
    const { run } = await import('@quorate/cli')
    return async (random) => {
      const file = path.join(directory, 'input')
      const { bytes, flags = [] } = generate(random)
      await writeFile(file, bytes)
      return {
        bytes,
        flags,
        feed: () => check(run, [command, file, '--check', '--output', 'jsonl', ...flags]),
      }
    }
  },
})

async function check(
  run: (args: readonly string[], context: CliContext) => Promise<number>,
  args: readonly string[],
): Promise<Outcome> {
  let [answer, lastError] = ['', '']
  const code = await run(args, {
    ...unusedContext,
    out: (text) => void (answer += text),
    err: (text) => void (lastError = text),
  })
  if (code === 0) return 'accepted'
  assert.ok(code === 1 || code === 2, `exit code ${code}: ${lastError}`)
  // Output on stdout means that the command read the whole file and listed the lines that it rejects.
  if (answer !== '') return 'refused'
  assert.ok(lastError.startsWith('{'), `the error is not JSON: ${lastError}`)
  const error = JSON.parse(lastError) as { code: string; message: string; hint?: string }
  const isDocumented = error.code === 'USAGE' || error.hint !== undefined || HAS_LOCATION.test(error.message)
  assert.ok(isDocumented, `an undocumented error: ${lastError}`)
  return 'refused'
}

const unused = (): never => assert.fail('--check must not use a cluster or standard input')

const unusedContext: Omit<CliContext, 'out' | 'err'> = {
  outBytes: unused,
  prompt: unused,
  input: unused,
  inputChunks: unused,
  secondSignal: unused,
  connect: unused,
  drainOutput: () => Promise.resolve(true),
  signal: new AbortController().signal,
  screen: { inIsTerminal: false, outIsTerminal: false, errIsTerminal: false, columns: 80, rows: 24 },
  launch: {},
}
