// Deletes the rows of a generation that is no longer in use.
import { DamagedRowError } from '@quorate/storage'
import type { ReplicaHost } from '../group/host.ts'

/** Deletes the rows. If they are damaged, cleanup is deferred to the next start. Rejects if the store fails. */
export async function dropRows(host: ReplicaHost, group: number, generation: number): Promise<void> {
  try {
    await host.store.dropGeneration(group, generation)
  } catch (error) {
    if (!(error instanceof DamagedRowError)) throw error
    host.event({ code: 'stray_rows_damaged', group, reason: error.message })
  }
}
