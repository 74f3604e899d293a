// Turns KEYS, SCAN, DBSIZE, RANDOMKEY and FLUSHDB into commands of a program, for a database that is one slot.
//
// They become scripts, because a script can list the keys of its slot. Such a program is a large one: the shard's writes wait for it, and
// it fails whole if the database has more keys than it may use. FLUSHDB needs the script only for a token that may not write all keys
// (docs/internals/flush.md).
import { ErrorReply } from '@quorate/protocol'
import { areFlushOptions, type Script, shaOf } from '@quorate/redis-commands'
import type { Context, PortRequest } from '../context.ts'
import { flushesAtOnce } from '../keyspace/flush.ts'
import { listNames } from '../keyspace/list-names.ts'
import { prepareCommand, type PreparedCommand, scriptCall } from './prepare.ts'

function scriptOf(text: string): Script {
  const source = Buffer.from(text)
  return { sha: shaOf(source), source }
}

const scripts = {
  keys: scriptOf("return redis.pcall('KEYS', ARGV[1])"),
  scan: scriptOf("return redis.pcall('SCAN', unpack(ARGV))"),
  dbsize: scriptOf("return #redis.call('KEYS', '*')"),
  randomkey: scriptOf("local keys = redis.call('KEYS', '*') return #keys > 0 and keys[math.random(#keys)]"),
  flushdb: scriptOf(
    "for _, key in ipairs(redis.call('KEYS', '*')) do redis.call('DEL', key) end return {ok = 'OK'}",
  ),
}

export const keysInProgram = (pattern: Buffer, database: number): PreparedCommand =>
  scriptCall(scripts.keys, [pattern], database, true)

/** Resolves with the reply if the command fails without a program. Rejects if the token may not flush. */
export async function prepareDatabaseWide(
  request: PortRequest,
  database: number,
  context: Context,
): Promise<PreparedCommand | ErrorReply> {
  const { name, args } = request
  if (name !== 'flushdb') return scriptCall(scripts[name as keyof typeof scripts], args, database, true)
  if (!areFlushOptions(args)) return new ErrorReply('ERR syntax error')
  if (flushesAtOnce(context, database)) return prepareCommand(request, database, [])
  // A script's KEYS leaves out the keys that the token may not read, so the flush would answer OK without deleting them.
  await listNames({ ...context, client: { ...context.client, database } }, { limit: 1 }).next()
  return scriptCall(scripts.flushdb, [], database, false)
}
