// Checks one connection's programs, and passes them to their shards (docs/internals/programs.md).
import {
  type Answer,
  type ChannelMessage,
  type ClientRequest,
  decodeBundle,
  LEVEL_MIN,
  slotOf,
} from '@quorate/protocol'
import type { Rejection } from '../../base/overloads.ts'
import type { ProgramCaller, ProgramRequest, Requester } from '../../base/requests.ts'
import type { HotKeySampler } from '../../observability/hot/hot-key-sampler.ts'
import { type Caller, mayRead, mayWrite } from '../../access/caller.ts'
import { mayPublish } from '../../access/channel-rights.ts'
import type { ServedShard, Service } from '../service.ts'
import { isTooFarAhead } from './admit-write.ts'
import type { ClientActivity } from './client-activity.ts'
import type { Outbox } from './outbox.ts'
import { timeOf } from './read-request.ts'
import type { Responder } from './responder.ts'
import type { SessionOwnership } from './session-ownership.ts'
import type { SlotHints } from './slot-hints.ts'

/** Matching channels against patterns cannot yield, so one program may spend only this long on it. */
const MATCHING_MS_MAX = 50

export interface ProgramConnection {
  readonly service: Service
  readonly hot: Pick<HotKeySampler, 'counts'>
  readonly sessions: SessionOwnership
  readonly outbox: Outbox
  readonly activity: ClientActivity
  readonly hints: SlotHints | null
  readonly logDenial: (caller: Caller, right: 'read' | 'write') => void
}

export function beginProgram(
  given: Extract<ClientRequest, { type: 'program' }>,
  caller: Caller,
  shard: ServedShard,
  end: Responder,
  { service, hot, sessions, outbox, activity, hints, logDenial }: ProgramConnection,
): void {
  const { requestId } = given
  const { group, attempt, key, body, isLarge = false } = given.section
  const { leaderTime } = shard
  if (!caller.rights.has(attempt === null ? 'read' : 'write')) return end.denied()
  if (leaderTime === null) return end.refused('NOT_LEADER')
  const bundle = isLarge ? null : decodeBundle(body)
  hot.counts?.read(bundle?.map((one) => one.key) ?? [key])
  const waiter = attempt === null ? end.waiter : undefined
  const program: ProgramRequest = {
    waiter,
    key,
    slot: slotOf(key),
    body,
    caller: new ProgramRights(caller, service, logDenial),
    stopwatch: activity.newStopwatch(),
    bundle: bundle?.map((one) => ({
      slot: slotOf(one.key),
      body: one.body,
      caller: new ProgramRights(caller, service, logDenial),
      stopwatch: activity.newStopwatch(),
      followsPrevious: one.followsPrevious,
      isSkipped: one.isSkipped,
    })),
    reportsVersions: given.section.reportsVersions === true && bundle === null,
    usedKeys: [],
    blockedUntil: null,
  }
  const refused = (code: Rejection): void => {
    if (code === 'MOVED') hints?.refused(group, given)
    end.refused(code)
  }
  const answers = (untimed: readonly Answer[]): void => {
    const all = untimed.map((one) => activity.withWork(one, program.bundle ?? [program]))
    const overload = attempt === null && !isLarge ? outbox.reserve(all) : null
    if (overload !== null) return refused(overload)
    hints?.answered(group, given, all)
    end.reply(
      { type: 'answers', requestId, leaderTime: timeOf(shard), answers: all },
      program.blockedUntil !== null,
    )
  }
  if (attempt === null && !isLarge)
    return shard.read({ keys: [key], program, answers, refused, waiter }, null)
  const requester: Requester = {
    answers,
    refused,
    open: (code) => end.reply({ type: 'open', requestId, code, leader: service.leaderHint(group) }),
  }
  if (attempt === null) return shard.runLargeProgram(program, null, requester)
  if (!service.hasLevel(LEVEL_MIN)) return refused('not_ready')
  if (isTooFarAhead(attempt.notAfter, leaderTime))
    return end.reply({ type: 'refused', requestId, code: 'LATE', leader: null, leaderTime })
  if (!sessions.mayUse(attempt.session, caller)) return refused('SESSION_EXPIRED')
  if (isLarge) shard.runLargeProgram(program, attempt, requester)
  else shard.runProgram(program, attempt, requester)
}

class ProgramRights implements ProgramCaller {
  readonly #caller: Caller
  readonly #service: Service
  /** Logs a denied access. It is set to null after the first call, because a script can be denied a million times. */
  #logDenial: ProgramConnection['logDenial'] | null
  #matchingMs = 0

  constructor(caller: Caller, service: Service, logDenial: ProgramConnection['logDenial']) {
    this.#caller = caller
    this.#service = service
    this.#logDenial = logDenial
  }

  get mayUseAllKeys(): boolean {
    const { rights, prefixes } = this.#caller
    return prefixes === null && rights.has('read') && rights.has('write')
  }

  may(access: 'read' | 'write', key: Uint8Array): boolean {
    if (access === 'read' ? mayRead(this.#caller, [key]) : mayWrite(this.#caller, key)) return true
    this.#logDenial?.(this.#caller, access)
    this.#logDenial = null
    return false
  }

  receivers(message: ChannelMessage): number | null | 'tooSlow' {
    if (!mayPublish(this.#caller, message.channel)) return null
    const service = this.#service
    const start = service.now() - this.#matchingMs
    for (const counting = service.countReceivers(message); this.#matchingMs < MATCHING_MS_MAX;) {
      const step = counting.next()
      this.#matchingMs = service.now() - start
      if (step.done === true) return step.value
    }
    return 'tooSlow'
  }
}
