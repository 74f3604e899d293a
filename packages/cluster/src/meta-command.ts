// Commands in the meta group's log. They are rare, so they are encoded as plain msgpackr arrays and validated on decoding.
import { BadFrameError, type DirId, limits, type MapNode } from '@quorate/protocol'
import { Packr } from 'msgpackr'
import { type BanCommand, encodeBanFields, parseBanCommand } from './ban-command.ts'
import { isPlanText } from './plan-record.ts'
import {
  type SlotCommand,
  encodeSlotCommandFields,
  parseSlotCommand,
  type SlotReport,
} from './slots/slot-command.ts'

const packr = new Packr({ useRecords: false, structuredClone: false })

export type MetaCommand =
  /** The first command of a cluster. Lists the initial nodes, and assigns incarnations to the meta group's replicas. Legal only once. */
  | {
      readonly type: 'form'
      readonly nodes: readonly MapNode[]
      readonly shards: number
      readonly replicas: number
      /** The size limit for the entries of all shards together, in bytes; 0 means no limit. */
      readonly bytesMax: number
    }
  /** Creates the shards after all initial nodes have joined the meta group. May be applied only one time, after `form`. */
  | { readonly type: 'open' }
  /** Adds an empty node that has requested to join. For an existing `dirId`, it only updates the addresses. */
  | { readonly type: 'addNode'; readonly node: MapNode }
  /** Replaces the plan. */
  | { readonly type: 'plan'; readonly text: string }
  | MembershipCommand
  | MembershipReport
  | SlotCommand
  | SlotReport
  | BanCommand

/** The reports that shard leaders may send to the meta group. */
export type MetaReport = MembershipReport | SlotReport

/** Commands that an operator requests or the controller plans. */
export type MembershipCommand =
  /** Places the group on these nodes. Refused while another change of the group is open. */
  | { readonly type: 'assign'; readonly group: number; readonly nodes: readonly DirId[] }
  /** Requests a rollback of the open change with this id. The group's log decides whether that is still possible. */
  | { readonly type: 'cancel'; readonly group: number; readonly change: number }
  /** Removes a node that hosts no shards. It gets no new replicas, and is dropped from the map as soon as it is in no group. */
  | { readonly type: 'removeNode'; readonly dirId: DirId }

/** Reports from a group's leader about the group's open membership change. */
export type MembershipReport =
  /** The leader of this term takes over the change. Reports from earlier terms are ignored afterwards. */
  | { readonly type: 'claim'; readonly group: number; readonly change: number; readonly term: number }
  /** The group's log has decided: its committed configuration has exactly these voters. */
  | {
      readonly type: 'settle'
      readonly group: number
      readonly change: number
      readonly term: number
      readonly voters: readonly number[]
    }

export function encodeMetaCommand(command: MetaCommand): Uint8Array {
  switch (command.type) {
    case 'form':
      return packr.pack([
        1,
        command.nodes.map(encodeNodeFields),
        command.shards,
        command.replicas,
        command.bytesMax,
      ])
    case 'open':
      return packr.pack([2])
    case 'addNode':
      return packr.pack([3, encodeNodeFields(command.node)])
    case 'assign':
      return packr.pack([4, command.group, command.nodes])
    case 'cancel':
      return packr.pack([5, command.group, command.change])
    case 'removeNode':
      return packr.pack([6, command.dirId])
    case 'claim':
      return packr.pack([7, command.group, command.change, command.term])
    case 'settle':
      return packr.pack([8, command.group, command.change, command.term, command.voters])
    case 'plan':
      return packr.pack([9, command.text])
    case 'openShard':
    case 'moveSlots':
    case 'undoMove':
    case 'retireShard':
    case 'slotsMoved':
    case 'moveEnded':
    case 'shardRecovered':
    case 'slotsFound':
    case 'shardCounted':
      return packr.pack(encodeSlotCommandFields(command))
    case 'banNodes':
      return packr.pack(encodeBanFields(command))
  }
}

/** Throws a `BadFrameError` for input that `encodeMetaCommand` could not have produced. */
export function decodeMetaCommand(bytes: Uint8Array): MetaCommand {
  let decoded: unknown
  try {
    decoded = packr.unpack(bytes)
  } catch (error) {
    throw new BadFrameError('meta command is not valid MessagePack', { cause: error })
  }
  if (!Array.isArray(decoded)) throw new BadFrameError('meta command is not an array')
  const [kind, first, second, third, fourth = 0] = decoded as unknown[]
  if (kind === 1 && Array.isArray(first) && isCount(second) && isCount(third) && isNatural(fourth))
    return {
      type: 'form',
      nodes: first.map(parseNodeFields),
      shards: second,
      replicas: third,
      bytesMax: fourth,
    }
  if (kind === 2) return { type: 'open' }
  if (kind === 3) return { type: 'addNode', node: parseNodeFields(first) }
  if (kind === 6 && typeof first === 'string') return { type: 'removeNode', dirId: first }
  if (kind === 9 && isPlanText(first)) return { type: 'plan', text: first }
  const fields = decoded as unknown[]
  return (
    parseSlotCommand(fields) ?? parseBanCommand(fields) ?? parseMembershipCommand(fields) ?? unknownCommand()
  )
}

/** Decodes a command from a peer. Peers may only send reports, so any other command throws a `BadFrameError`. */
export function decodeMetaReport(bytes: Uint8Array): MetaReport {
  const command = decodeMetaCommand(bytes)
  if (!isReport(command)) throw new BadFrameError(`expected a meta report, got the command ${command.type}`)
  return command
}

const isReport = (command: MetaCommand): command is MetaReport => reports.has(command.type)

const reports: ReadonlySet<MetaCommand['type']> = new Set([
  'claim',
  'settle',
  'slotsMoved',
  'moveEnded',
  'shardRecovered',
  'slotsFound',
  'shardCounted',
])

function parseMembershipCommand([kind, group, second, term, voters]: unknown[]): MetaCommand | null {
  if (!isNatural(group)) return null
  if (kind === 4 && isListOf(second, (one) => typeof one === 'string'))
    return { type: 'assign', group, nodes: second as string[] }
  if (!isNatural(second)) return null
  if (kind === 5) return { type: 'cancel', group, change: second }
  if (!isNatural(term)) return null
  if (kind === 7) return { type: 'claim', group, change: second, term }
  if (kind === 8 && isListOf(voters, isNatural))
    return { type: 'settle', group, change: second, term, voters: voters as number[] }
  return null
}

function unknownCommand(): never {
  throw new BadFrameError('unknown meta command')
}

const isNatural = (value: unknown): value is number => Number.isSafeInteger(value) && (value as number) >= 0

const isListOf = (value: unknown, isItem: (one: unknown) => boolean): value is unknown[] =>
  Array.isArray(value) && value.length <= limits.configurationReplicas && value.every(isItem)

const isCount = (value: unknown): value is number =>
  Number.isSafeInteger(value) && (value as number) > 0 && (value as number) <= 1_024

export const encodeNodeFields = (node: MapNode): unknown[] => [
  node.dirId,
  node.name,
  node.peerAddress,
  node.clientAddress,
]

export function parseNodeFields(value: unknown): MapNode {
  if (!Array.isArray(value)) throw new BadFrameError('node in a meta command is not an array')
  const [dirId, name, peerAddress, clientAddress] = value as unknown[]
  if (
    typeof dirId !== 'string' ||
    typeof name !== 'string' ||
    typeof peerAddress !== 'string' ||
    typeof clientAddress !== 'string'
  )
    throw new BadFrameError('node in a meta command has a non-string field')
  return { dirId, name, peerAddress, clientAddress }
}
