// The `node:diagnostics_channel` channels that tracers subscribe to. Without a subscriber, each costs one check per call or operation.
import { channel, type Channel, tracingChannel, type TracingChannel } from 'node:diagnostics_channel'
import type { CallTrace, CommandTrace } from './traces.ts'

/** Traces every call of the application, on `tracing:quorate:call:start` and the related channels. */
export const callChannel: TracingChannel<CallTrace> = tracingChannel<CallTrace>('quorate:call')
/** Traces every operation, on `tracing:quorate:command:start` and the related channels. */
export const commandChannel: TracingChannel<CommandTrace> = tracingChannel<CommandTrace>('quorate:command')
/** Publishes the `ready` and `reconnecting` events. */
export const connectChannel: Channel = channel('quorate:connect')
export const retryChannel: Channel = channel('quorate:retry')
export const topologyChannel: Channel = channel('quorate:topology')
export const leaderChannel: Channel = channel('quorate:leader')
