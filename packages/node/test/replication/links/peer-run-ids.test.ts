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

it('unchanged run ids of peers are written to disk only once', async () => {
  expect(await keptTwice(null)).toEqual({ writes: 1, failures: [] })
})

it.each(['ENOSPC', 'EDQUOT'])(
  'run ids of peers are written again after a full disk refused them (%s)',
  async (code) => {
    expect(await keptTwice(new DiskError(code, 'full'))).toEqual({ writes: 2, failures: [] })
  },
)

it('any other failure to write the run ids of peers is reported and not retried', async () => {
  const broken = new DiskError('EIO', 'broken')
  expect(await keptTwice(broken)).toEqual({ writes: 1, failures: [broken] })
})
