// Declares a command on collections in one line.
import type { Reply } from '@quorate/protocol'
import type { CommandSpec, KeyCommand } from '../command.ts'
import { type CollectionHost, withHost } from './host.ts'

export type Handler = (args: readonly Buffer[], host: CollectionHost) => Reply

/** A number is the index of the only key. */
type Keys = number | NonNullable<CommandSpec['keys']>

const ARGUMENT_WORK = 0.3

/** `min` and `max` bound the number of arguments. */
export const writing = (min: number, max: number, handler: Handler, keys: Keys = 0): KeyCommand => ({
  arguments: [min, max],
  ...(typeof keys === 'number' ? { keyAt: keys } : { keys }),
  run: (args, context) =>
    withHost(context, (host) => {
      host.charge(args.length * ARGUMENT_WORK)
      return handler(args, host)
    }),
})

export const reading = (min: number, max: number, handler: Handler, keys: Keys = 0): KeyCommand => ({
  ...writing(min, max, handler, keys),
  isReadOnly: true,
})
