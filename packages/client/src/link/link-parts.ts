// The parts of a link, each of which carries one kind of work.
import type { NearLink } from '../near/near-link.ts'
import type { PendingAdminRequests } from './admin-requests.ts'
import type { BacklogDetector } from './backlog-detector.ts'
import type { CallChannel } from './call-channel.ts'
import type { DirectRequests } from './direct-requests.ts'
import type { Grants } from './grants.ts'
import type { LockChannel } from './lock-channel.ts'
import type { WatchLink } from './watch-link.ts'

export interface LinkParts {
  readonly calls: CallChannel
  readonly locks: LockChannel
  readonly watches: WatchLink
  readonly direct: DirectRequests
  readonly adminRequests: PendingAdminRequests
  readonly grants: Grants
  readonly backlog: BacklogDetector
  /** Null for a client without a near cache. */
  readonly near: NearLink | null
}
