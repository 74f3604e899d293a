// Counts the system calls of a running process and all its threads, with strace.
import { spawn } from 'node:child_process'
import { once } from 'node:events'

export const stracePackage: Readonly<Record<string, string>> = { strace: 'strace' }

export type SystemCalls = ReadonlyMap<string, number>

/**
 * Resolves when strace has attached, with a function that detaches it and returns the counts.
 * @throws if strace may not attach.
 */
export async function traceSystemCalls(pid: number): Promise<() => Promise<SystemCalls>> {
  const flags = ['--follow-forks', '--summary-only', '--summary-columns=name,calls', `--attach=${pid}`]
  const strace = spawn('strace', flags, { stdio: ['ignore', 'ignore', 'pipe'] })
  const closed = once(strace, 'close')
  let output = ''
  await new Promise<void>((resolve, reject) => {
    strace.stderr.setEncoding('utf8').on('data', (text: string) => {
      output += text
      if (output.includes(`Process ${pid} attached`)) resolve()
    })
    const refused = (): void =>
      reject(new Error(`strace could not attach; run as root, or pass --without-strace:\n${output}`))
    closed.then(refused, reject)
  })
  return async () => {
    strace.kill('SIGINT')
    await closed
    return parseSummary(output)
  }
}

export function parseSummary(output: string): SystemCalls {
  const rows = [...output.matchAll(/^(\w+) +(\d+)$/gm)].filter(([, name]) => name !== 'total')
  return new Map(rows.map(([, name = '', calls]) => [name, Number(calls)]))
}
