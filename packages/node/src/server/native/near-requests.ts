// Handles the near cache requests of one client, other than reads: renewals, invalidation confirmations and releases.
import type { NearFrame } from '@quorate/protocol'
import type { NearCaller } from '../../shard/near/invalidation-barrier.ts'
import type { Holder } from '../../shard/near/holder.ts'
import { NearClient, type NearConnection } from '../../shard/near/near-client.ts'
import type { NearClients } from '../../shard/near/near-clients.ts'
import type { Service } from '../service.ts'
import { timeOf } from './read-request.ts'

const lease = { consistency: 'lease' } as const

export interface NearRequestsDeps {
  readonly service: Pick<Service, 'shard'>
  readonly nearClients: NearClients
}

export class NearRequests {
  readonly client: NearClient
  readonly #deps: NearRequestsDeps

  constructor(connection: NearConnection, deps: NearRequestsDeps) {
    this.client = new NearClient(connection, deps.nearClients)
    this.#deps = deps
  }

  caller(wantsTracking: boolean): NearCaller {
    return { client: this.client, wantsTracking }
  }

  /** Returns false for a frame that no correct client sends. */
  receive(frame: NearFrame): boolean {
    const { nearClients } = this.#deps
    switch (frame.type) {
      case 'renew':
        nearClients.counts.reads += frame.reads
        for (const holder of this.client.holders) this.#renew(holder, frame.renewal)
        return true
      case 'invalidationAck':
        return this.client.confirm(frame.upTo)
      case 'release':
        nearClients.release(frame.holders, this.client.connection.token)
        return true
    }
  }

  /**
   * Renews a near cache's lease on one shard, by a lease read of no keys. The read proves that:
   * - this node still led the shard after the request arrived
   * - every change committed by then was applied, and its invalidation was sent
   *
   * Each shard responds separately, so a stuck shard does not delay the others (rule 20).
   */
  #renew(holder: Holder, renewal: number): void {
    const shard = this.#deps.service.shard(holder.group)
    if (shard === null || holder.isRenewing) return
    holder.isRenewing = true
    const refused = (): void => void (holder.isRenewing = false)
    const answers = (): void => {
      holder.isRenewing = false
      this.client.renew(holder, renewal, timeOf(shard))
    }
    shard.relaxedRead({ keys: [], answers, refused }, lease, null)
  }
}
