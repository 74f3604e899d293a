// The calls on a sorted set, as Redis commands.
import { KeySet, PairsReply, type Reply } from '@quorate/protocol'
import { argumentInvalid } from '../api/argument-invalid.ts'
import type { MemberWithScore, RankOptions, ScoreRangeOptions, SortedSet } from '../api/collections.ts'
import type { Duration } from '../api/duration.ts'
import { checkedFlag, checkedLimit } from '../api/options.ts'
import { nameWord, pairsIn, rangeWords, scoreWord } from './arguments.ts'
import type { CollectionRunner, CollectionTarget } from './collection-call.ts'
import { CollectionHandle, PageSize } from './collection-handle.ts'
import { countIn, isPositive, listIn, nameIn, scoreIn, unexpected } from './replies.ts'

/** An empty range is a plain array. */
const membersIn = (reply: Reply): MemberWithScore[] =>
  reply instanceof PairsReply
    ? reply.pairs.map(([member, score]) => ({ member: nameIn(member), score: scoreIn(score) }))
    : listIn(reply).map(unexpected)

const isReversed = (options: RankOptions<Duration> | undefined): boolean =>
  checkedFlag(options?.reverse ?? false, 'reverse')

const comesAfter = (one: MemberWithScore, other: MemberWithScore): boolean =>
  one.score === other.score
    ? Buffer.compare(Buffer.from(one.member), Buffer.from(other.member)) > 0
    : one.score > other.score

export class SortedSetHandle extends CollectionHandle<MemberWithScore> implements SortedSet {
  constructor(target: CollectionTarget, runner: CollectionRunner) {
    super('sortedSet', target, runner)
  }

  withRunner(runner: CollectionRunner): SortedSetHandle {
    return new SortedSetHandle(CollectionHandle.targetOf(this), runner)
  }

  add(member: string, score: number, options?: unknown): Promise<boolean> {
    return this.runner.run('sortedSet.add', options, () =>
      this.call(
        'addition',
        this.command('zadd', [scoreWord(score, 'a score'), nameWord(member, 'member')]),
        isPositive,
      ),
    )
  }

  addMany(members: Iterable<readonly [string, number]>, options?: unknown): Promise<number> {
    return this.runner.run('sortedSet.addMany', options, () => {
      const pairs = pairsIn(members, "addMany([['ada', 3], ['bob', 1]])")
      return this.additions(
        'zadd',
        pairs.flatMap(([member, score]) => [scoreWord(score, 'a score'), nameWord(member, 'member')]),
      )
    })
  }

  incr(member: string, by = 1, options?: unknown): Promise<number> {
    return this.runner.run('sortedSet.incr', options, () =>
      this.call(
        'addition',
        this.command('zincrby', [scoreWord(by, 'the increment'), nameWord(member, 'member')]),
        scoreIn,
      ),
    )
  }

  del(member: string, options?: unknown): Promise<boolean> {
    return this.runner.run('sortedSet.del', options, () =>
      this.call('removal', this.command('zrem', [nameWord(member, 'member')]), isPositive),
    )
  }

  score(member: string, options?: unknown): Promise<number | undefined> {
    return this.runner.run('sortedSet.score', options, () =>
      this.call('read', this.command('zscore', [nameWord(member, 'member')]), (reply) =>
        reply === null ? undefined : scoreIn(reply),
      ),
    )
  }

  rank(member: string, options?: RankOptions<Duration>): Promise<number | undefined> {
    return this.runner.run('sortedSet.rank', options, () => {
      const command = this.command(isReversed(options) ? 'zrevrank' : 'zrank', [nameWord(member, 'member')])
      return this.call('read', command, (reply) => (reply === null ? undefined : countIn(reply)))
    })
  }

  range(start: number, stop: number, options?: RankOptions<Duration>): Promise<MemberWithScore[]> {
    return this.runner.run('sortedSet.range', options, () => {
      const command = this.command(isReversed(options) ? 'zrevrange' : 'zrange', [
        ...rangeWords(start, stop),
        'withscores',
      ])
      return this.call('read', command, membersIn)
    })
  }

  rangeByScore(min: number, max: number, options?: ScoreRangeOptions<Duration>): Promise<MemberWithScore[]> {
    return this.runner.run('sortedSet.rangeByScore', options, () => {
      const [low, high, limit] = [scoreWord(min, 'min'), scoreWord(max, 'max'), checkedLimit(options?.limit)]
      // Redis takes the higher score first for a reversed range, and would answer the other order with nothing.
      if (min > max && isReversed(options))
        throw argumentInvalid('min must not exceed max', 'pass min first, also with reverse')
      const rest = ['withscores', 'limit', '0', limit === Infinity ? '-1' : String(limit)]
      const command = isReversed(options)
        ? this.command('zrevrangebyscore', [high, low, ...rest])
        : this.command('zrangebyscore', [low, high, ...rest])
      return this.call('read', command, membersIn)
    })
  }

  /**
   * Each page begins at the score of the last member, because ranks change with every write. Among the members of that score it skips by
   * position. The page then has to begin at or before the last member, or it might have skipped too many. The members
   * are remembered, because a loop that raises scores would otherwise meet them again, for ever.
   */
  async *[Symbol.asyncIterator](): AsyncIterator<MemberWithScore> {
    const size = new PageSize()
    let last = null as MemberWithScore | null
    let skipped = 0
    const seen = new KeySet<string>()
    for (;;) {
      const from: MemberWithScore | null = last
      const range = [
        scoreWord(from?.score ?? -Infinity, 'min'),
        'inf',
        'withscores',
        'limit',
        String(skipped),
      ]
      const page = await size.fitting((count) =>
        this.page(this.command('zrangebyscore', [...range, String(count + 1)]), membersIn),
      )
      const fresh: MemberWithScore[] = from === null ? page : page.filter((one) => comesAfter(one, from))
      if (skipped > 0 && fresh.length === page.length) {
        skipped = Math.max(0, skipped - size.count)
        continue
      }
      for (const { member, score } of fresh) {
        if (seen.has(member)) continue
        seen.add(member)
        yield { member, score }
      }
      if (page.length <= size.count) return
      last = fresh.at(-1) ?? from
      const score: number | undefined = last?.score
      skipped = (score === from?.score ? skipped : 0) + page.filter((one) => one.score === score).length - 1
      size.adapt(page.map(({ member }) => member))
    }
  }
}
