// EVAL, SCRIPT and FUNCTION. Short scripts about keys are carried out as one transaction. The rest of Lua is missing. Some packages send
// scripts that need it: the port knows these scripts by their SHA1, and carries each out as one change of one key.
import { readModifyWrite } from '../keyspace/read-modify-write.ts'
import { type CommandExecutor, type Commands, type Context, keyOf } from '../context.ts'
import { AllowanceExceeded, fail } from '../lua/budget.ts'
import { runScript } from '../lua/interpreter.ts'
import { PendingTransaction } from '../multi/pending-transaction.ts'
import { OK, type Reply } from '../protocol/reply.ts'
import { pinIfSmall } from '../keyspace/pinned-writes.ts'
import { ScriptCache } from '../lua/script-cache.ts'
import { crossSlot } from '../cluster/slots.ts'
import { parseInteger } from '../keyspace/values.ts'
import { atomically } from '../multi/atomically.ts'
import { futureTtlOf } from './ttl.ts'
import { integerOf, unsupported, notInteger, CommandError, keywordOf } from './arguments.ts'

type KnownScript = (key: Buffer, args: readonly Buffer[], context: Context) => Promise<Reply>

const EMPTY_BUFFER = Buffer.alloc(0)

const countIn = (text: Buffer): number => parseInteger(text) ?? notInteger()

/** Counts in a window that the first one begins. Answers with the sum, and the ms until the window ends. */
const countInWindow = (
  context: Context,
  key: Buffer,
  { by, windowMs }: { readonly by: number; readonly windowMs: number },
): Promise<Reply> =>
  readModifyWrite<Reply>(context, key, (current) => {
    const sum = (current === null ? 0 : countIn(current.text)) + by
    const text = Buffer.from(String(sum))
    // The window goes on by the clock of the cluster.
    return current?.ttl === undefined
      ? { next: { text, ttl: windowMs }, result: [sum, windowMs] }
      : { next: { text }, result: [sum, current.ttl] }
  })

const knownScripts: Readonly<Record<string, KnownScript>> = {
  // redlock 4: lock, unlock, extend.
  e5a322e2634ef59a516e8ea150cb085afafee684: (key, [owner = EMPTY_BUFFER, ttl], context) => {
    const ttlMs = futureTtlOf('PX', ttl, context.now(), 'set')
    return readModifyWrite<Reply>(context, key, (current) =>
      current === null
        ? { next: { text: owner, ttl: ttlMs, ...pinIfSmall(owner) }, result: 1 }
        : { result: 0 },
    )
  },
  '0f0f23b9048b36752b5be114f357ba083449f908': (key, [owner = EMPTY_BUFFER], context) =>
    readModifyWrite<Reply>(context, key, (current) =>
      current?.text.equals(owner) === true ? { next: null, result: 1 } : { result: 0 },
    ),
  ce46f80993d5dac20dd066eb301a4e37994bdbed: (key, [owner = EMPTY_BUFFER, ttl], context) => {
    const ttlMs = futureTtlOf('PX', ttl, context.now(), 'set')
    return readModifyWrite<Reply>(context, key, (current) =>
      current?.text.equals(owner) === true
        ? { next: { text: owner, ttl: ttlMs, ...pinIfSmall(owner) }, result: 1 }
        : { result: 0 },
    )
  },
  // rate-limiter-flexible 11.
  a1de965f42e177aa339706bd580f049065eca79a: (key, [points, seconds], context) => {
    const windowMs = futureTtlOf('EX', seconds, context.now(), 'set')
    return countInWindow(context, key, { by: integerOf(points), windowMs })
  },
  // rate-limit-redis 6: increment, get.
  '895b92e1712734e1b464999be23953485475357b': (key, [window], context) =>
    readModifyWrite<Reply>(context, key, (current) => {
      // A count that never ends begins anew.
      if (current?.ttl === undefined) {
        const ttl = futureTtlOf('PX', window, context.now(), 'set')
        return { next: { text: Buffer.from('1'), ttl }, result: [1, ttl] }
      }
      const hits = countIn(current.text) + 1
      return { next: { text: Buffer.from(String(hits)) }, result: [hits, current.ttl] }
    }),
  '6aeb97ed6086dcdeafdc6fda3999a0d0e38ec96a': (key, _, context) =>
    readModifyWrite<Reply>(context, key, (current) => ({
      result: current === null ? [null, -2] : [current.text, current.ttl ?? -1],
    })),
}

/** 1 MiB for a script beside the others of its pipeline, which may be 256. A script that needs more begins again after the earlier ones. */
const PIPELINED_BYTES = 1_048_576

/** 1 GiB of values for the commands of one run, which takes some seconds. SETBIT is short, but copies its whole value. */
const HANDLED_BYTES_MAX = 1_073_741_824

const handledBytesOf = ({ cache }: Context): number =>
  cache instanceof PendingTransaction ? cache.handledBytes : 0

/** The commands without keys that a script may call. */
const keyless = new Set(['select', 'publish', 'spublish'])

class Scripts {
  readonly #executor: CommandExecutor
  readonly cache = new ScriptCache()

  constructor(executor: CommandExecutor) {
    this.#executor = executor
  }

  has(hash: string): boolean {
    return Object.hasOwn(knownScripts, hash) || this.cache.has(hash)
  }

  run(hash: string, [count, ...rest]: readonly Buffer[], context: Context): Promise<Reply> {
    const numKeys = integerOf(count)
    if (numKeys < 0) throw new CommandError("ERR Number of keys can't be negative")
    if (numKeys > rest.length)
      throw new CommandError("ERR Number of keys can't be greater than number of args")
    const [keys, args] = [rest.slice(0, numKeys), rest.slice(numKeys)]
    const [key = EMPTY_BUFFER] = keys
    const known = numKeys === 1 && Object.hasOwn(knownScripts, hash) ? knownScripts[hash] : undefined
    if (known !== undefined) return known(key, args, context)
    const script = this.cache.get(hash)
    if (script === undefined) throw new CommandError('NOSCRIPT No matching script. Please use EVAL.')
    const run = (allowanceBytes?: number): Promise<Reply> =>
      atomically<Reply>(context, (own) => {
        // A SELECT in a script is about that run alone.
        const inside = { ...own, client: { ...own.client }, isInScript: true } as const
        const before = handledBytesOf(own)
        const call = (command: readonly Buffer[]): Promise<Reply> =>
          handledBytesOf(own) - before > HANDLED_BYTES_MAX
            ? fail(`its commands read and write more than ${HANDLED_BYTES_MAX} bytes of values`)
            : this.#call(command, inside)
        return runScript(script, { keys, args, call, slice: own.client.slice, allowanceBytes })
      })
    if (keys.length === 0) return run()
    const runLocked = (allowanceBytes?: number): Promise<Reply> =>
      context.keyMutex.runExclusive(keyOf(context, key), () => run(allowanceBytes))
    const { earlierAnswered } = context
    if (earlierAnswered === undefined) return runLocked()
    return runLocked(PIPELINED_BYTES).catch(async (error: unknown) => {
      if (!(error instanceof AllowanceExceeded)) throw error
      // The script has given up the turn of its key, for which an earlier command may be waiting.
      await earlierAnswered()
      return runLocked()
    })
  }

  async #call(command: readonly Buffer[], context: Context): Promise<Reply> {
    const name = (command[0] ?? EMPTY_BUFFER).toString('latin1').toLowerCase()
    const hasKeys = !name.startsWith('eval') && this.#executor.keysOf(command).length > 0
    if (!hasKeys && !keyless.has(name))
      throw new CommandError('ERR scripts on this server can only call commands that take keys')
    const reply = await this.#executor.run(command, context)
    // Libraries recognise this error by its code, which the error of a script would hide.
    if (reply === crossSlot) throw new CommandError(crossSlot)
    return reply
  }
}

export const scriptCommands = (executor: CommandExecutor): Commands => {
  const scripts = new Scripts(executor)
  /** Makes a script known to an EVALSHA later in the same MULTI. The command that brings the script reports its errors. */
  const prepare = (text: Buffer): void => {
    try {
      scripts.cache.add(text)
    } catch (error) {
      if (!(error instanceof CommandError)) throw error
    }
  }
  return {
    eval: {
      keys: 'counted',
      arguments: [2, Infinity],
      run: ([text = EMPTY_BUFFER, ...args], context) => scripts.run(scripts.cache.add(text), args, context),
      prepare: ([text = EMPTY_BUFFER]) => prepare(text),
    },
    evalsha: {
      keys: 'counted',
      arguments: [2, Infinity],
      run: ([hash = EMPTY_BUFFER, ...args], context) =>
        scripts.run(hash.toString('latin1').toLowerCase(), args, context),
    },
    function: {
      arguments: [1, Infinity],
      run: ([subcommand = EMPTY_BUFFER]) => {
        const wanted = keywordOf(subcommand)
        // There never are any.
        if (wanted === 'FLUSH') return OK
        if (wanted === 'LIST') return []
        return unsupported('ERR this server does not support functions')
      },
    },
    script: {
      arguments: [1, Infinity],
      prepare: ([subcommand, text]) => {
        if (keywordOf(subcommand) === 'LOAD' && text !== undefined) prepare(text)
      },
      run: ([subcommand = EMPTY_BUFFER, ...args]) => {
        const wanted = keywordOf(subcommand)
        if (wanted === 'LOAD' && args.length === 1) return scripts.cache.load(args[0] ?? EMPTY_BUFFER)
        if (wanted === 'EXISTS')
          return args.map((hash) => Number(scripts.has(hash.toString('latin1').toLowerCase())))
        if (wanted === 'FLUSH') {
          scripts.cache.clear()
          return OK
        }
        return unsupported(
          `ERR Unknown subcommand or wrong number of arguments for '${subcommand.toString()}'. Try SCRIPT HELP.`,
        )
      },
    },
  }
}
