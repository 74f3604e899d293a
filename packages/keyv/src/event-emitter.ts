// Node's EventEmitter with a type of our own, so that the published declarations compile without @types/node.
import { EventEmitter as NodeEventEmitter } from 'node:events'

// oxlint-disable-next-line typescript/no-explicit-any -- Programs rely on Node's type, which lets a listener take any arguments.
type Listener = (...args: any[]) => void
type EventName = string | symbol

/** The methods of Node's `EventEmitter`. */
export interface EventEmitter {
  addListener(name: EventName, listener: Listener): this
  on(name: EventName, listener: Listener): this
  once(name: EventName, listener: Listener): this
  prependListener(name: EventName, listener: Listener): this
  prependOnceListener(name: EventName, listener: Listener): this
  off(name: EventName, listener: Listener): this
  removeListener(name: EventName, listener: Listener): this
  removeAllListeners(name?: EventName): this
  emit(name: EventName, ...args: unknown[]): boolean
  eventNames(): EventName[]
  listeners(name: EventName): Listener[]
  rawListeners(name: EventName): Listener[]
  listenerCount(name: EventName, listener?: Listener): number
  getMaxListeners(): number
  setMaxListeners(count: number): this
}

export const EventEmitter = NodeEventEmitter as new () => EventEmitter
