// Joins the fragments of a large log entry into the append that it belongs to (packages/protocol/README.md#fragments).
import {
  BadFrameError,
  decodePeerFrame,
  type EntryPayload,
  FragmentReceiver,
  type GroupMessage,
  largeProgramLimits,
  type PeerFrame,
} from '@quorate/protocol'

export class EntryReceiver {
  readonly #receiver = new FragmentReceiver(largeProgramLimits.entryBytes, appendIn)

  /** Returns the frame that this fragment completes, or null. Throws BadFrameError for a fragment that no correct peer would send. */
  receive(fragment: Uint8Array): PeerFrame | 'outOfSequence' | null {
    const outcome = this.#receiver.receive(fragment)
    if (typeof outcome === 'string') return outcome === 'outOfSequence' ? outcome : null
    const { head, payload } = outcome
    return { type: 'messages', messages: [{ ...head.append, payloads: [{ ...head.entry, payload }] }] }
  }
}

function appendIn(head: Uint8Array): { readonly append: GroupMessage; readonly entry: EntryPayload } {
  const frame = decodePeerFrame(head)
  const append = frame.type === 'messages' && frame.messages.length === 1 ? frame.messages[0] : undefined
  const entry = append?.payloads.length === 1 ? append.payloads[0] : undefined
  if (append === undefined || entry?.type !== 'commands' || entry.payload.length > 0)
    throw new BadFrameError('fragments must carry one entry of commands')
  return { append, entry }
}
