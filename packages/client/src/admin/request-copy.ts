// Sends the requests of backups and restores to the leaders of shards (docs/internals/storage.md, "Copies for backups").
import type { CopyAttempt, CopyReply, ErrorCode } from '@quorate/protocol'
import { clientClosed } from '../calls/failures.ts'
import type { Failure } from '../calls/outcome.ts'
import type { CallDispatcher } from '../dispatch/call-dispatcher.ts'
import type { Topology } from '../route/topology.ts'
import type { ClientRuntime } from '../runtime.ts'
import { onAbort } from '../time/abort-listeners.ts'

interface CopyDeps {
  readonly runtime: ClientRuntime
  readonly calls: CallDispatcher
  readonly topology: Topology
}

/** Starting a copy requires a checkpoint, which can take several seconds on a busy disk. */
const TIMEOUT_MS = 20_000

/** A leader that is overloaded or out of space is still the leader. After a timeout, another node may have taken over. */
const busyCodes: ReadonlySet<ErrorCode> = new Set(['OVERLOADED', 'DISK_FULL'])

const interrupted: Failure = { code: 'ABORTED', message: 'interrupted' }

const refusal = ({ code, message }: Failure): CopyReply => ({ type: 'refused', code, leader: null, message })

export async function requestCopy(deps: CopyDeps, attempt: CopyAttempt): Promise<CopyReply> {
  const { topology } = deps
  const { group, request } = attempt
  const address = attempt.address ?? topology.addressFor(group)
  if (address === null) return refusal({ code: 'NO_LEADER', message: 'the shard has no leader' })
  const reply = await send(deps, address, attempt)
  if (reply.type !== 'refused') topology.recordLeader(group, address)
  else if (reply.code === 'NOT_ALLOWED' && request.type === 'raise') {
    // The map has a node's public address, but a node that listens on all interfaces recognizes a local program only through 127.0.0.1.
    for (const seed of topology.seeds) {
      const other = await send(deps, seed, attempt)
      if (other.type === 'raised') return other
    }
  } else {
    const isStillLeader = reply.leader === null ? busyCodes.has(reply.code) : reply.leader === address
    if (!isStillLeader) topology.recordNotLeader(group, address, reply.leader)
  }
  return reply
}

function send(
  { runtime, calls }: CopyDeps,
  address: string,
  { request, signal }: CopyAttempt,
): Promise<CopyReply> {
  if (signal?.aborted === true) return Promise.resolve(refusal(interrupted))
  if (calls.isClosed) return Promise.resolve(refusal(clientClosed))
  const link = calls.links.to(address)
  const cleanups: (() => void)[] = []
  return new Promise<CopyReply>((resolve) => {
    const timer = runtime.timers.after(TIMEOUT_MS, () => {
      const reason = `no answer within ${TIMEOUT_MS / 1_000} s`
      resolve(refusal({ code: 'TIMEOUT', message: `${address}: ${reason}` }))
      // The node keeps a copy that begins late until its connection closes.
      link.close('TIMEOUT', reason)
    })
    const cancel = link.requestAdmin({ type: 'copy', request }, (answer) =>
      resolve('failure' in answer ? refusal(answer.failure) : { ...answer, address }),
    )
    cleanups.push(() => timer.cancel(), cancel)
    if (signal !== undefined) cleanups.push(onAbort(signal, () => resolve(refusal(interrupted))))
  }).finally(() => {
    for (const cleanup of cleanups) cleanup()
  })
}
