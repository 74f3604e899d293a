// Classifies requests by how long the node or the network may take for them.
import { FRAGMENT_BYTES } from '@quorate/protocol'
import type { Request } from '../calls/call.ts'
import { ProgramCall } from '../calls/program-call.ts'
import { RESENT_WRITE_BYTES_MAX } from '../limits.ts'
import { bytesMaxOf } from './pack.ts'

/** Whether the node may hold the request on purpose. */
export const mayBlock = ({ calls: [call] }: Request): boolean =>
  call instanceof ProgramCall && call.program.mayBlock === true

/** Whether a reply of any size may be on its way. Other calls wait for a probe or a new session, so those must never stay behind a backlog. */
export const readsValues = (request: Request): boolean =>
  request.calls[0]?.kind === 'read' && !request.calls[0].isHeaderRead && !mayBlock(request)

/** Whether the request would lose much progress if it had to start over on another connection. */
export const isLargeRequest = (request: Request): boolean =>
  readsValues(request) || uploadBytesOf(request) > RESENT_WRITE_BYTES_MAX

/** The size of the request's first frame. */
const uploadBytesOf = (request: Request): number =>
  request.calls[0] instanceof ProgramCall && request.calls[0].needsFragments
    ? FRAGMENT_BYTES
    : bytesMaxOf(request)
