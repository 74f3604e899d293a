// The plan as the meta group keeps it: a text that apply does not look into, so that old logs replay whatever plans come to say.
import { BadFrameError, type ClusterPlan, emptyPlan, limits, parsePlan } from '@quorate/protocol'

export interface PlanRecord {
  /** Index in the meta log of the last change; 0 = nobody has said anything. */
  readonly epoch: number
  readonly text: string
  readonly plan: ClusterPlan
  /** False for a plan of a later version that this one cannot read: then it must not be changed here, as the rest would be lost. */
  readonly isReadable: boolean
}

export const noPlan: PlanRecord = { epoch: 0, text: '', plan: emptyPlan, isReadable: true }

/** A plan of a later version that this one cannot read lets nothing be moved. */
export function planRecord(epoch: number, text: string): PlanRecord {
  try {
    return { epoch, text, plan: parsePlan(text), isReadable: true }
  } catch (error) {
    if (!(error instanceof BadFrameError)) throw error
    return { epoch, text, plan: { ...emptyPlan, paused: true }, isReadable: false }
  }
}

/**
 * Returns false for a text in which nodes of 02fa112 find a lower level than this version. They let transactions in without one, and no slot
 * move before the text says so.
 */
export const hasExplicitLevel = ({ text, plan }: PlanRecord): boolean =>
  (JSON.parse(text) as Partial<ClusterPlan>).level === plan.level

/** Bytes of the epoch in front of the text. */
const EPOCH_BYTES = 8

export function encodePlanRecord({ epoch, text }: PlanRecord): Uint8Array {
  const bytes = Buffer.alloc(EPOCH_BYTES + Buffer.byteLength(text))
  bytes.writeDoubleLE(epoch)
  bytes.write(text, EPOCH_BYTES)
  return bytes
}

/** Throws a `BadFrameError` for other bytes. */
export function decodePlanRecord(bytes: Uint8Array): PlanRecord {
  const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength)
  const epoch = buffer.length > EPOCH_BYTES ? buffer.readDoubleLE() : 0
  const text = buffer.toString('utf8', EPOCH_BYTES)
  if (!Number.isSafeInteger(epoch) || epoch <= 0 || !isPlanText(text))
    throw new BadFrameError('malformed cluster plan row')
  return planRecord(epoch, text)
}

/** Apply takes any text of this length. The leader checks what it says before it proposes it. */
export const isPlanText = (text: unknown): text is string =>
  typeof text === 'string' && text !== '' && Buffer.byteLength(text) <= limits.operationBytes
