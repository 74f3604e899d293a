// What a run of the workload `resends` must cover.
import { setImmediate } from 'node:timers/promises'
import { expect, it } from 'vitest'
import { resends } from '../../../src/shared/workload/resends.ts'
import type { WorkloadContext } from '../../../src/shared/workload/workload.ts'

it('a run that has judged no resend proves nothing', async () => {
  const load = await resends.start({
    clock: { sleep: () => setImmediate() },
    random: { pick: () => 0, shuffle: () => [] },
    redisPorts: { observeWrites: () => undefined, sample: () => ({}), nodes: () => [] },
  } as unknown as WorkloadContext)
  await load.stop()
  expect(await load.judge?.()).toEqual([])
  const lacks = load.lacks?.({ faults: [], leaders: [] })
  expect(lacks?.map(({ message }) => message)).toContain('no resend was acknowledged')
})
