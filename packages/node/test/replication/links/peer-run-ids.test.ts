// What a node keeps of the runs that it has met if its disk does not take it.
import { DiskError } from '@quorate/runtime'
import { expect, it } from 'vitest'
import { type PeerRunId, PeerRunIds } from '../../../src/replication/links/peer-run-ids.ts'

const RUN_IDS: readonly PeerRunId[] = [['a'.repeat(32), 2, 7]]

/** Keeps the same runs twice. `first` is the error of the first write, if it fails. */
async function keptTwice(
  first: Error | null,
): Promise<{ readonly writes: number; readonly failures: Error[] }> {
  let writes = 0
  const failures: Error[] = []
  const runIds = new PeerRunIds({
    storage: {
      readFile: () => null,
      writeFile: async () => {
        writes += 1
        if (writes === 1 && first !== null) throw first
      },
    },
    halt: (error) => void failures.push(error),
  })
  runIds.persist(RUN_IDS)
  await new Promise((resolve) => setImmediate(resolve))
  runIds.persist(RUN_IDS)
  return { writes, failures }
}

it('writes once what is no news', async () => {
  expect(await keptTwice(null)).toEqual({ writes: 1, failures: [] })
})

it.each(['ENOSPC', 'EDQUOT'])('writes again what a full disk did not take (%s)', async (code) => {
  expect(await keptTwice(new DiskError(code, 'full'))).toEqual({ writes: 2, failures: [] })
})

it('reports any other failure, and does not try it again', async () => {
  const broken = new DiskError('EIO', 'broken')
  expect(await keptTwice(broken)).toEqual({ writes: 1, failures: [broken] })
})
