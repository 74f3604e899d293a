import { expect, it, vi } from 'vitest'
import type { ReplicaHost } from '../../../src/replication/group/host.ts'
import type { Replica } from '../../../src/replication/group/replica.ts'
import { StateHashes } from '../../../src/replication/group/state-hashes.ts'

it.each([
  ['keeps', 'is in', [1, 2, 3], 1],
  ['forgets', 'has left', [1, 3], 0],
])('a replica %s the hashes of a peer that %s the map', (_, __, mapped, quarantines) => {
  const quarantine = vi.fn<Replica['quarantine']>()
  const host = {
    map: { nodeOf: (_group: number, replica: number) => (mapped.includes(replica) ? 'node' : null) },
    peers: { send: () => {} },
    flight: { recordStateMachineFailure: () => {} },
  }
  const raft = { configuration: { voters: [1, 2, 3], outgoing: [], learners: [] } }
  const replica = { group: 1, incarnation: 1, condition: 'live', raft, quarantine }
  const hashes = new StateHashes(host as unknown as ReplicaHost, replica as unknown as Replica)
  hashes.record(2, 64, 'theirs')
  hashes.record(3, 64, 'theirs')
  hashes.publish(64, 'own')
  expect(quarantine).toHaveBeenCalledTimes(quarantines)
})
