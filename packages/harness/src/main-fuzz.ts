// The child process of the fuzzer: feeds inputs to one target until its job is done, or until the first finding.
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import path from 'node:path'
import { inspect } from 'node:util'
import { capsFor, exceededCap, MIB } from './real/fuzz/caps.ts'
import { FuzzRandom } from './real/fuzz/fuzz-random.ts'
import { type FuzzJob, report } from './real/fuzz/messages.ts'
import { ResourceMeter } from './real/fuzz/resource-meter.ts'
import type { FuzzInput, FuzzTarget } from './real/fuzz/target.ts'

/**
 * The process is replaced when its memory has grown by this much. Otherwise an input could reuse already allocated memory and evade the
 * memory cap.
 */
const KEPT_BYTES_MAX = 192 * MIB
const PREVIEW_BYTES = 240

const previewOf = ({ bytes, flags = [] }: FuzzInput): string =>
  [...flags, `${bytes.length} bytes:`, JSON.stringify(bytes.toString('latin1', 0, PREVIEW_BYTES))].join(' ')

async function work(job: FuzzJob, directory: string): Promise<void> {
  const { targets } = (await import(job.module)) as { targets: readonly FuzzTarget[] }
  const target =
    targets.find(({ name }) => name === job.target) ?? assert.fail(`unknown target ${job.target}`)
  const [generate, meter] = await Promise.all([target.open(directory), ResourceMeter.start()])
  const residentMax = process.memoryUsage.rss() + KEPT_BYTES_MAX
  for (let number = job.first; number <= job.last; number += 1) {
    report({ type: 'began', input: number })
    const input = await generate(new FuzzRandom(job.seed, `${target.name}/${number}`, job.bytesMax))
    report({ type: 'generated', preview: previewOf(input) })
    if (job.first === job.last)
      writeFileSync(path.join(job.directory, `${target.name}-${number}`), input.bytes)
    const caps = capsFor(job.caps, input.bytes.length)
    const { result, usage: measured } = await meter.measure(caps, () => input.feed())
    const usage = target.isInNode ? measured : { ...measured, blockedMs: 0 }
    const reason = exceededCap(usage, caps)
    if (reason !== null) return report({ type: 'failed', reason })
    report({ type: 'passed', outcome: result, usage })
    if (Date.now() >= job.endsAt || process.memoryUsage.rss() > residentMax) return
  }
}

const [job = '', directory = ''] = process.argv.slice(2)
try {
  await work(JSON.parse(job) as FuzzJob, directory)
} catch (error) {
  report({ type: 'failed', reason: inspect(error).slice(0, 2_000) })
}
process.exit(0)
