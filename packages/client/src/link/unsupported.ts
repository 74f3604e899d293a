// Finds the requests that must not be sent to an older node, which would close the connection.
import { FEATURE_PROGRAMS, FEATURE_SCANS } from '@quorate/protocol'
import type { Request } from '../calls/call.ts'
import type { Failure } from '../calls/outcome.ts'

/** A scan is retried, because another node may be newer. */
const noScans: Failure = { code: 'UNKNOWN_COMMAND', message: 'the node is too old for scans' }
/** A program fails at once, so that the Redis port can take its fallback. */
const noPrograms: Failure = { code: 'MIXED_VERSIONS', message: 'the node is too old to run Redis commands' }

/** Returns null if a node with these feature bits can decode the request. */
export function unsupportedBy(features: number, { calls }: Request): Failure | null {
  const op = calls[0]?.op
  if (op === 'scan' && (features & FEATURE_SCANS) === 0) return noScans
  return op === 'program' && (features & FEATURE_PROGRAMS) === 0 ? noPrograms : null
}
