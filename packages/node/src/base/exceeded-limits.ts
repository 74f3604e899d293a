// Counts and logs the Redis commands of this node's clients that have exceeded a limit. Libraries often swallow these errors, so an
// operator would otherwise see only a queue that no longer moves.
import { limitNames } from '@quorate/redis-commands'
import type { NodeContext } from './context.ts'
import type { ExceededLimit } from '../status.ts'

/** A worker may repeat a refused command thousands of times a second, so each limit is logged at most once a minute. */
const LOG_INTERVAL_MS = 60_000

interface Tally {
  readonly count: number
  readonly command: string
  readonly database: number
  readonly lastAt: number
  readonly loggedAt: number
}

export class ExceededLimits {
  readonly #deps: Pick<NodeContext, 'now' | 'event'>
  readonly #byLimit = new Map<string, Tally>()

  constructor(deps: Pick<NodeContext, 'now' | 'event'>) {
    this.#deps = deps
  }

  /** The limits that have been exceeded since the node started. */
  get status(): ExceededLimit[] {
    const now = this.#deps.now()
    return [...this.#byLimit].map(([limit, { count, command, database, lastAt }]) => ({
      limit,
      count,
      command,
      database,
      lastMsAgo: Math.round(now - lastAt),
    }))
  }

  /** Every limit has a count, so that a query of its rate also sees the first error. */
  get metrics(): Record<string, number> {
    return Object.fromEntries(limitNames.map((limit) => [limit, this.#byLimit.get(limit)?.count ?? 0]))
  }

  record(
    { limit, command, database }: Pick<ExceededLimit, 'limit' | 'command' | 'database'>,
    error: string,
  ): void {
    const now = this.#deps.now()
    const { count: earlier = 0, loggedAt = -Infinity } = this.#byLimit.get(limit) ?? {}
    const count = earlier + 1
    const isLogged = now - loggedAt >= LOG_INTERVAL_MS
    this.#byLimit.set(limit, { count, command, database, lastAt: now, loggedAt: isLogged ? now : loggedAt })
    if (isLogged) this.#deps.event({ code: 'redis_limit_exceeded', limit, command, database, count, error })
  }
}
