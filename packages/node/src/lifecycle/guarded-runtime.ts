// Catches exceptions in all timer and socket callbacks. Such an exception means a broken invariant, so the node halts, but the embedding
// program keeps running.
import { asError, type ConnectionHandlers, type Network, type Runtime, type Timers } from '@quorate/runtime'

/** Returns a function that calls `work`, and lets no exception escape. */
export type Guard = <Argument = void>(work: (argument: Argument) => void) => (argument: Argument) => void

export function guardWith(failed: (error: Error) => void): Guard {
  return (work) => (argument) => {
    try {
      work(argument)
    } catch (error) {
      failed(asError(error))
    }
  }
}

function guardedTimers(timers: Timers, guard: Guard): Timers {
  return {
    after: (delayMs, callback) => timers.after(delayMs, guard(callback)),
    endOfTurn: (callback) => timers.endOfTurn(guard(callback)),
  }
}

export function guardedNetwork(network: Network, guard: Guard): Network {
  const guarded = (handlers: ConnectionHandlers): ConnectionHandlers => ({
    opened: guard(() => handlers.opened?.()),
    frame: guard((bytes) => handlers.frame(bytes)),
    receiving: guard(() => handlers.receiving?.()),
    closed: guard((reason) => handlers.closed(reason)),
  })
  return {
    dial: (address, handlers) => network.dial(address, guarded(handlers)),
    listen: (address, accept) => network.listen(address, (connection) => guarded(accept(connection))),
  }
}

export function guardedRuntime(runtime: Runtime, guard: Guard): Runtime {
  const { clock, random, disk, effort, memory, machineBoot, counterStart, acceptPriority } = runtime
  return {
    clock,
    random,
    disk,
    counterStart,
    acceptPriority,
    timers: guardedTimers(runtime.timers, guard),
    network: guardedNetwork(runtime.network, guard),
    ...(effort === undefined ? {} : { effort }),
    ...(memory === undefined ? {} : { memory }),
    ...(machineBoot === undefined ? {} : { machineBoot }),
  }
}
