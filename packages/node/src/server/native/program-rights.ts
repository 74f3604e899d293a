// Checks what one program may do with its client's token (docs/internals/programs.md).
import type { ChannelMessage } from '@quorate/protocol'
import type { ProgramCaller } from '../../base/requests.ts'
import { type Caller, mayRead, mayWrite } from '../../access/caller.ts'
import { mayPublish } from '../../access/channel-rights.ts'
import type { Service } from '../service.ts'

/** Matching channels against patterns cannot yield, so one program may spend only this long on it. */
const MATCHING_MS_MAX = 50

type LogDenial = (caller: Caller, right: 'read' | 'write') => void

export class ProgramRights implements ProgramCaller {
  readonly #caller: Caller
  readonly #service: Service
  /** Logs a denied access. It is set to null after the first call, because a script can be denied a million times. */
  #logDenial: LogDenial | null
  #matchingMs = 0

  constructor(caller: Caller, service: Service, logDenial: LogDenial) {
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
