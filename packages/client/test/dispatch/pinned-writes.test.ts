// Writes beside those with `evict: false`, in a shard that has no room for more pinned entries.
import { expect, test, vi } from 'vitest'
import { createScripted, ending, refused } from '../support/scripted.ts'

test('a plain write succeeds alongside pinned writes that a full shard refuses', async () => {
  const { cluster, cache } = await createScripted()
  cluster.script = (received, { address }) => {
    const commands =
      received.type === 'write' && received.section.kind === 'commands' ? received.section.commands : []
    const pins = commands.some((command) => command.op === 'set' && command.evict === false)
    return pins ? refused('OVERLOADED', address) : 'serve'
  }
  // Without jitter the retries of all calls meet again, as they do when thousands wait.
  vi.spyOn(cluster.runtime.random, 'next').mockReturnValue(0.5)
  const writes = [cache.set('mark', 1, { evict: false }), cache.set('plain', 1), cache.del('warm up')]
  expect(await cluster.time.until(Promise.all(writes.map(ending)))).toMatchObject([
    { code: 'OVERLOADED' },
    { ok: { applied: true } },
    { ok: true },
  ])
})
