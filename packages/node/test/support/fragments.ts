import { FragmentSender } from '@quorate/protocol'

/** Returns the frames in which a correct sender would send the payload. */
export function fragmentsOf(
  frameType: number,
  head: Uint8Array,
  payload: Uint8Array,
  fragmentBytes: number,
): Uint8Array[] {
  const frames: Uint8Array[] = []
  new FragmentSender({
    frameType,
    fragmentBytes,
    connection: { bufferedBytes: 0, send: (frame) => void frames.push(frame) },
    timers: { endOfTurn: (callback) => callback(), after: () => ({ cancel: () => {} }) },
  }).add({ head, payload })
  return frames
}
