// EVAL, SCRIPT and FUNCTION. Only a subset of Lua is supported: short scripts that operate on keys. Each script runs as one transaction.
//
// Some libraries send scripts outside this subset. The server recognizes those scripts by their SHA1, and implements each natively as an
// update of a single key.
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

/**
 * Increments a fixed-window counter, whose window starts with the first increment. Replies with the total and the time left in the window,
 * in ms.
 */
const countInWindow = (
  context: Context,
  key: Buffer,
  { by, windowMs }: { readonly by: number; readonly windowMs: number },
): Promise<Reply> =>
  readModifyWrite<Reply>(context, key, (current) => {
    const sum = (current === null ? 0 : countIn(current.text)) + by
    const text = Buffer.from(String(sum))
    // An existing window keeps its original deadline on the cluster's clock.
    return current?.ttl === undefined
      ? { next: { text, ttl: windowMs }, result: [sum, windowMs] }
      : { next: { text }, result: [sum, current.ttl] }
  })

const knownScripts: Readonly<Record<string, KnownScript>> = {
  // Native versions of the lock, unlock and extend scripts of the library redlock 4.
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
  // A native version of the script of the library rate-limiter-flexible 11.
  a1de965f42e177aa339706bd580f049065eca79a: (key, [points, seconds], context) => {
    const windowMs = futureTtlOf('EX', seconds, context.now(), 'set')
    return countInWindow(context, key, { by: integerOf(points), windowMs })
  },
  // Native versions of the increment and get scripts of the library rate-limit-redis 6.
  '895b92e1712734e1b464999be23953485475357b': (key, [window], context) =>
    readModifyWrite<Reply>(context, key, (current) => {
      // Start a new window if the counter is missing or has no ttl.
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

/**
 * 1 MiB: the memory allowance for a pipelined script, since up to 256 may run concurrently. A script that needs more is restarted once the
 * earlier commands have finished.
 */
const PIPELINED_BYTES = 1_048_576

/**
 * One script run may read and write at most 1 GiB of values, which limits it to a few seconds. Bytes are counted because even a short
 * command like SETBIT copies its whole value.
 */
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
        // Copy the client state, so that a SELECT in the script affects only this run.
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
      // The key's mutex has been released by now, so this wait cannot block an earlier command that needs it.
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
    // Rethrow CROSSSLOT unchanged. Libraries recognise it by its code, which wrapping it in a script error would hide.
    if (reply === crossSlot) throw new CommandError(crossSlot)
    return reply
  }
}

export const scriptCommands = (executor: CommandExecutor): Commands => {
  const scripts = new Scripts(executor)
  /**
   * Caches the script, so that a later EVALSHA in the same MULTI finds it. Errors are ignored because the EVAL or SCRIPT LOAD reports them
   * when it runs.
   */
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
        // Functions cannot be loaded, so there is never anything to flush or list.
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
