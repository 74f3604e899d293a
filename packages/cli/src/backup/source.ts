// Where a backup or an import is read from: a file, or standard input, which is kept in a temporary file until it was read twice.
import { randomBytes } from 'node:crypto'
import { type FileHandle, open, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { messageOf } from '@quorate/runtime'
import type { CliContext } from '../context.ts'
import { HintedError, UsageError } from '../exit-code.ts'
import { BackupReader } from './backup-reader.ts'
import { decompressed, MAGIC_BYTES } from './compression.ts'
import type { BackupItem } from './format.ts'

const CHUNK_BYTES = 1_048_576

export interface Source {
  readonly bytes: number
  close(): Promise<void>
  /** Reads from the beginning. @throws BackupFileError as soon as something does not fit, at the latest behind the last item. */
  items(): AsyncGenerator<BackupItem>
}

export async function openSource(
  context: Pick<CliContext, 'inputChunks' | 'screen'>,
  file: string,
): Promise<Source> {
  const handle = await openRereadable(context, file, 'restore')
  const { size } = await handle.stat()
  return { bytes: size, close: () => handle.close(), items: () => readItems(handle) }
}

/** Opens a file, or `-`, so that it can be read more than once. `command` is named in a hint. */
export async function openRereadable(
  context: Pick<CliContext, 'inputChunks' | 'screen'>,
  file: string,
  command: string,
): Promise<FileHandle> {
  if (file === '-' && context.screen.inIsTerminal)
    throw new UsageError(
      'standard input is a terminal',
      `specify a file, or pipe the input: ... | quorate ${command} -`,
    )
  try {
    return await (file === '-' ? spoolToTempFile(context.inputChunks()) : openNamed(file))
  } catch (error) {
    throw new HintedError(`cannot read ${file === '-' ? 'standard input' : file}: ${messageOf(error)}`)
  }
}

/** A pipe, such as `<(zstd -dc quorate.bak.zst)`, can be read only once, too. */
async function openNamed(file: string): Promise<FileHandle> {
  const handle = await open(file, 'r')
  return (await handle.stat()).isFile() ? handle : spoolToTempFile(handle.createReadStream())
}

/** Everything has to be checked before anything changes, and standard input comes only once. */
async function spoolToTempFile(chunks: AsyncIterable<Uint8Array>): Promise<FileHandle> {
  const name = path.join(tmpdir(), `quorate-input-${randomBytes(8).toString('hex')}`)
  const handle = await open(name, 'wx+', 0o600)
  // The file stays readable here, and is gone with this process, however that ends.
  await rm(name)
  try {
    for await (const chunk of chunks) await handle.writeFile(chunk)
    return handle
  } catch (error) {
    await handle.close()
    throw error
  }
}

async function* readItems(handle: FileHandle): AsyncGenerator<BackupItem> {
  const { bytesRead, buffer } = await handle.read(Buffer.alloc(MAGIC_BYTES), 0, MAGIC_BYTES, 0)
  const reader = new BackupReader()
  for await (const chunk of decompressed(buffer.subarray(0, bytesRead), readChunks(handle), CHUNK_BYTES))
    yield* reader.push(chunk)
  reader.end()
}

async function* readChunks(handle: FileHandle): AsyncGenerator<Buffer> {
  for (let at = 0; ;) {
    // Entries are views of these bytes, so that each read has its own.
    const { bytesRead, buffer } = await handle.read(Buffer.allocUnsafeSlow(CHUNK_BYTES), 0, CHUNK_BYTES, at)
    if (bytesRead === 0) return
    at += bytesRead
    yield buffer.subarray(0, bytesRead)
  }
}
