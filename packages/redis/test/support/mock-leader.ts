// Completes a mock that answers single programs, so that the port can send it batches.
import {
  decodeBundle,
  decodeProgram,
  decodeProgramReply,
  encodeBundleReply,
  type ProgramResult,
  type RawClient,
} from '@quorate/protocol'

type RunProgram = RawClient['runProgram']

function isComplete(body: Uint8Array, result: ProgramResult | null): boolean {
  const reply = result?.status === 'replied' ? decodeProgramReply(result.reply) : null
  return reply?.type === 'ran' && reply.replies.length === decodeProgram(body).commands.length
}

/** Each slot is a shard of its own. `runOne` gets the programs of a bundle one after the other. */
export const mockLeader = (runOne: RunProgram): Pick<RawClient, 'shardOf' | 'runProgram'> => ({
  shardOf: (slot) => slot,
  runProgram: async (program) => {
    const bundle = decodeBundle(program.body)
    if (bundle === null) return runOne(program)
    const results: (ProgramResult | null)[] = []
    let mayFollow = true
    for (const { key, body, followsPrevious } of bundle) {
      const result: ProgramResult | null =
        followsPrevious && !mayFollow ? null : await runOne({ ...program, key, body })
      mayFollow = isComplete(body, result)
      results.push(result)
    }
    const workUs = results.some((one) => one?.workUs)
      ? results.map((one) => one?.workUs?.[0] ?? 0)
      : undefined
    return { type: 'program', status: 'replied', reply: encodeBundleReply(results), workUs }
  },
})
