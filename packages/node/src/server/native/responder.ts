// The interface through which a client's request is answered.
import type { ClientReply } from '@quorate/protocol'
import type { Rejection } from '../../base/overloads.ts'
import type { ReadWaiter } from '../../base/read-waiter.ts'

/** Callbacks that complete a request. Exactly one of them is called, once. */
export interface Responder {
  readonly waiter: ReadWaiter
  /** Pass `wasBlocked` for a request that was meant to wait, to keep it out of the latency metrics. */
  readonly reply: (reply: ClientReply, wasBlocked?: boolean) => void
  readonly refused: (code: Rejection) => void
  readonly denied: () => void
}
