// Measures whether the time of an invalidation depends on the number of entries that have the tag.
import assert from 'node:assert/strict'
import { type Cache, QuorateError } from '@quorate/client'
import { median } from '../../measurement.ts'
import { advisory, atMost, formatQuantity, reportOnly, type Stat } from '../stat.ts'

const FEW = 10
const BATCH_SIZE = 10_000
/** Every entry has this many tags. Each is invalidated once, so the entries need not be written again for each sample. */
const SAMPLES = 15

interface InvalidationOptions {
  readonly cache: Cache
  readonly entries: number
}

export async function measureInvalidation({ cache, entries }: InvalidationOptions): Promise<Stat[]> {
  const groups = [FEW, entries].map((size, name) => ({ name, size, timesMs: [] as number[] }))
  for (const { name, size } of groups) await writeEntries(cache, name, size)
  const lastKeys = groups.map(({ name, size }) => `${name}:${size - 1}`)
  assert.equal((await cache.getMany(lastKeys)).size, groups.length)
  // The sizes alternate, so that both meet the same background work.
  for (let sample = 0; sample < SAMPLES; sample += 1)
    for (const { name, timesMs } of groups) {
      const startMs = performance.now()
      await cache.invalidate(`${name}:${sample}`)
      timesMs.push(performance.now() - startMs)
    }
  assert.equal((await cache.getMany(lastKeys)).size, 0)
  const [fewMs = 0, manyMs = 0] = groups.map(({ timesMs }) => median(timesMs))
  return [
    reportOnly(`a tag of ${FEW} entries`, fewMs, 'ms'),
    advisory(atMost(`a tag of ${formatQuantity(entries, 'entries')}`, manyMs, 2 * fewMs, 'ms')),
  ]
}

async function writeEntries(cache: Cache, group: number, size: number): Promise<void> {
  const tags = Array.from({ length: SAMPLES }, (_, sample) => `${group}:${sample}`)
  for (let first = 0; first < size; first += BATCH_SIZE) {
    const length = Math.min(BATCH_SIZE, size - first)
    const batch = Array.from({ length }, (_, at) => [`${group}:${first + at}`, at] as const)
    for (const result of (await cache.setMany(batch, { tags })).values())
      if (result instanceof QuorateError) throw result
  }
}
