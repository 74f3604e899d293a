// The layout of the membership change requests that are sent over a client connection.
import { converted, type Layout, list, natural, oneOf, record, refuse, u32 } from '../bytes/msgpack-layout.ts'
import type { AdminRequest } from './client-frame.ts'
import { name } from '../frame/fields.ts'
import { limits } from '../limits.ts'

/** Every request travels with all four fields. A field that the action does not use must be 0 or empty. */
export const adminRequest: Layout<AdminRequest> = converted(
  record({
    action: oneOf(['assign', 'cancel', 'remove']),
    group: u32,
    change: natural,
    nodes: list(name, 0, limits.configurationReplicas),
  }),
  (request: AdminRequest) => {
    if (request.action === 'assign') return { ...request, change: 0 }
    if (request.action === 'cancel') return { ...request, nodes: [] }
    return { action: request.action, group: 0, change: 0, nodes: [request.node] }
  },
  ({ action, group, change, nodes }): AdminRequest => {
    const [node] = nodes
    if (action === 'assign' && change === 0) return { action, group, nodes }
    if (action === 'cancel' && node === undefined) return { action, group, change }
    if (action === 'remove' && node !== undefined && nodes.length === 1 && group === 0 && change === 0)
      return { action, node }
    return refuse(`invalid fields for the admin action ${action}`, 'request')
  },
)
