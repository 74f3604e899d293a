// The connections of one round of `redis-compare`. Only `quorate` has the round's token and database.
import { RespClient } from '../../shared/store/resp-client.ts'
import {
  FOREIGN_KEY,
  portKindOf,
  PREFIX_TOKEN,
  selectedNumberOf,
  type Tenant,
} from '../../shared/workload/tenant.ts'
import type { ComparedPorts } from './side-by-side.ts'

/** The only prefix of the prefix token. */
export const TOKEN_PREFIX = 'app:'

/** Strings are Latin-1. */
export type Words = readonly (string | Uint8Array)[]

export interface ComparedConnections {
  readonly redis: RespClient
  readonly quorate: RespClient
  /** Another connection to Quorate, for INFO, which shows a prefix token no statistics. */
  readonly operator: RespClient
  /** Opens two more connections like `redis` and `quorate`, which are closed with them. */
  readonly openSubscribers: () => Promise<readonly [redis: RespClient, quorate: RespClient]>
  /** Keys that begin with this text share a slot, and the token covers them. */
  readonly keyPrefix: string
}

/** Sends the commands in one write, and resolves with their replies. */
export async function pipeline(client: RespClient, commands: readonly Words[]): Promise<string[]> {
  const bytesOf = (word: Words[number]): Buffer =>
    typeof word === 'string' ? Buffer.from(word, 'latin1') : Buffer.from(word)
  client.send(...commands.map((words) => words.map(bytesOf)))
  const replies: string[] = []
  for (const [name] of commands) replies.push(await client.next(false, String(name)))
  return replies
}

/** Runs `compare` on empty databases. Rejects if the token is not in force, because the round would then prove too little. */
export async function withConnections<Result>(
  ports: ComparedPorts,
  tenant: Tenant,
  compare: (connections: ComparedConnections) => Promise<Result>,
): Promise<Result> {
  const isPlain = portKindOf(tenant.database) === 'plain'
  const port = isPlain ? ports.quorate : ports.clusterPort
  const [redis, quorate, operator] = await Promise.all([
    RespClient.open(ports.redis),
    RespClient.open(port),
    RespClient.open(port),
  ])
  const opened = [redis, quorate, operator]
  const openSubscribers: ComparedConnections['openSubscribers'] = async () => {
    const both = await Promise.all([RespClient.open(ports.redis), RespClient.open(port)])
    opened.push(...both)
    if (tenant.hasPrefixToken) await pipeline(both[1], [['AUTH', PREFIX_TOKEN]])
    return both
  }
  const expectReply = async (words: Words, start: string): Promise<void> => {
    const [reply = ''] = await pipeline(quorate, [words])
    if (!reply.startsWith(start)) throw new Error(`${words.join(' ')} returned ${reply} instead of ${start}`)
  }
  try {
    await pipeline(redis, [['FLUSHDB']])
    await expectReply(['SELECT', String(selectedNumberOf(tenant.database))], '+OK')
    // A prefix token may not flush.
    await expectReply(['FLUSHDB'], '+OK')
    await expectReply(['CLUSTER', 'KEYSLOT', 'key'], isPlain ? '-ERR' : ':')
    if (tenant.hasPrefixToken) {
      await expectReply(['AUTH', PREFIX_TOKEN], '+OK')
      await expectReply(['GET', FOREIGN_KEY], '-NOPERM')
    }
    const keyPrefix = isPlain ? TOKEN_PREFIX : `${TOKEN_PREFIX}{slot}`
    return await compare({ redis, quorate, operator, openSubscribers, keyPrefix })
  } finally {
    for (const client of opened) client.close()
  }
}
