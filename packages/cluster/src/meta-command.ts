// Commands in the meta group's log. They are rare, so that they are plain msgpackr arrays, which are checked when they are decoded.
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

const packr = new Packr({ useRecords: false })

export type MetaCommand =
  /** The first command of a cluster. It names the first nodes, and gives all replicas of the meta group their incarnations. Legal once. */
  | {
      readonly type: 'form'
      readonly nodes: readonly MapNode[]
      readonly shards: number
      readonly replicas: number
      /** Bytes that the entries of all shards together may take; 0 = no limit. */
      readonly bytesMax: number
    }
  /** Creates the shards, once all first nodes are members of the meta group. Legal once, after `form`. */
  | { readonly type: 'open' }
  /** Adds a blank node that asked to join. Repeated for the same dirId, it only changes the addresses. */
  | { readonly type: 'addNode'; readonly node: MapNode }
  /** Replaces the plan. Proposed only once all nodes know it, as older ones would skip it (docs/internals/shards.md, "Mixed versions"). */
  | { readonly type: 'plan'; readonly text: string }
  | MembershipCommand
  | MembershipReport
  | SlotCommand
  | SlotReport
  | BanCommand

/** What leaders of shards may say to the meta group. */
export type MetaReport = MembershipReport | SlotReport

/** Commands that an operator asks for, or the controller plans. */
export type MembershipCommand =
  /** Places the group on these nodes. Refused while another change of the group is open. */
  | { readonly type: 'assign'; readonly group: number; readonly nodes: readonly DirId[] }
  /** Asks to undo the open change with this id; the group's log decides whether it still can be. */
  | { readonly type: 'cancel'; readonly group: number; readonly change: number }
  /** Removes a node without shards. It gets no replicas any more, and leaves the map as soon as it is in no group. */
  | { readonly type: 'removeNode'; readonly dirId: DirId }

/** Reports of a group's leader about the group's open change. */
export type MembershipReport =
  /** The leader carries the change out in this term. From here on reports of earlier terms are ignored. */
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

/** Throws a `BadFrameError` for anything that `encodeMetaCommand` does not make. */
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

/** Decodes the command of a peer, which may only report. Throws a `BadFrameError` for anything else. */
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
