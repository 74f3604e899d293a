// EVAL, SCRIPT and FUNCTION. Short scripts about keys are carried out as one transaction. The rest of Lua is missing. Some packages send
// scripts that need it: the port knows these scripts by their SHA1, and carries each out as one change of one key.
import { change } from '../change.ts'
import { type Carrier, type Commands, type Context, keyOf } from '../context.ts'
import { AllowanceExceeded, fail } from '../lua/budget.ts'
import { runScript } from '../lua/run.ts'
import { PendingTransaction } from '../pending-transaction.ts'
import { OK, type Reply } from '../protocol/reply.ts'
import { stay } from '../pinned-writes.ts'
import { ScriptCache } from '../script-cache.ts'
import { crossSlot } from '../slots.ts'
import { integerIn } from '../values.ts'
import { atomically } from '../atomically.ts'
import { futureTtlOf } from './ttl.ts'
import { integerOf, missing, notInteger, CommandError, wordOf } from './read-argument.ts'

type KnownScript = (key: Buffer, given: readonly Buffer[], context: Context) => Promise<Reply>

const NOTHING = Buffer.alloc(0)

const countIn = (text: Buffer): number => integerIn(text) ?? notInteger()

/** Counts in a window that the first one begins. Answers with the sum, and the ms until the window ends. */
const countInWindow = (
  context: Context,
  key: Buffer,
  { by, windowMs }: { readonly by: number; readonly windowMs: number },
): Promise<Reply> =>
  change<Reply>(context, key, (held) => {
    const sum = (held === null ? 0 : countIn(held.text)) + by
    const text = Buffer.from(String(sum))
    // The window goes on by the clock of the cluster.
    return held?.ttl === undefined
      ? { next: { text, ttl: windowMs }, result: [sum, windowMs] }
      : { next: { text }, result: [sum, held.ttl] }
  })

const knownScripts: Readonly<Record<string, KnownScript>> = {
  // redlock 4: lock, unlock, extend.
  e5a322e2634ef59a516e8ea150cb085afafee684: (key, [owner = NOTHING, ttl], context) => {
    const ttlMs = futureTtlOf('PX', ttl, context.now(), 'set')
    return change<Reply>(context, key, (held) =>
      held === null ? { next: { text: owner, ttl: ttlMs, ...stay(owner) }, result: 1 } : { result: 0 },
    )
  },
  '0f0f23b9048b36752b5be114f357ba083449f908': (key, [owner = NOTHING], context) =>
    change<Reply>(context, key, (held) =>
      held?.text.equals(owner) === true ? { next: null, result: 1 } : { result: 0 },
    ),
  ce46f80993d5dac20dd066eb301a4e37994bdbed: (key, [owner = NOTHING, ttl], context) => {
    const ttlMs = futureTtlOf('PX', ttl, context.now(), 'set')
    return change<Reply>(context, key, (held) =>
      held?.text.equals(owner) === true
        ? { next: { text: owner, ttl: ttlMs, ...stay(owner) }, result: 1 }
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
    change<Reply>(context, key, (held) => {
      // A count that never ends begins anew.
      if (held?.ttl === undefined) {
        const ttl = futureTtlOf('PX', window, context.now(), 'set')
        return { next: { text: Buffer.from('1'), ttl }, result: [1, ttl] }
      }
      const hits = countIn(held.text) + 1
      return { next: { text: Buffer.from(String(hits)) }, result: [hits, held.ttl] }
    }),
  '6aeb97ed6086dcdeafdc6fda3999a0d0e38ec96a': (key, _, context) =>
    change<Reply>(context, key, (held) => ({
      result: held === null ? [null, -2] : [held.text, held.ttl ?? -1],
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
  readonly #carrier: Carrier
  readonly cache = new ScriptCache()

  constructor(carrier: Carrier) {
    this.#carrier = carrier
  }

  has(hash: string): boolean {
    return Object.hasOwn(knownScripts, hash) || this.cache.has(hash)
  }

  run(hash: string, [count, ...rest]: readonly Buffer[], context: Context): Promise<Reply> {
    const many = integerOf(count)
    if (many < 0) throw new CommandError("ERR Number of keys can't be negative")
    if (many > rest.length) throw new CommandError("ERR Number of keys can't be greater than number of args")
    const [keys, given] = [rest.slice(0, many), rest.slice(many)]
    const [key = NOTHING] = keys
    const known = many === 1 && Object.hasOwn(knownScripts, hash) ? knownScripts[hash] : undefined
    if (known !== undefined) return known(key, given, context)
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
        return runScript(script, { keys, given, call, slice: own.client.slice, allowanceBytes })
      })
    if (keys.length === 0) return run()
    const inTurn = (allowanceBytes?: number): Promise<Reply> =>
      context.turns.take(keyOf(context, key), () => run(allowanceBytes))
    const { earlierAnswered } = context
    if (earlierAnswered === undefined) return inTurn()
    return inTurn(PIPELINED_BYTES).catch(async (error: unknown) => {
      if (!(error instanceof AllowanceExceeded)) throw error
      // The script has given up the turn of its key, for which an earlier command may be waiting.
      await earlierAnswered()
      return inTurn()
    })
  }

  async #call(command: readonly Buffer[], context: Context): Promise<Reply> {
    const name = (command[0] ?? NOTHING).toString('latin1').toLowerCase()
    const isAboutKeys = !name.startsWith('eval') && this.#carrier.keysOf(command).length > 0
    if (!isAboutKeys && !keyless.has(name))
      throw new CommandError('ERR scripts on this server can only call commands that take keys')
    const reply = await this.#carrier.run(command, context)
    // Libraries recognise this error by its code, which the error of a script would hide.
    if (reply === crossSlot) throw new CommandError(crossSlot)
    return reply
  }
}

export const scriptCommands = (carrier: Carrier): Commands => {
  const scripts = new Scripts(carrier)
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
      run: ([text = NOTHING, ...given], context) => scripts.run(scripts.cache.add(text), given, context),
      prepare: ([text = NOTHING]) => prepare(text),
    },
    evalsha: {
      keys: 'counted',
      arguments: [2, Infinity],
      run: ([hash = NOTHING, ...given], context) =>
        scripts.run(hash.toString('latin1').toLowerCase(), given, context),
    },
    function: {
      arguments: [1, Infinity],
      run: ([part = NOTHING]) => {
        const wanted = wordOf(part)
        // There never are any.
        if (wanted === 'FLUSH') return OK
        if (wanted === 'LIST') return []
        return missing('ERR this server does not support functions')
      },
    },
    script: {
      arguments: [1, Infinity],
      prepare: ([part, text]) => {
        if (wordOf(part) === 'LOAD' && text !== undefined) prepare(text)
      },
      run: ([part = NOTHING, ...given]) => {
        const wanted = wordOf(part)
        if (wanted === 'LOAD' && given.length === 1) return scripts.cache.load(given[0] ?? NOTHING)
        if (wanted === 'EXISTS')
          return given.map((hash) => Number(scripts.has(hash.toString('latin1').toLowerCase())))
        if (wanted === 'FLUSH') {
          scripts.cache.clear()
          return OK
        }
        return missing(
          `ERR Unknown subcommand or wrong number of arguments for '${part.toString()}'. Try SCRIPT HELP.`,
        )
      },
    },
  }
}
