// A cluster is lost and built again at its addresses while programs run (docs/guide/client.md, "When the cluster is replaced").
import { expect, test } from 'vitest'
import type { DirectoryCopy } from '../../src/simulator/cluster/simulated-machine.ts'
import { NearWorld } from '../support/near-world.ts'
import { expectLines, listen } from '../support/watch-world.ts'

/** Records how each named promise has ended. */
function endsOf(promises: Record<string, Promise<unknown>>): Record<string, unknown> {
  const ends: Record<string, unknown> = {}
  for (const [name, promise] of Object.entries(promises))
    void promise.then(
      () => (ends[name] = 'resolved'),
      (error: unknown) => (ends[name] = error),
    )
  return ends
}

const untilAborted = ({ signal }: { signal: AbortSignal }): Promise<unknown> =>
  new Promise((resolve) => signal.addEventListener('abort', resolve))

const wrongCluster = expect.objectContaining({
  code: 'WRONG_CLUSTER',
  outcome: 'not-done',
  hint: expect.stringContaining('restart the application or connect again'),
})

test('if the cluster is rebuilt, all waiters and calls fail, and the client works again if the old cluster returns', async () => {
  const near = await NearWorld.start()
  const { machines } = near.cluster
  const program = await near.reader()
  const { cache } = program
  const replaced: unknown[] = []
  cache.on('replaced', ({ error }) => replaced.push(error))
  const { version } = await near.wait(cache.set('flag', 'old'))
  await near.remember(program, 'flag')
  const watcher = await listen(near, cache.watch({ key: 'flag' }, { current: true }))
  await expectLines(near, watcher, ['flag=old', 'current'])
  const { cursor } = watcher.watch
  const held = await near.wait(cache.lock('held', { ttl: 3_600_000 }))
  const waiters = { watch: watcher.done, lock: cache.lock('held'), lead: cache.lead('cron', untilAborted) }
  const ends = endsOf(waiters)
  await near.pass(200)

  const copies = new Map<string, DirectoryCopy>()
  for (const machine of machines) {
    machine.crash(false)
    copies.set(machine.name, machine.copyDirectory())
    machine.wipe()
  }
  await near.pass(8_000)
  expect([ends, replaced, held.signal.aborted]).toEqual([{}, [], false])

  for (const machine of machines) machine.start()
  await near.until(() => near.cluster.served())
  const operator = await near.program()
  await near.wait(operator.cache.set('flag', 'new'))
  await near.pass(5_000)
  expect(ends).toEqual({ watch: wrongCluster, lock: wrongCluster, lead: wrongCluster })
  expect(held.signal.reason).toMatchObject({ code: 'LOCK_LOST' })

  const later = {
    remembered: cache.get('flag'),
    conditional: cache.set('flag', 'mine', { ifVersion: version }),
    update: cache.update('flag', () => 'mine'),
    scan: cache.scan().next(),
    watch: cache.watch({ prefix: '' }).ready,
    lock: cache.lock('other'),
    admin: cache.admin.view(),
  }
  const laterEnds = endsOf(later)
  await near.pass(50)
  expect(laterEnds).toEqual(Object.fromEntries(Object.keys(later).map((name) => [name, wrongCluster])))
  expect(await near.wait(cache.getOrSet('flag', () => 'loaded'))).toBe('loaded')
  expect(await near.time(held.release())).toBeLessThan(50)
  expect(replaced).toEqual([wrongCluster])

  const resumed = await listen(near, operator.cache.watch({ key: 'flag' }, { current: true, cursor }))
  await expectLines(near, resumed, ['gap', 'flag=new', 'current'])
  await near.wait(operator.cache.close())

  for (const machine of machines) machine.crash(false)
  for (const [name, copy] of copies) near.cluster.machine(name).restoreDirectory(copy)
  for (const machine of machines) machine.start()
  await near.pass(5_000)
  expect(await near.wait(cache.get('flag'))).toBe('old')
})
