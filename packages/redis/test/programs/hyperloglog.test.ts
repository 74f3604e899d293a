// Where the port runs the commands of HyperLogLog.
import { expect, it } from 'vitest'
import { startNodes } from '../support/node-ports.ts'

it('PFCOUNT and a PFADD that changes no register append nothing to the log', async () => {
  const { cluster, open } = await startNodes(['a'])
  const { ask } = await open()
  const lastIndex = (): number => cluster.machine('a').shard(1)?.lastIndex ?? 0
  expect(await ask('pfadd h a b', 'pfadd h a', 'pfadd h c')).toEqual([':1', ':0', ':1'])
  const before = lastIndex()
  expect(await ask('pfadd h a', 'pfcount h', 'pfadd h b c')).toEqual([':0', ':3', ':0'])
  await ask('multi', 'pfadd h a', 'exec')
  expect(lastIndex()).toBe(before)
  expect(await ask('pfadd h a', 'pfadd h d', 'pfcount h')).toEqual([':0', ':1', ':4'])
  expect(lastIndex()).toBeGreaterThan(before)
})
