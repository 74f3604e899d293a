// Clients that ask for copies again and again leave a node time for those who write.
import { VirtualTime } from '@quorate/runtime'
import { expect, it } from 'vitest'
import { ThrottledCheckpoints } from '../../../src/replication/checkpoint/throttled-checkpoints.ts'

it('throttled checkpoints run one at a time, each followed by a pause four times as long, even after a failure', async () => {
  const time = new VirtualTime()
  const began: number[] = []
  const checkpointer = {
    now: (group: number): Promise<number> => {
      began.push(time.nowMs)
      return new Promise((resolve, reject) => {
        time.timers.after(10, () => (group === 2 ? reject(new Error('gone')) : resolve(group)))
      })
    },
  }
  const paced = new ThrottledCheckpoints({ checkpointer, timers: time.timers, now: () => time.nowMs })
  const ends = Promise.allSettled([1, 2, 3].map((group) => paced.make(group)))
  await time.run(200)
  expect(began).toEqual([0, 50, 100])
  expect((await ends).map(({ status }) => status)).toEqual(['fulfilled', 'rejected', 'fulfilled'])
  paced.close()
})
