// What a shard refuses at once, without asking its log or its peers: requests for slots that have left it, and writes for which it has no room.
import {
  defaultRedisSettings,
  type Command,
  encodeSection,
  type ErrorCode,
  limits,
  slotOf,
  validateSection,
} from '@quorate/protocol'
import type { ShardState } from '@quorate/state-machine'
import { expect, it } from 'vitest'
import type { ReplicaHost } from '../../src/replication/group/host.ts'
import type { Replica } from '../../src/replication/group/replica.ts'
import type { StateHashes } from '../../src/replication/group/state-hashes.ts'
import { Shard, type ShardDeps } from '../../src/shard/shard.ts'
import { bareNearClients } from '../support/near-clients.ts'
import { noWatches } from '../support/no-watches.ts'

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text)

interface World {
  /** Keys whose slots have gone. */
  readonly gone: readonly string[]
  /** False for a new leader that has not applied all that earlier ones committed. */
  readonly isSettled?: boolean
  readonly admission?: 'open' | 'overloaded'
  readonly storedAnswerBytes?: number
}

/** Returns a leader of one shard, and the sections and reads that it takes further. */
function shardWith({ gone, isSettled = true, admission = 'open', storedAnswerBytes = 0 }: World): {
  readonly shard: Shard
  readonly taken: string[]
} {
  const taken: string[] = []
  const slots = new Set(gone.map((key) => slotOf(bytes(key))))
  const state: Partial<ShardState> = {
    appliedTerm: isSettled ? 3 : 2,
    goneSlots: slots.size,
    storedAnswerBytes,
    slotOwner: (slot) => ({ state: slots.has(slot) ? 'gone' : 'owned', move: 0, epoch: 1, lastMove: 1 }),
  }
  const replica = {
    group: 1,
    condition: 'live',
    isLeader: true,
    raft: { servesReads: true, currentTerm: 3 },
    state,
    proposals: { queuedBytes: 0, enqueue: () => void taken.push('write') },
    proposeQueued: () => {},
    step: () => void taken.push('read'),
  }
  const host = {
    redisSettings: () => defaultRedisSettings,
    planEpoch: () => 0,
    map: { bytesMax: 0 },
    memory: { admission },
    eligibility: { quorumIsFull: () => false },
    rounds: { next: 1, wait: () => {} },
    groupCommit: { writeQueued: () => {} },
    now: () => 0,
    hasLevel: () => true,
    requireLevel: () => null,
    turn: { at: (_phase: string, run: () => void) => run() },
  }
  const shard = new Shard(
    host as unknown as ReplicaHost,
    replica as unknown as Replica<ShardState>,
    {} as unknown as StateHashes,
    { nearClients: bareNearClients(), watches: noWatches } as ShardDeps,
  )
  return { shard, taken }
}

function write({ shard, taken }: ReturnType<typeof shardWith>, keys: string[], settles = false): string {
  const commands = keys.map((key, at): Command => {
    const common = { sequence: at + 1, notAfter: 9, key: bytes(key), ...(settles && { settles }) }
    return { op: 'incr', by: 1, ...common }
  })
  const session = { group: 1, version: 1 }
  const section = encodeSection({ kind: 'commands', group: 1, session, ackedUpTo: 0, commands })
  const header = validateSection(section, { origin: 'client' })
  let refused: ErrorCode | null = null
  const noted = (code: ErrorCode): void => void (refused = code)
  shard.write(section, header, { answers: () => {}, refused: noted, open: noted })
  return refused ?? taken.join()
}

it.each([
  ['all keys of the write have left', ['a', 'b'], {}, false, 'MOVED'],
  ['one key of the write has stayed', ['a', 'c'], {}, false, 'write'],
  ['the write is a retry that the log must settle', ['a'], {}, true, 'write'],
  ['the leader may not know that slots have come back', ['a'], { isSettled: false }, false, 'write'],
] as const)(
  'a write skips the log only if all its slots have surely left: %s (keys %j)',
  (_, keys, world, settles, expected) => {
    expect(write(shardWith({ gone: ['a', 'b'], ...world }), [...keys], settles)).toBe(expected)
  },
)

it.each([
  [{ admission: 'overloaded' }, 'checkpoint_lag'],
  [{ storedAnswerBytes: limits.storedAnswersBytesPerShard + 1 }, 'stored_answers'],
  [{ storedAnswerBytes: limits.storedAnswersBytesPerShard }, 'write'],
] as const)('a write to a shard with %o has the outcome %s', (world, expected) => {
  expect(write(shardWith({ gone: [], ...world }), ['a'])).toBe(expected)
})

it.each([
  [['a'], 'MOVED'],
  [['a', 'c'], 'read'],
] as const)('after the slot of key a has left, a read of %s has the outcome %s', (keys, expected) => {
  const world = shardWith({ gone: ['a'] })
  let refused: ErrorCode | null = null
  const noted = (code: ErrorCode): void => void (refused = code)
  world.shard.read({ keys: keys.map(bytes), answers: () => {}, refused: noted })
  expect(refused ?? world.taken.join()).toBe(expected)
})
