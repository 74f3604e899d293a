// The rest of a heartbeat, besides the groups that it is about, for tests that do not care.
import type { PairHeartbeat } from '@quorate/protocol'

export const plainBeat: Omit<PairHeartbeat, 'type' | 'setNumber' | 'sequence' | 'ledSet' | 'commits'> = {
  answers: 0,
  answersBoot: 0,
  syncedLog: 0,
  wallMs: 0,
  confirmedAge: 0,
  allowsDelayedAck: false,
  confirms: false,
  idle: false,
}
