// The plan as the meta group stores it: a text that the state machine does not interpret, so that old logs replay correctly however the
// plan format evolves.
import { BadFrameError, type ClusterPlan, emptyPlan, limits, offHeap, parsePlan } from '@quorate/protocol'

export interface PlanRecord {
  /** The meta log index of the plan's last change; 0 if no plan was ever set. */
  readonly epoch: number
  readonly text: string
  readonly plan: ClusterPlan
  /**
   * False if the plan is from a newer version and cannot be parsed. This node must not modify such a plan, because its other settings would
   * be lost.
   */
  readonly isReadable: boolean
}

export const noPlan: PlanRecord = { epoch: 0, text: '', plan: emptyPlan, isReadable: true }

/** A plan from a newer version that cannot be parsed is treated as paused, so that nothing moves. */
export function planRecord(epoch: number, text: string): PlanRecord {
  try {
    return { epoch, text, plan: parsePlan(text), isReadable: true }
  } catch (error) {
    if (!(error instanceof BadFrameError)) throw error
    return { epoch, text, plan: { ...emptyPlan, paused: true }, isReadable: false }
  }
}

/** Returns the plan's level, also if the rest of the plan is unreadable. A node must know that it lacks the level of a newer plan. */
export function levelOfPlan({ plan, isReadable, text }: PlanRecord): number {
  if (isReadable) return plan.level
  try {
    const level: unknown = (JSON.parse(text) as { readonly level?: unknown } | null)?.level
    return typeof level === 'number' && Number.isSafeInteger(level) ? level : plan.level
  } catch {
    return plan.level
  }
}

/** The size of the epoch field that precedes the text. */
const EPOCH_BYTES = 8

export function encodePlanRecord({ epoch, text }: PlanRecord): Uint8Array {
  const bytes = offHeap(Buffer.alloc(EPOCH_BYTES + Buffer.byteLength(text)))
  bytes.writeDoubleLE(epoch)
  bytes.write(text, EPOCH_BYTES)
  return bytes
}

/** Throws a `BadFrameError` for malformed input. */
export function decodePlanRecord(bytes: Uint8Array): PlanRecord {
  const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength)
  const epoch = buffer.length > EPOCH_BYTES ? buffer.readDoubleLE() : 0
  const text = buffer.toString('utf8', EPOCH_BYTES)
  if (!Number.isSafeInteger(epoch) || epoch <= 0 || !isPlanText(text))
    throw new BadFrameError('malformed cluster plan row')
  return planRecord(epoch, text)
}

/** The state machine accepts any text within the size limit. The leader validates the content before proposing it. */
export const isPlanText = (text: unknown): text is string =>
  typeof text === 'string' && text !== '' && Buffer.byteLength(text) <= limits.operationBytes
