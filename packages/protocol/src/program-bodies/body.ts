// The body of a program, and its encoding.
import { ByteWriter } from '../bytes/byte-writer.ts'
import { type CommandSettings, DATABASES, defaultCommandSettings } from './command-settings.ts'
import { FORMAT, ProgramReader, readBytes, readList, writeBytes, writeList } from './fields.ts'

export interface ProgramCommand {
  readonly database: number
  /** The name and the arguments. */
  readonly argv: readonly Buffer[]
}

export interface ProgramBody {
  readonly commands: readonly ProgramCommand[]
  /** A transaction runs all its commands or none. Otherwise at least the first command runs, and the caller sends the rest again. */
  readonly isTransaction?: boolean
  /** Makes a transaction end as `failed`, with its first error, if any command fails. A `MULTI` commits its other commands instead. */
  readonly abortsOnError?: boolean
  /** Nothing runs unless these stored keys still have these versions. */
  readonly watched?: readonly { readonly key: Buffer; readonly version: number }[]
  /** The texts for EVALSHA. They are needed only after the reply `scriptMissing`. */
  readonly scripts?: readonly Buffer[]
  /** If the first key that a command or the transaction uses is in another slot, the reply is `otherSlot` instead of an error. */
  readonly mayChangeSlot?: boolean
  /** Asks the leader to hold a read-only program while all its replies are empty. */
  readonly blocksIfEmpty?: boolean
  /**
   * Asks the leader to end an ordinary program as `tooLarge` beyond `mainThreadBudget`, because the sender can use the worker instead. Without
   * this flag, a command may do 100 ms of work, and a read-only program ends at its first yield.
   */
  readonly hasMainThreadBudget?: boolean
  /** Leaves the program's lookups out of the hit rate and the hot keys. */
  readonly isUncounted?: boolean
  /** The 31-bit seed for `math.random`. It is part of the program, so that a repeated run chooses the same keys. */
  readonly seed?: number
  readonly settings?: CommandSettings
}

const [IS_TRANSACTION, MAY_CHANGE_SLOT, BLOCKS_IF_EMPTY, IS_PLAIN_PORT, HAS_LOCK_PREFIXES] = [1, 2, 4, 8, 16]
const [IS_UNCOUNTED, ABORTS_ON_ERROR] = [32, 64]
/** This flag is the top bit of the seed. */
const HAS_MAIN_THREAD_BUDGET = 2 ** 31

/**
 * `format u8 | flags u8 | seed u32 | list of (database u8 | list of bytes) | list of (bytes | version f64) | list of bytes`. With
 * `HAS_LOCK_PREFIXES`, another list of bytes follows.
 */
export function encodeProgram(
  body: ProgramBody,
  hasMainThreadBudget: boolean = body.hasMainThreadBudget === true,
  writer: ByteWriter = new ByteWriter(0),
): Uint8Array {
  const {
    commands,
    isTransaction = false,
    abortsOnError = false,
    watched = [],
    scripts = [],
    mayChangeSlot = false,
    blocksIfEmpty = false,
    isUncounted = false,
    seed = 0,
    settings: { isCluster, lockPrefixes } = defaultCommandSettings,
  } = body
  writer.u8(FORMAT, 'format')
  writer.u8(
    (isTransaction ? IS_TRANSACTION : 0) |
      (abortsOnError ? ABORTS_ON_ERROR : 0) |
      (mayChangeSlot ? MAY_CHANGE_SLOT : 0) |
      (blocksIfEmpty ? BLOCKS_IF_EMPTY : 0) |
      (isUncounted ? IS_UNCOUNTED : 0) |
      (isCluster ? 0 : IS_PLAIN_PORT) |
      (lockPrefixes === null ? 0 : HAS_LOCK_PREFIXES),
    'flags',
  )
  writer.u32(hasMainThreadBudget ? seed + HAS_MAIN_THREAD_BUDGET : seed, 'seed')
  writeList(writer, commands, writeCommand)
  writeList(writer, watched, (_, { key, version }) => {
    writeBytes(writer, key)
    writer.natural(version, 'version')
  })
  writeList(writer, scripts, writeBytes)
  if (lockPrefixes !== null) writeList(writer, lockPrefixes, writeBytes)
  return writer.finish()
}

/** Writes the body in place, which spares a large value a second copy. */
export const encodeLargeProgram = (body: ProgramBody): Uint8Array =>
  encodeProgram(body, false, new ByteWriter(programBytes(body), 'sized'))

/** Returns a command of a native client. Its keys are stored keys, so it runs in database 0, which has no prefix. */
export const nativeCommand = (words: readonly (string | Buffer)[]): ProgramCommand => ({
  database: 0,
  argv: words.map((word) => (typeof word === 'string' ? Buffer.from(word) : word)),
})

/** Returns the length of the encoding without making it. */
export function programBytes({
  commands,
  watched = [],
  scripts = [],
  settings = defaultCommandSettings,
}: ProgramBody): number {
  let bytes = 18
  for (const { argv } of commands) {
    bytes += 5
    for (const { length } of argv) bytes += 4 + length
  }
  for (const { key } of watched) bytes += 12 + key.length
  for (const { length } of scripts) bytes += 4 + length
  return settings.lockPrefixes?.reduce((sum, { length }) => sum + 4 + length, bytes + 4) ?? bytes
}

/**
 * The result holds views of `bytes`.
 * @throws BadFrameError
 */
export function decodeProgram(bytes: Uint8Array): Required<ProgramBody> {
  const reader = new ProgramReader(bytes)
  const flags = reader.flags(
    IS_TRANSACTION |
      MAY_CHANGE_SLOT |
      BLOCKS_IF_EMPTY |
      IS_PLAIN_PORT |
      HAS_LOCK_PREFIXES |
      IS_UNCOUNTED |
      ABORTS_ON_ERROR,
  )
  const seed = reader.u32()
  const body = {
    isTransaction: (flags & IS_TRANSACTION) !== 0,
    abortsOnError: (flags & ABORTS_ON_ERROR) !== 0,
    mayChangeSlot: (flags & MAY_CHANGE_SLOT) !== 0,
    blocksIfEmpty: (flags & BLOCKS_IF_EMPTY) !== 0,
    isUncounted: (flags & IS_UNCOUNTED) !== 0,
    hasMainThreadBudget: seed >= HAS_MAIN_THREAD_BUDGET,
    seed: seed % HAS_MAIN_THREAD_BUDGET,
    commands: readList(reader, readCommand),
    watched: readList(reader, () => ({ key: readBytes(reader), version: reader.natural() })),
    scripts: readList(reader, readBytes),
    settings: {
      isCluster: (flags & IS_PLAIN_PORT) === 0,
      lockPrefixes: (flags & HAS_LOCK_PREFIXES) === 0 ? null : readList(reader, readBytes),
    },
  }
  reader.end()
  return body
}

function writeCommand(writer: ByteWriter, { database, argv }: ProgramCommand): void {
  writer.u8(database, 'database')
  writeList(writer, argv, writeBytes)
}

function readCommand(reader: ProgramReader): ProgramCommand {
  const database = reader.u8()
  if (database >= DATABASES) reader.fail('unknown database')
  return { database, argv: readList(reader, readBytes) }
}
