// The interface between programs and the hosts that run them.
import type { ChannelMessage, Effect, ProgramEntry } from '@quorate/protocol'

export interface ProgramHost {
  readonly now: number
  readonly slot: number
  readonly isReadOnly: boolean
  readonly pageBytes: number
  readonly collectionBytesMax: number
  random(): number
  read(key: Uint8Array): ProgramEntry | null
  may(access: 'read' | 'write', key: Uint8Array): boolean
  receivers(message: ChannelMessage): number | null
}

export interface ProgramOutcome {
  readonly reply: Uint8Array
  readonly effects: readonly Effect[]
  readonly removesFirst: boolean
  readonly work: number
  readonly blocks?: true
}

/** No format of programs is defined yet, so every program does nothing. */
export class ProgramRunner {
  *run(_body: Uint8Array, _host: ProgramHost): Generator<void, ProgramOutcome> {
    yield* []
    return { reply: new Uint8Array(0), effects: [], removesFirst: false, work: 1 }
  }
}
