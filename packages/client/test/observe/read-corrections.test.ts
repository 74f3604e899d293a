// A client sends corrections of the hit rate only if it has some.
import type { ReadCorrection } from '@quorate/protocol'
import { expect, test } from 'vitest'
import { ReadCorrections } from '../../src/observe/read-corrections.ts'
import { createFakeCluster } from '../support/fake-cluster.ts'

test('corrections are sent together after a moment or at close, and never afterwards', async () => {
  const { time } = await createFakeCluster()
  const sent: ReadCorrection[] = []
  const corrections = new ReadCorrections(time.timers, (correction) => sent.push(correction))
  corrections.recount('hit', 'nothing')
  corrections.recount('hit', 'nothing')
  corrections.recount('miss', 'nothing')
  await time.run(1_000)
  for (let miss = 0; miss < 3; miss += 1) corrections.recount('nothing', 'miss')
  corrections.close()
  corrections.recount('hit', 'nothing')
  await time.run(1_000)
  expect(sent).toEqual([
    { falseHits: 2, falseMisses: 1, unseenMisses: 0 },
    { falseHits: 0, falseMisses: 0, unseenMisses: 3 },
  ])
})
