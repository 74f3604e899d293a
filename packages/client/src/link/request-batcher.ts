// Batches calls to one node into requests, until the event loop turn ends or the handshake completes.
import type { GroupId, RelaxedRead } from '@quorate/protocol'
import { type Call, type Destination, Request } from '../calls/call.ts'
import type { Session } from '../calls/session.ts'

export class RequestBatcher {
  readonly #destination: Destination
  #requests: Request[] = []
  /**
   * The latest request for each batching key (see `kindOf`). Writes are batched by session and `settles`, and reads by group and
   * consistency.
   */
  #newest = new Map<Session | GroupId | string, Request>()

  constructor(destination: Destination) {
    this.#destination = destination
  }

  get isEmpty(): boolean {
    return this.#requests.length === 0
  }

  get requests(): readonly Request[] {
    return this.#requests
  }

  /** Adds the call to the newest request of its kind, or to a new one. Commands of one session keep their order. */
  add(call: Call, group: GroupId, settles: boolean): Request {
    const isAlone = call.kind === 'open' || call.isUnbatched
    const kind = kindOf(call, group, settles)
    const newest = isAlone ? undefined : this.#newest.get(kind)
    if (
      newest !== undefined &&
      newest.group === group &&
      newest.canFit(call) &&
      this.#keepsOrder(call, newest)
    ) {
      newest.join(call)
      return newest
    }
    const request = new Request(this.#destination, group, call, settles)
    request.join(call)
    this.#requests.push(request)
    // After an unbatched call, start a new batch, so that later calls cannot overtake it.
    if (isAlone) this.#newest.delete(kind)
    else this.#newest.set(kind, request)
    return request
  }

  /** The predecessor may be in a later request of another kind, which the call must not overtake. */
  #keepsOrder({ predecessor, session }: Call, request: Request): boolean {
    return predecessor === 0 || this.#requests.findLast((one) => one.session === session) === request
  }

  /** Empties the batcher, and returns the requests that still contain calls. */
  take(): Request[] {
    const requests = this.#requests.filter(({ calls }) => calls.length > 0)
    this.#requests = []
    // A new map takes a sixth of the time that `clear` takes.
    this.#newest = new Map()
    return requests
  }
}

/** Returns the batching key. Calls with equal keys can be sent in one request. */
function kindOf(call: Call, group: GroupId, settles: boolean): Session | GroupId | string {
  const { session, how, near } = call
  if (session !== null) {
    if (settles) return `${session.id.group}.${session.id.version} settles`
    // A shard whose quota for pinned entries is full refuses the whole request. Batch the unpinned writes separately on retry, so that they
    // are not refused again.
    return call.overloadCount > 0 && !call.pins
      ? `${session.id.group}.${session.id.version} unpinned`
      : session
  }
  const kind = how === null ? group : readKindOf(group, how)
  if (call.isHeaderRead) return `${kind} header`
  return near === null ? kind : `${kind} near ${near.remembers}`
}

const readKindOf = (group: GroupId, how: RelaxedRead): string =>
  how.consistency === 'lease' ? `${group} lease` : `${group} stale ${String(how.maxAge)}`
