// What a client has sent and heard, as its network saw it: from this alone follows how each of its operations has to end.
import {
  type Answer,
  type ClientReply,
  decodeClientFrame,
  decodeSection,
  decodeServerFrame,
  encodeServerFrame,
} from '@quorate/protocol'
import type { Connection, ConnectionHandlers, Network } from '@quorate/runtime'

/** One command on its way, under one name. */
export interface Attempt {
  readonly key: string
  /** `session/sequence`. */
  readonly name: string
  readonly group: number
  readonly isMarked: boolean
  known: 'open' | 'refused' | 'applied'
}

export interface Tap {
  readonly network: Network
  readonly attempts: Attempt[]
  /** Names that a shard has refused for good. */
  readonly settled: ReadonlySet<string>
  /** How many connections were made. */
  readonly dials: () => number
}

/** Lets a client use `network` and notes what passes. Replies that came in one frame are handed on one by one, as each may end operations. */
export function tap(network: Network): Tap {
  const attempts: Attempt[] = []
  const settled = new Set<string>()
  let dials = 0
  const dial = (address: string, handlers: ConnectionHandlers): Connection => {
    dials += 1
    const pending = new Map<number, Attempt[]>()
    let isClosed = false
    const inner = network.dial(address, {
      ...handlers,
      frame: (bytes) => {
        for (const frame of apart(bytes)) {
          if (frame.reply !== null && !isClosed) recordReply(pending, frame.reply, settled)
          handlers.frame(frame.bytes)
        }
      },
    })
    return {
      remote: inner.remote,
      get bufferedBytes() {
        return inner.bufferedBytes
      },
      get isEnding() {
        return inner.isEnding === true
      },
      close: () => {
        isClosed = true
        inner.close()
      },
      send: (bytes) => {
        for (const [requestId, sent] of attemptsIn(bytes)) {
          pending.set(requestId, sent)
          attempts.push(...sent)
        }
        inner.send(bytes)
      },
    }
  }
  return { network: { ...network, dial }, attempts, settled, dials: () => dials }
}

function apart(bytes: Uint8Array): { readonly bytes: Uint8Array; readonly reply: ClientReply | null }[] {
  const frame = decodeServerFrame(bytes)
  if (frame.type !== 'replies') return [{ bytes, reply: null }]
  return frame.replies.map((reply) => ({
    bytes: encodeServerFrame({ ...frame, replies: [reply] }),
    reply: 'requestId' in reply ? reply : null,
  }))
}

function attemptsIn(bytes: Uint8Array): [number, Attempt[]][] {
  const frame = decodeClientFrame(bytes)
  if (frame.type !== 'requests') return []
  return frame.requests.flatMap((request) => {
    if (request.type !== 'write') return []
    const { section } = decodeSection(request.section)
    if (section.kind !== 'commands') return []
    const { session, commands, group } = section
    const sent = commands.map(({ key, sequence, settles }): Attempt => {
      const name = `${session.group}.${session.version}/${sequence}`
      const isMarked = settles === true
      return { key: Buffer.from(key).toString(), name, group, isMarked, known: 'open' }
    })
    return [[request.requestId, sent]]
  })
}

function recordReply(pending: Map<number, Attempt[]>, reply: ClientReply, settled: Set<string>): void {
  const sent = pending.get(reply.requestId) ?? []
  pending.delete(reply.requestId)
  if (reply.type === 'open') return
  for (const [at, attempt] of sent.entries()) {
    const answer: Answer | undefined = reply.type === 'answers' ? reply.answers[at] : undefined
    attempt.known = answer?.type === 'applied' ? 'applied' : 'refused'
    if (attempt.isMarked && answer?.type === 'refused' && answer.code === 'MOVED') settled.add(attempt.name)
  }
}

/** Returns how an operation on `key` has to end now. */
export function outcomeOf({ attempts, settled }: Tap, key: string): 'ok' | 'not-done' | 'unknown' {
  const own = attempts.filter((attempt) => attempt.key === key)
  if (own.some(({ known }) => known === 'applied')) return 'ok'
  return own.some(({ known, name }) => known === 'open' && !settled.has(name)) ? 'unknown' : 'not-done'
}
