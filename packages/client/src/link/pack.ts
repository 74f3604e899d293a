// Packs the requests queued for one node into as few frames as possible.
import {
  KNOWN_VERSION_BYTES,
  PROTOCOL_VISIBILITY,
  REQUEST_HEAD_BYTES_MAX,
  type ReadCorrection,
  RequestsWriter,
  scanRequestBytes,
  encodeClientFrame,
  encodeSection,
  limits,
} from '@quorate/protocol'
import type { Request } from '../calls/call.ts'
import { ProgramCall } from '../calls/program-call.ts'
import { FRAME_OVERHEAD_BYTES } from '../limits.ts'
import type { Topology } from '../route/topology.ts'
import { PageCall } from '../scan/page-call.ts'
import { notAfterOf } from '../time/not-after.ts'

/** Splits the requests into lists that each fit in one frame. */
export function packFrames(requests: readonly Request[]): Request[][] {
  const frames: Request[][] = []
  let frame: Request[] = []
  let frameBytes = FRAME_OVERHEAD_BYTES
  for (const request of requests) {
    const bytes = bytesMaxOf(request)
    if (frame.length > 0 && frameBytes + bytes > limits.frameBytes) {
      frames.push(frame)
      frame = []
      frameBytes = FRAME_OVERHEAD_BYTES
    }
    frame.push(request)
    frameBytes += bytes
  }
  if (frame.length > 0) frames.push(frame)
  return frames
}

/** Encodes the requests as one frame. */
export function frameOf(
  requests: readonly Request[],
  mapEpoch: number,
  topology: Topology,
  protocol: number,
  nearReads = 0,
): Uint8Array {
  let bytes = 0
  for (const request of requests) bytes += bytesMaxOf(request)
  const frame = new RequestsWriter(mapEpoch, requests.length, bytes)
  frame.hasVisibility = protocol >= PROTOCOL_VISIBILITY
  for (const request of requests) writeRequest(frame, request, topology)
  return frame.finish(nearReads)
}

export function bytesMaxOf({ calls, draftBytes, near, group }: Request): number {
  if (calls[0] instanceof PageCall) return scanRequestBytes(calls[0].sectionFor(group))
  if (calls[0] instanceof ProgramCall) return REQUEST_HEAD_BYTES_MAX + calls[0].bytes
  return REQUEST_HEAD_BYTES_MAX + draftBytes + (near === null ? 0 : calls.length * KNOWN_VERSION_BYTES)
}

function writeRequest(frame: RequestsWriter, request: Request, topology: Topology): void {
  const { id: requestId, group, session, how, calls, draftBytes, sentAt, settles } = request
  const time = topology.timeOf(group) ?? session?.time ?? null
  // The log time is unknown only when the first session is opened. The leader then refuses the command as `LATE`, and returns its log time.
  const notAfter = ({ deadlineAt }: { readonly deadlineAt: number }): number =>
    time === null ? 0 : notAfterOf(time, sentAt, deadlineAt)
  const [first] = calls
  frame.remainingMs = first?.kind === 'read' ? remainingMsOf(request) : undefined
  if (first instanceof ProgramCall) {
    const { sequence } = first
    const { key, isLarge = false, reportsVersions = false } = first.program
    const attempt = session && {
      session: session.id,
      sequence,
      ackedUpTo: session.ackedUpTo,
      notAfter: notAfter(first),
      settles,
    }
    frame.program(requestId, {
      group,
      attempt,
      key,
      body: first.framedBody,
      isLarge,
      reportsVersions,
      entryClass: first.program.entryClass,
    })
  } else if (session !== null) {
    const { id, ackedUpTo } = session
    const header = { requestId, group, session: id, ackedUpTo, draftBytes, settles }
    frame.commands(header, calls, notAfter)
  } else if (first?.kind === 'open') {
    const section = encodeSection({ kind: 'openSession', group, notAfter: notAfter(first) })
    frame.section(requestId, group, section)
  } else if (first instanceof PageCall) {
    frame.scan(requestId, first.sectionFor(group))
  } else if (first?.isHeaderRead === true) {
    frame.headerKeys(requestId, group, calls, how)
  } else if (request.near === null) {
    frame.keys(requestId, group, calls, how, request.commands)
  } else {
    const versions = calls.map(({ near }) => near?.known?.version ?? 0)
    frame.nearKeys({ requestId, group }, calls, how, {
      versions,
      wantsTracking: request.near === 'remembers',
    })
  }
}

/** A request is answered as a unit, so it is needed until the last deadline of its calls. */
function remainingMsOf({ calls, sentAt }: Request): number {
  let latest = sentAt
  for (const { deadlineAt } of calls) if (deadlineAt > latest) latest = deadlineAt
  return Math.ceil(latest - sentAt)
}

export const correctionFrame = (correction: ReadCorrection): Uint8Array =>
  encodeClientFrame({ type: 'readCorrection', ...correction })
