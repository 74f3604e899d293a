// Decides what a command must wait for in its pipeline (docs/internals/redis-port.md, "Order").
import { isPinnedDatabase, prefixOf } from '@quorate/commands'
import { limits, slotOf } from '@quorate/protocol'
import { commonSlotOf, storedKeysOf } from '../cluster/slots.ts'
import { mayTakeSteps } from '../commands/pubsub.ts'
import type { ClientState, Request } from '../context.ts'
import { Job } from './pipeline.ts'

/**
 * Each argument of a pub/sub command counts as this many extra bytes towards the pipeline's byte limit. This keeps a pipeline from starting
 * more than about a thousand subscriptions at a time.
 */
const ARGUMENT_COST_BYTES = 4_096

export function jobOf(request: Request, { queue, database }: ClientState): Job {
  const { argv, keys, definition } = request
  // Between MULTI and EXEC, commands must be handled strictly in the order that the client sent them.
  if (queue !== null || definition === undefined) return new Job(request, null, null)
  if (definition.pubsub !== undefined) {
    const bytes = mayTakeSteps(argv) ? Infinity : request.bytes + argv.length * ARGUMENT_COST_BYTES
    return new Job(request, null, { name: definition.pubsub, bytes })
  }
  if (
    !definition.fitsProgram ||
    keys.length > limits.sectionCommands ||
    definition.mayBlock?.(request.args) === true
  )
    return new Job(request, null, null)
  if (isPinnedDatabase(database)) return new Job(request, slotOf(prefixOf(database)), null, true)
  const key = keys.length === 1 ? (keys[0]?.toString('latin1') ?? null) : null
  if (definition.prefersNative) return new Job(request, key, null)
  // A script may use any key of its slot.
  if (key !== null && definition.isReadOnly && definition.script === undefined)
    return new Job(request, key, null, true)
  const slot = commonSlotOf(storedKeysOf(request, database))
  const job = new Job(request, slot, null, slot !== null)
  job.rank = definition.pushRank ?? 0
  return job
}
