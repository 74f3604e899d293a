// Finds the jobs that only produce a reply, and may therefore end when nobody reads it (docs/correctness.md, rule 54).
import type { Context, PortRequest } from '../context.ts'
import type { Job } from './job.ts'

/** A read in a transaction that also writes or publishes does not count, because its failure could split the transaction. */
export const isReadJob = ({ request, transaction }: Job): boolean =>
  transaction === null ? isRead(request) : transaction.commands.every(isRead)

const isRead = ({ definition }: PortRequest): boolean =>
  definition?.isReadOnly === true && definition.pubsub === undefined

const readContexts = new WeakMap<Context, Context>()

/** Returns the context for read jobs. Other jobs must not get it: the dispatcher would start them again after each abort. */
export function readContextOf(context: Context): Context {
  let own = readContexts.get(context)
  if (own === undefined) readContexts.set(context, (own = { ...context, isUnwanted: context.isUnread }))
  return own
}
