// The commands of the package `redis-commands`, with what the port adds to each. A command without an entry here is a plain program.
import { evalCommands, keyCommands, sortDestinationOf } from '@quorate/redis-commands'
import { blockingPop, blockingStreamRead, xread, xreadgroup } from '../blocking/commands.ts'
import type { PortCommand, Commands } from '../context.ts'
import { runAsProgram } from '../programs/run-program.ts'
import { deleteKeys } from './delete-keys.ts'
import {
  nativeCount,
  nativeDelete,
  nativeExpire,
  nativeSet,
  nativeSetIfAbsent,
  nativeSetWith,
} from './native.ts'

const pop = { isPop: true } as const

const atThePort: Readonly<Record<string, Partial<PortCommand>>> = {
  get: { native: 'read' },
  set: { native: nativeSet },
  setex: { native: nativeSetWith('EX', 'setex') },
  psetex: { native: nativeSetWith('PX', 'psetex') },
  msetnx: { native: nativeSetIfAbsent, writtenReply: 1, takesSlot: true },
  incr: { native: nativeCount(1), counts: true },
  incrby: { native: nativeCount(1), counts: true },
  decr: { native: nativeCount(-1), counts: true },
  decrby: { native: nativeCount(-1), counts: true },
  expire: { native: nativeExpire('EX', 'expire') },
  pexpire: { native: nativeExpire('PX', 'pexpire') },
  expireat: { native: nativeExpire('EXAT', 'expireat') },
  pexpireat: { native: nativeExpire('PXAT', 'pexpireat') },
  del: { native: nativeDelete, run: deleteKeys },
  unlink: { native: nativeDelete, run: deleteKeys },
  copy: { crossesDatabases: true },
  sort: { onlyReads: (args) => sortDestinationOf(args) === undefined },
  // Its patterns may read any key of the slot.
  sort_ro: { takesSlot: true },
  pfadd: { polls: true },
  lpop: pop,
  rpop: pop,
  lmpop: pop,
  lmove: pop,
  rpoplpush: pop,
  blpop: { ...pop, ...blockingPop('llen', 'keys') },
  brpop: { ...pop, ...blockingPop('llen', 'keys') },
  blmpop: { ...pop, ...blockingPop('llen', 'counted') },
  blmove: { ...pop, ...blockingPop('llen', 'move') },
  brpoplpush: { ...pop, ...blockingPop('llen', 'move') },
  spop: pop,
  zpopmin: pop,
  zpopmax: pop,
  zmpop: pop,
  bzpopmin: { ...pop, ...blockingPop('zcard', 'keys') },
  bzpopmax: { ...pop, ...blockingPop('zcard', 'keys') },
  bzmpop: { ...pop, ...blockingPop('zcard', 'counted') },
  xread: blockingStreamRead(xread),
  xreadgroup: { ...pop, polls: true, ...blockingStreamRead(xreadgroup) },
  xautoclaim: { polls: true },
}

export const programCommands: Commands = Object.fromEntries(
  [...Object.entries(keyCommands), ...evalCommands].map(([name, spec]): [string, PortCommand] => [
    name,
    {
      ...spec,
      fitsProgram: true,
      run: (_, context, request) => runAsProgram(request, context),
      ...atThePort[name],
    },
  ]),
)
