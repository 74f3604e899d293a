// Feeds generated and corrupted inputs to this project's own parsers (docs/contributing/harness.md, "The fuzzer").
import { checkRun } from '../command-line/check-run.ts'
import {
  amount,
  count,
  duration,
  optional,
  reproduceCommand,
  text,
  trialFlags,
} from '../../shared/command-line/flags.ts'
import type { NamedRun } from '../../shared/command-line/named-run.ts'
import { defaultCaps, MIB } from '../fuzz/caps.ts'
import { fuzz, type FuzzResult } from '../fuzz/fuzz.ts'
import { HarnessUsageError } from '../../shared/os/errors.ts'
import { printLine, progress } from '../../shared/command-line/output.ts'
import { formatTable } from '../../shared/command-line/table.ts'

const TARGETS = new URL('../fuzz/targets.ts', import.meta.url).href
/** Large enough to exceed the highest size limit for a record or line, which is 16 MiB. */
const INPUT_BYTES_MAX = 20 * MIB

export const fuzzRun: NamedRun = checkRun({
  name: 'fuzz',
  about: 'fuzz the parsers for hangs, crashes, memory exhaustion and undocumented errors',
  flags: {
    time: duration('s', amount('total duration in seconds', 60)),
    seed: { ...trialFlags.seed, about: 'random seed for the inputs' },
    target: optional(text('only this parser: resp, commands, scripts, frames, backup, jsonl or csv')),
    input: optional(count('only the input with this number, which is kept in a file if it fails', 1)),
  },
  check: async ({ time, seed, target: wanted, input }, directory) => {
    // Imported lazily, because the targets load all of Quorate, which would slow the start of every other run.
    const { targets } = await import('../fuzz/targets.ts')
    const chosen = targets.filter(({ name }) => wanted === undefined || name === wanted)
    if (chosen.length === 0)
      throw new HarnessUsageError(`--target must be one of ${targets.map(({ name }) => name).join(', ')}`)
    const endsAt = Date.now() + 1_000 * time
    const rows: string[][] = []
    const violations: string[] = []
    for (const [index, { name, isInNode }] of chosen.entries()) {
      progress(`fuzzing ${name} with seed ${seed}`)
      const result = await fuzz({
        module: TARGETS,
        target: name,
        seed,
        first: input ?? 1,
        last: input ?? Number.MAX_SAFE_INTEGER,
        endsAt: Date.now() + (endsAt - Date.now()) / (chosen.length - index),
        bytesMax: INPUT_BYTES_MAX,
        caps: defaultCaps,
        directory,
      })
      rows.push(rowOf(name, isInNode, result))
      for (const finding of result.findings) {
        const repeat = reproduceCommand({ seed, target: name, input: finding.input }, 'fuzz')
        violations.push(`${name}: ${finding.reason}\n  input: ${finding.preview}\n  repeat: ${repeat}`)
      }
    }
    const header = ['target', 'inputs', 'refused', 'findings', 'most CPU ms', 'longest block ms', 'most MiB']
    printLine(formatTable(header, rows))
    return violations
  },
})

function rowOf(name: string, isInNode: boolean, result: FuzzResult): string[] {
  const { inputs, refused, findings, cpuMs, blockedMs, memoryBytes } = result
  const stats = [inputs, refused, findings.length, cpuMs, isInNode ? blockedMs : null, memoryBytes / MIB]
  return [name, ...stats.map((figure) => figure?.toFixed(0) ?? '-')]
}
