// Decides whether a write can be sent while earlier writes of its keys are unfinished. These functions change nothing.
//
// A write is sent in one of three cases: all earlier writes of its keys have ended; it follows the last of them on one connection and in
// one session, and names it as its predecessor; or they were abandoned, and its section acknowledges them. Otherwise the client holds it.
import type { GroupId } from '@quorate/protocol'
import { BundledCall } from './bundled-call.ts'
import type { Call, Destination } from './call.ts'
import type { Abandoned, Session } from './session.ts'
import { isDropped } from './write-window.ts'
import { WritePlace } from './key-queue.ts'

type Write = WritePlace<Call>

/** `send` names the session in which the write must be sent, and the place for which it waits if it cannot get into that session. */
export type OrderVerdict =
  | { readonly type: 'free' }
  | { readonly type: 'hold'; readonly place: Write }
  | { readonly type: 'send'; readonly place: Write; readonly session: Session; readonly predecessor: number }

/** Where the write's next attempt would go. */
interface Route {
  readonly group: GroupId
  destination(): Destination
}

const free: OrderVerdict = { type: 'free' }
const hold = (place: Write): OrderVerdict => ({ type: 'hold', place })

/** `first` is the call's place in the queue of its first key. `now` is the monotonic time in ms. */
export function verdictFor(call: Call, first: Write, route: Route, now: number): OrderVerdict {
  let nearest: Write | null = null
  let fence: Extract<OrderVerdict, { type: 'send' }> | null = null
  for (let own: Write | null = first; own !== null; own = own.sibling) {
    let hasFound = false
    for (let place = earlierThan(own, own); place !== null; place = earlierThan(place, own)) {
      const { abandoned, call: write } = place
      if (abandoned !== null) {
        if (call.kind === 'read' || now >= abandoned.until || abandoned.session.hasEnded) continue
        if (!canAcknowledge(abandoned, route.group, fence?.session)) return hold(place)
        fence = { type: 'send', place, session: abandoned.session, predecessor: 0 }
      } else if (write === null || !isDropped(write)) {
        // The `incr` or `limit` that was found already comes after this write.
        if (hasFound && place.kind !== 'commuting') break
        // A command can name only one predecessor, so it waits until no second one is left.
        if (nearest !== null && nearest.call !== write) return hold(nearest)
        if (write === null || call.kind === 'read') return hold(place)
        nearest = place
        hasFound = true
        if (place.kind !== 'commuting') break
      }
    }
  }
  const earlier = nearest?.call ?? null
  if (nearest === null || earlier === null) return fence ?? free
  if (!hasRoom(call) && joinsSameQueue(call, earlier, route.group)) return free
  if (call instanceof BundledCall && nearest === first.previous && call.seriesToJoin() !== null) return free
  const { session } = earlier
  if (session === null || (fence?.session ?? session) !== session || !canFollow(call, earlier, route))
    return hold(nearest)
  return { type: 'send', place: nearest, session, predecessor: earlier.sequence + earlier.commands - 1 }
}

/** Returns the next place before `place` that the write of `own` must not overtake. */
const earlierThan = (place: Write, own: Write): Write | null =>
  own.kind === 'commuting' ? place.previousBarrier() : place.previous

/** Whether the write's section can tell the shard never to execute the abandoned write. It has only one session. */
const canAcknowledge = (
  { session, sequence }: Abandoned,
  group: GroupId,
  wanted: Session = session,
): boolean =>
  session.id.group === group && !session.expired && session.ackedUpTo >= sequence && wanted === session

const hasRoom = ({ window, queueEntry }: Call): boolean => window !== null && queueEntry === null

/** Whether the write will wait behind the earlier one in their shard's window. Holding it would cost a further pass through that queue. */
const joinsSameQueue = (call: Call, { queueEntry, window }: Call, group: GroupId): boolean =>
  call.needsRoom && queueEntry?.isInBatchWindow === false && window?.group === group

/** Whether the earlier write is ahead on the connection. Large values and collections need programs, which cannot name a predecessor. */
function canFollow(call: Call, { op, request, place }: Call, route: Route): boolean {
  if (call.op === 'program' || op === 'program') return false
  if (place instanceof WritePlace && place.willBeRefused) return false
  return (
    request?.destination === route.destination() && request.group === route.group && request.state !== 'over'
  )
}
