// The fuzz target for the native protocol. Each input is one WebSocket connection to a real node, with well-formed and corrupted frames.
import assert from 'node:assert/strict'
import {
  BadFrameError,
  type ClientFrame,
  decodeClientFrame,
  decodeServerFrame,
  encodeClientFrame,
  encodeSection,
  limits,
  PROTOCOL_VERSION_MAX,
  PROTOCOL_VERSION_MIN,
  type ServerFrame,
  type SessionId,
} from '@quorate/protocol'
import { connect } from '@quorate/client'
import { createWebSocketNetwork } from '@quorate/transport'
import type { FuzzRandom } from './fuzz-random.ts'
import { FrameGenerator } from './client-frames.ts'
import { startLocalNode } from './local-node.ts'
import { mutate } from './mutate.ts'
import type { FuzzTarget, Outcome } from './target.ts'

const SHARD = 1
/** The id of the sentinel request sent after each input. No generated request uses this id. */
const LAST_ID = 987_654_321_987
const network = createWebSocketNetwork()

const hello = encodeClientFrame({
  type: 'hello',
  protocolMin: PROTOCOL_VERSION_MIN,
  protocolMax: PROTOCOL_VERSION_MAX,
  clusterId: null,
  features: 0xffff,
})

export const framesTarget: FuzzTarget = {
  name: 'frames',
  isInNode: true,
  open: async (directory) => {
    const { clientAddress } = await startLocalNode(directory)
    const cache = await connect(clientAddress, { codec: 'raw' })
    // The first transaction raises the cluster's feature level, so run it before any input.
    await cache.transact([{ op: 'del', key: 'a' }])
    return async (random) => {
      const session =
        (await exchange(clientAddress, [hello])) ?? assert.fail('the node stopped serving requests')
      const frames = framesOf(random, session)
      const feed = async (): Promise<Outcome> => {
        const areWellFormed = frames.every(isWellFormed)
        const isAccepted = (await exchange(clientAddress, frames)) !== null
        assert.ok(areWellFormed || !isAccepted, 'the node kept the connection open after a malformed frame')
        return isAccepted ? 'accepted' : 'refused'
      }
      return { bytes: Buffer.concat(frames), feed }
    }
  },
}

function framesOf(random: FuzzRandom, session: SessionId): Uint8Array[] {
  const generator = new FrameGenerator(random, session)
  const frames = Array.from({ length: 1 + random.below(5) }, () => encodeClientFrame(generator.frame()))
  const damaged = (frame: Uint8Array, probability: number): Uint8Array =>
    random.chance(probability)
      ? mutate(random, Buffer.from(frame), limits.frameBytes).subarray(0, limits.frameBytes)
      : frame
  return [damaged(hello, 0.05), ...frames.map((frame) => damaged(frame, 0.25))].filter(
    ({ length }) => length > 0,
  )
}

/** Calls the decoder directly, because the node treats every decoder error as a bad frame and would hide unexpected exceptions. */
function isWellFormed(frame: Uint8Array): boolean {
  try {
    decodeClientFrame(frame)
    return true
  } catch (error) {
    if (error instanceof BadFrameError) return false
    throw error
  }
}

/**
 * Sends the frames, then a sentinel write that opens a session. The node applies the sentinel after all writes in the frames.
 *
 * Resolves with the session, or with null if the node closes the connection or refuses the sentinel. An undecodable frame from the node
 * crashes the process.
 */
function exchange(address: string, frames: readonly Uint8Array[]): Promise<SessionId | null> {
  const section = encodeSection({ kind: 'openSession', group: SHARD, notAfter: Date.now() + 50_000 })
  const request = { type: 'write', requestId: LAST_ID, group: SHARD, section } as const
  const last: ClientFrame = { type: 'requests', mapEpoch: 0, requests: [request] }
  return new Promise((resolve) => {
    const connection = network.dial(address, {
      opened: () => {
        for (const frame of [...frames, encodeClientFrame(last)]) connection.send(frame)
      },
      frame: (bytes) => {
        const session = sessionIn(decodeServerFrame(bytes))
        if (session === undefined) return
        resolve(session)
        connection.close()
      },
      closed: () => resolve(null),
    })
  })
}

/** Returns the session opened by the request `LAST_ID`, null if that request failed, or undefined if the frame does not answer it. */
function sessionIn(frame: ServerFrame): SessionId | null | undefined {
  if (frame.type !== 'replies') return undefined
  const reply = frame.replies.find((one) => 'requestId' in one && one.requestId === LAST_ID)
  if (reply === undefined) return undefined
  const [answer] = reply.type === 'answers' ? reply.answers : []
  return answer?.type === 'applied' && answer.result.type === 'sessionOpened' ? answer.result.session : null
}
