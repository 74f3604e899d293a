// Turns an event of a node's log into a sentence, whose subject is the node.
import { humanBytes, type LoggedEvent } from '@quorate/inspection/browser'
import { groupName } from './format.ts'

/** Long lines are truncated, because some events list every address that was tried. */
const LINE_LENGTH_MAX = 160

/** Describes every event of a healthy cluster in plain English. A rare fault is named by its code, with all its fields. */
export function describeEvent(event: LoggedEvent): string {
  const sentence = Object.hasOwn(sentences, event.code) ? sentences[event.code] : undefined
  const line = (sentence ?? describeFields)(event)
  return line.length > LINE_LENGTH_MAX ? `${line.slice(0, LINE_LENGTH_MAX)}…` : line
}

const sentences: Readonly<Record<string, (fields: LoggedEvent) => string>> = {
  listening: () => 'has started',
  http_listening: () => 'has opened its HTTP port',
  redis_listening: ({ address }) => `serves Redis clients at ${String(address)}`,
  redis_command_missing: ({ command }) =>
    `does not support the Redis command ${String(command).toUpperCase()}`,
  redis_limit_exceeded: ({ command, limit }) =>
    `has refused the Redis command ${String(command).toUpperCase()} at the limit ${String(limit)}`,
  cluster_formed: () => 'has formed the cluster',
  cluster_joined: () => 'has joined the cluster',
  peer_lost: ({ name }) => `has lost a connection to ${String(name)}`,
  peer_silent: ({ name }) => `gets no response from ${String(name)}`,
  // The caller's port differs with each attempt, and would keep repeats from being folded.
  peer_bad_frame: ({ remote }) =>
    `has refused ${String(remote).replace(/:\d+$/, '')}, which speaks another protocol at the peer port`,
  peers_not_found: ({ nodes }) => `cannot reach ${String(nodes)}`,
  killed_from_page: () => 'was killed from this page',
  stopping: () => 'is stopping',
  leads: ({ group }) => `leads ${groupName(group)} now`,
  leads_no_more: ({ group }) => `no longer leads ${groupName(group)}`,
  stepped_down: ({ group }) => `stepped down as leader of ${groupName(group)}`,
  slots_moved: ({ from, to }) => `has moved slots from ${groupName(from)} to ${groupName(to)}`,
  replica_created: ({ group }) => `has created an empty copy of ${groupName(group)}`,
  replica_removed: ({ group }) => `no longer has a copy of ${groupName(group)}`,
  snapshot_installed: (event) =>
    `has received a snapshot of ${groupName(event['group'])}${typeof event['bytes'] === 'number' ? ` (${humanBytes(event['bytes'])})` : ''}`,
  slots_given_back: ({ from, to, reason }) =>
    `has rolled back a move of slots from ${groupName(from)} to ${groupName(to)}: ${String(reason)}`,
  slots_recovered: ({ group }) => `serves the recovered slots of ${groupName(group)} again`,
  level_raised: ({ to }) => `has raised the cluster's level to ${String(to)}`,
  peer_found: ({ name, address }) => `has found ${String(name)} at ${String(address)}`,
  certificate_taken: ({ between }) => `uses a new certificate for ${String(between)}`,
  redis_opened: () => 'has opened its Redis port',
  redis_isolation_ended: () => 'serves Redis clients again',
  database_full: ({ database }) => `refuses new data in Redis database ${String(database)}, which is full`,
  database_full_ended: ({ database, reason }) =>
    `${reason === 'room' ? 'has room again in' : 'no longer leads the full'} Redis database ${String(database)}`,
  starvation_began: ({ stallMs }) => `sees most nodes stall, for up to ${String(stallMs)} ms`,
  leader_stuck: ({ group }) => `cannot commit as the leader of ${groupName(group)}`,
  snapshot_failed: ({ reason }) => `could not send a snapshot, and will retry: ${String(reason)}`,
  snapshot_given_up: ({ group }) => `has aborted a snapshot of ${groupName(group)}, whose receiver is silent`,
  starvation_ended: () => 'gets prompt responses from most nodes again',
  hangup_ignored: () => 'has ignored SIGHUP',
  stop_waits: () => 'waits for the replacements of its replicas before it stops',
  stopped: () => 'has stopped',
  operation: ({ operation, by, from }) =>
    `was asked by ${typeof by === 'string' ? `the token ${by}` : String(from)} to ${describeOperation(operation)}`,
}

type Fields = Readonly<Record<string, unknown>>

const isFields = (value: unknown): value is Fields =>
  typeof value === 'object' && value !== null && !Array.isArray(value)

/** The node logs an operation before it checks it, and cuts a long one to a string, so the operation can have any shape. */
function describeOperation(operation: unknown): string {
  if (!isFields(operation)) return 'change the cluster'
  const { do: kind, change, node, group, to } = operation
  if (kind === 'change' && isFields(change)) return Object.entries(change).map(describeChange).join(', ')
  if (kind === 'remove') return `remove ${textOf(node)}`
  if (kind === 'transfer')
    return `transfer the leadership of ${groupName(group)}${to === undefined ? '' : ` to ${textOf(to)}`}`
  return group === undefined ? textOf(kind) : `${textOf(kind)} ${groupName(group)}`
}

function describeChange([name, value]: readonly [string, unknown]): string {
  if (name === 'drain' || name === 'undrain') return `${name} ${textOf(value)}`
  if (name === 'paused') return value === true ? 'pause the moves' : 'resume the moves'
  if (name === 'moves' && Array.isArray(value))
    return value.length === 0 ? 'cancel the moves' : `move replicas (${textOf(value)})`
  if (name === 'shards' && isFields(value)) {
    const { do: kind, shard, ...details } = value
    const subject = shard === undefined ? (kind === 'move' ? 'slots' : 'shards') : groupName(shard)
    return `${textOf(kind)} ${subject}${parenthesized(details)}`
  }
  if (isFields(value)) return `change ${name}${parenthesized(value)}`
  const isSize = /bytes/i.test(name) && typeof value === 'number'
  return `set ${name} to ${isSize ? humanBytes(value) : textOf(value ?? 'none')}`
}

function describeFields(event: LoggedEvent): string {
  const { level: _, time: __, node: ___, code, ...fields } = event
  return `reports ${code.replaceAll('_', ' ')}${parenthesized(fields)}`
}

function parenthesized(fields: Fields): string {
  const text = textOf(fields)
  return text === '' ? '' : ` (${text})`
}

/** Writes a value without the punctuation of JSON, and omits empty fields. */
function textOf(value: unknown): string {
  if (Array.isArray(value)) return value.map(textOf).join(value.some(isFields) ? '; ' : ', ')
  if (!isFields(value)) return String(value)
  return Object.entries(value)
    .filter(([, field]) => field !== null)
    .map(([name, field]) =>
      isFields(field) ? `${name}${parenthesized(field)}` : `${name}: ${textOf(field)}`,
    )
    .join(', ')
}
