// The near caches of a node that has no other parts.
import { randomBytes } from 'node:crypto'
import { NearClients } from '../../src/shard/near/near-clients.ts'

export const bareNearClients = (): NearClients =>
  new NearClients({ now: () => 0, random: { next: () => 0, bytes: randomBytes }, event: () => {} })
