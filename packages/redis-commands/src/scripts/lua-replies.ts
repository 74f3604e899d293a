// Converts between the replies of commands and those of the Lua engine.
import assert from 'node:assert/strict'
import type { LuaReply } from '@quorate/lua'
import {
  BigNumberReply,
  DoubleReply,
  ErrorReply,
  flatten,
  MapReply,
  NestedMapReply,
  NULL_ARRAY,
  PackedReply,
  pairsOf,
  type Reply,
  SetReply,
  StatusReply,
  VerbatimReply,
} from '@quorate/protocol'

const isList = (reply: object): reply is readonly unknown[] => Array.isArray(reply)

export function toLua(reply: Reply, resp: 2 | 3): LuaReply {
  if (typeof reply === 'string') return Buffer.from(reply)
  if (reply === NULL_ARRAY) return null
  if (typeof reply !== 'object' || reply === null || Buffer.isBuffer(reply)) return reply
  const convert = (each: Reply): LuaReply => toLua(each, resp)
  if (isList(reply)) return reply.map(convert)
  if (reply instanceof StatusReply) return { status: reply.text }
  if (reply instanceof ErrorReply) return { error: reply.text }
  if (reply instanceof DoubleReply) return { double: reply.printed }
  if (reply instanceof BigNumberReply) return { bigNumber: reply.digits }
  if (reply instanceof VerbatimReply)
    return { format: reply.formatted.toString('latin1', 0, 3), verbatim: reply.formatted.subarray(4) }
  if (reply instanceof NestedMapReply && resp === 2) return reply.entries.map(convert)
  if (reply instanceof MapReply) return { map: flatten(reply.entries).map(convert) }
  if (reply instanceof SetReply) return { set: reply.members.map(convert) }
  assert(!(reply instanceof PackedReply), 'a script got a packed reply')
  return convert(resp === 2 ? flatten(reply.pairs) : reply.pairs)
}

export function fromLua(reply: LuaReply): Reply {
  if (typeof reply !== 'object' || reply === null || Buffer.isBuffer(reply)) return reply
  if (isList(reply)) return reply.map(fromLua)
  if ('status' in reply) return new StatusReply(reply.status)
  if ('error' in reply) return new ErrorReply(reply.error)
  if ('double' in reply) return new DoubleReply(reply.double)
  if ('bigNumber' in reply) return new BigNumberReply(reply.bigNumber)
  if ('verbatim' in reply)
    return new VerbatimReply(Buffer.concat([Buffer.from(`${reply.format}:`, 'latin1'), reply.verbatim]))
  return 'set' in reply ? new SetReply(reply.set.map(fromLua)) : new MapReply(pairsOf(reply.map.map(fromLua)))
}
