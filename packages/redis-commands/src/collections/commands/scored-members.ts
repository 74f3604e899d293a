// Helpers shared by the sorted set commands.
import { DoubleReply, PairsReply, type Reply } from '@quorate/protocol'
import type { EventName } from '../../event-names.ts'
import { Collection } from '../collection.ts'
import type { CollectionHost } from '../host.ts'
import { formatScore } from '../score.ts'
import { type ScoredMember, RedisSortedSet } from '../sorted-set.ts'
import { NO_BYTES } from '../../formats/page.ts'

const FORMAT_WORK = 1.5

/** The sum of the charges for adding one short member to both trees of a sorted set. */
export const ADDED_MEMBER_WORK = 3

export const openSortedSet = (host: CollectionHost, key: Buffer = NO_BYTES): RedisSortedSet =>
  new RedisSortedSet(Collection.open(host, key, 'zset'))

export const scoreReply = (score: number | null): Reply =>
  score === null ? null : new DoubleReply(formatScore(score))

export const pairOf = ({ name, score }: ScoredMember): [Buffer, Reply] => [name, scoreReply(score)]

export function membersReply(
  host: CollectionHost,
  members: readonly ScoredMember[],
  hasScores: boolean,
): Reply {
  if (!hasScores) return members.map(({ name }) => name)
  host.charge(members.length * FORMAT_WORK)
  return new PairsReply(members.map(pairOf))
}

/** Replaces the key, whatever its type, by a sorted set of these members. Returns their number. */
export function storeMembers(
  host: CollectionHost,
  key: Buffer,
  members: readonly ScoredMember[],
  event: EventName,
): number {
  host.expectWork(members.length * ADDED_MEMBER_WORK)
  const set = new RedisSortedSet(Collection.replace(host, key, 'zset'))
  set.set(members)
  set.collection.save()
  host.notifyStored(key, event, set.length)
  return set.length
}
