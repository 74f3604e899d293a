// The fuzz target for the bodies of programs and bundles. A leader gets them from the network, without the checks of the Redis port.
import assert from 'node:assert/strict'
import { connect } from '@quorate/client'
import { keyCommands } from '@quorate/redis-commands'
import {
  type BundledProgram,
  decodeBundleReply,
  decodeProgramReply,
  encodeBundle,
  encodeProgram,
  IN_ALL_STORES,
  programLimits,
  type ProgramResult,
  type RawClient,
} from '@quorate/protocol'
import { MIB } from './caps.ts'
import { bytesOf, type FuzzRandom } from './fuzz-random.ts'
import { startLocalNode } from './local-node.ts'
import { scriptOf } from './lua-scripts.ts'
import { mutate } from './mutate.ts'
import { type Command, commandOf, keyOf } from './redis-commands.ts'
import type { FuzzTarget, Outcome } from './target.ts'

const NAMES = [...Object.keys(keyCommands), 'evalsha', 'publish', 'select'].toSorted()

export const programsTarget: FuzzTarget = {
  name: 'programs',
  isInNode: true,
  open: async (directory) => {
    const cache = await connect((await startLocalNode(directory)).clientAddress, { timeout: 60_000 })
    return async (random) => {
      // Inputs must be independent of each other.
      const keys: Uint8Array[] = []
      for await (const { key } of cache.scan(new Uint8Array(), IN_ALL_STORES)) keys.push(key)
      await cache.delMany(keys)
      const valid = random.chance(0.3) ? bundleOf(random) : bodyOf(random)
      const bytes = (random.chance(0.4) ? mutate(random, valid, MIB) : valid).subarray(
        0,
        programLimits.bodyBytes,
      )
      const isReadOnly = random.chance(0.2)
      return { bytes, feed: () => run(cache as unknown as RawClient, bytes, isReadOnly) }
    }
  },
}

function bodyOf(random: FuzzRandom): Buffer {
  const next = (): Command =>
    random.chance(0.1)
      ? ['eval', scriptOf(random), '1', keyOf(random), 'x']
      : commandOf(random, random.pick(NAMES))
  const commands = [next(), ...random.many(8, 1, next)].map((words) => ({
    database: 0,
    argv: words.map((word) => bytesOf(word)),
  }))
  const watched = random.chance(0.1) ? [{ key: bytesOf(keyOf(random)), version: random.below(2) }] : []
  return Buffer.from(
    encodeProgram({
      commands,
      watched,
      isTransaction: random.chance(0.5),
      mayChangeSlot: random.chance(0.5),
    }),
  )
}

function bundleOf(random: FuzzRandom): Buffer {
  const next = (): BundledProgram => ({
    key: bytesOf(random.chance(0.8) ? '{a}' : '{b}'),
    body: random.chance(0.05) ? bundleOf(random) : bodyOf(random),
    followsPrevious: random.chance(0.3),
    isSkipped: random.chance(0.1),
  })
  return Buffer.from(encodeBundle([next(), ...random.many(4, 1, next)]))
}

async function run(client: RawClient, body: Buffer, isReadOnly: boolean): Promise<Outcome> {
  const result = await client.runProgram({ key: bytesOf('{a}'), body, isReadOnly })
  const results = (result.status === 'replied' ? decodeBundleReply(result.reply) : null) ?? [result]
  return results.map(outcomeOf).includes('accepted') ? 'accepted' : 'refused'
}

function outcomeOf(result: ProgramResult | null): Outcome {
  if (result?.status !== 'replied') return 'refused'
  const reply = decodeProgramReply(result.reply)
  // The runner turns every exception into a reply. Only decoding errors are expected here.
  if (reply.type === 'failed')
    assert.doesNotMatch(reply.error.text, /could not run the command(?!.*before offset)/)
  return reply.type === 'ran' ? 'accepted' : 'refused'
}
