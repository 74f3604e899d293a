// A client's session in the reference model.
import type { Answer } from '@quorate/protocol'

export interface ModelSession {
  ackedUpTo: number
  lastUse: number
  answers: Record<number, Answer>
}
