// Finds out whether a stored entry exists for a write. Unlike a read, a write counts an entry of another scope as existing,
// because its owners may still read it (docs/internals/tags.md, "Conditions").
import {
  decodeTaggedValue,
  isPlaceholder,
  KEEPS_TAG_HEADER,
  outcomeOfValue,
  type Position,
  type Value,
  withoutWindow,
} from '@quorate/protocol'
import { existed } from './answer-decoder.ts'
import type { Duration } from './api/duration.ts'
import { IN_DATABASE } from './api/in-database.ts'
import type { Key, OperationOptions, SetOptions } from './api/options.ts'
import type { QuorateCacheOptions } from './cache-options.ts'
import type { ReadBody } from './calls/operation-body.ts'
import type { AnswerMapper } from './dispatch/user-call.ts'
import { DELETED_TAGS_CHECK_MS } from './limits.ts'
import type { TaggedReads } from './tagged-reads.ts'

type Options = OperationOptions<Duration> & Pick<SetOptions, 'allowStale'>

export interface Presence {
  /** The version of the stored entry; 0 if there is none. */
  readonly version: number
  readonly isVisible: boolean
  readonly position: Position
}

const headerRead: ReadBody = { op: 'get', how: null, isNear: false, isHeaderRead: true }

export class TaggedPresence {
  readonly #options: QuorateCacheOptions
  readonly #reads: TaggedReads

  constructor(options: QuorateCacheOptions, reads: TaggedReads) {
    this.#options = options
    this.#reads = reads
  }

  /** Reads the key's header, and checks its tags. With `allowStale`, a softly invalidated entry is visible. */
  read(key: Key, options: Options): Promise<Presence> {
    const { clientOperations, calls, database } = this.#options
    const map: AnswerMapper<Promise<Presence>> = async (
      { result, position },
      _age,
      _cached,
      _own,
      deadlineAt,
    ) => {
      calls.links.corrections.recount(
        outcomeOfValue(result.type === 'entry' ? result.value : null),
        'nothing',
      )
      if (result.type !== 'entry') return { version: 0, isVisible: false, position }
      const value = withoutWindow(result, position.t)?.value
      const isVisible = value !== undefined && (await this.#isVisible(value, options, deadlineAt))
      return { version: result.version, isVisible, position }
    }
    // The repeat of a failed removal was sent ahead of the write. A read that waited for it would start behind the write's own place.
    const own = database === undefined ? options : { [IN_DATABASE]: database, ...options }
    return clientOperations.run(key, headerRead, own, map).then((presence) => presence)
  }

  /** Maps the answer to an unconditional `del`. The entry is gone either way, so a check that fails or is slow counts it as existing. */
  readonly existed: AnswerMapper<boolean | Promise<boolean>> = (
    answer,
    _age,
    _cached,
    options = {},
    deadlineAt = Infinity,
  ) => {
    const { result } = answer
    // A check could write the state of tags again, which a flush at the Redis port has just deleted.
    if (result.type !== 'deleted' || result.header === undefined || KEEPS_TAG_HEADER in this.#options.codec)
      return existed(answer)
    const until = Math.min(deadlineAt, this.#options.runtime.clock.monotonicMs() + DELETED_TAGS_CHECK_MS)
    return this.#isVisible(result.header, options, until).catch(() => true)
  }

  async #isVisible(value: Value, options: Options, deadlineAt: number | undefined): Promise<boolean> {
    if (value.type === 'integer') return true
    if (isPlaceholder(value.bytes)) return false
    const tagged = decodeTaggedValue(value.bytes)
    return tagged === null || !(await this.#reads.isInvalidated(tagged, options, deadlineAt))
  }
}
