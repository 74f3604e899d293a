// Sends commands to the port's command table without a socket, and shows the replies as plain values.
import { ErrorReply, NULL_ARRAY, StatusReply } from '@quorate/protocol'
import { createRealTimers } from '@quorate/runtime'
import { type BatchClient, Batcher } from '../../src/batch/batcher.ts'
import { type Context, newClient } from '../../src/context.ts'
import { executeCommand, requestOf } from '../../src/dispatch/execute-command.ts'
import type { PortReply } from '../../src/protocol/reply.ts'
import { createSharedState } from '../../src/server/shared-state.ts'
import type { ModelStore } from './model-store.ts'
import { testRuntime } from './test-runtime.ts'
import { TimeSlice } from '../../src/state/time-slice.ts'

/** An error is a string that begins with a minus sign and its code. */
function shown(reply: PortReply): unknown {
  if (Array.isArray(reply)) return reply.map(shown)
  if (reply instanceof ErrorReply) return `-${reply.text}`
  if (reply instanceof StatusReply) return reply.text
  return Buffer.isBuffer(reply) ? reply.toString('latin1') : reply === NULL_ARRAY ? null : reply
}

export function modelClient(store: ModelStore, deps: Partial<Context> = {}) {
  const messages: string[] = []
  const publishCommitted = async ({ payload }: { payload: Buffer }) => messages.push(String(payload))
  const context = {
    cache: store,
    client: newClient(1, 'test', 0, new TimeSlice(testRuntime)),
    subscriber: { isInSubscriberMode: false, client: { countReceivers: async () => 0, publishCommitted } },
    batcher: new Batcher(store as unknown as BatchClient, {
      timers: createRealTimers(),
      now: () => 0,
      idleMs: () => 0,
    }),
    ...createSharedState(undefined, { runtime: testRuntime }),
    server: { isCluster: false, writesAllKeys: () => false },
    tracking: { token: null, node: createSharedState().nodeTracking },
    now: () => 0,
    ...deps,
  } as unknown as Context
  /** A command with too many words for a call comes as an array. */
  const send = async (...words: readonly (string | readonly string[])[]) =>
    shown(await executeCommand(requestOf(words.flat().map((word) => Buffer.from(word, 'latin1'))), context))
  const multi = async (...commands: readonly (readonly string[])[]) => {
    for (const command of [['multi'], ...commands]) await send(...command)
    return send('exec')
  }
  return { send, multi, messages }
}
