// Makes a write pin its entry. The shard would evict an unpinned entry, even from a database whose policy is `noeviction`.
import { type CommandBody, isPlaceholder, type TransactionChange } from '@quorate/protocol'
import type { OperationBody } from '../calls/operation-body.ts'

export function pinnedBody(body: OperationBody): OperationBody {
  if (body.op === 'get') return body
  if (!('before' in body)) return pinned(body)
  return { ...pinned(body), before: { commands: body.before.commands.map(pinned), answers: [] } }
}

function pinned<Write extends CommandBody | TransactionChange>(write: Write): Write {
  switch (write.op) {
    case 'set':
      // A fill lease stays evictable, so that a full database does not keep loaders from running.
      return write.value.type === 'bytes' && isPlaceholder(write.value.bytes)
        ? write
        : { ...write, evict: false }
    case 'incr':
    case 'limit':
      return { ...write, evict: false }
    case 'transact':
      return { ...write, changes: write.changes.map(pinned) }
    case 'check':
    case 'del':
    case 'persist':
    case 'touch':
      return write
  }
}
