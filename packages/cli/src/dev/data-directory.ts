// The directory of `quorate dev`: one folder and one log per node, and a file that describes the cluster.
import { existsSync, mkdirSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { defaultShards, validateMaxBytes, limits } from '@quorate/protocol'
import { PRIVATE_DIRECTORY_MODE } from '@quorate/runtime'
import { formatBytes } from '../usage/arguments.ts'
import { UsageError } from '../exit-code.ts'
import { type DevMembers, type DevOptions, devDefaults } from '../connection/dev-addresses.ts'

const markerName = 'quorate-dev.json'
/** Entries that `dev` itself creates; anything else belongs to the user. */
const ownEntry = /^(?:n\d+|n\d+\.log|quorate-dev\.json|certs|token)$/
/**
 * Entries that Finder, Explorer, Dolphin or the file system leave in any folder. macOS writes `._NAME` beside each file on a volume
 * without extended attributes. `dev` ignores them, and never deletes them.
 */
const systemEntry =
  /^(?:\.DS_Store|\._.*|Icon\r|\.localized|\.Spotlight-V100|\.fseventsd|\.Trash(?:es|-\d+)|\.TemporaryItems|(?:eh)?thumbs\.db|desktop\.ini|\$RECYCLE\.BIN|System Volume Information|\.directory|lost\+found)$/i

/**
 * Returns the options of the cluster stored in a directory, or null if the directory is missing or empty. Throws `UsageError` if `dev` did
 * not create the directory.
 */
export function readCluster(directory: string): DevOptions | null {
  if (!existsSync(directory)) return null
  const entries = readdirSync(directory).filter((entry) => !systemEntry.test(entry))
  if (entries.length === 0) return null
  const unknownEntry = entries.find((entry) => !ownEntry.test(entry))
  if (unknownEntry !== undefined || !entries.includes(markerName))
    throw new UsageError(
      `${directory} is not a "quorate dev" data directory${unknownEntry === undefined ? '' : ` (it contains "${unknownEntry}")`}`,
      'choose another directory with --data; nothing was changed',
    )
  return parseMarker(readFileSync(path.join(directory, markerName), 'utf8'), directory)
}

/**
 * Combines explicit flags, stored options and defaults, in that order of precedence. Rejects flags that conflict with the stored options.
 * `chooseMembers` checks `--nodes`.
 */
export function chooseOptions(explicit: Partial<DevOptions>, stored: DevOptions | null): DevOptions {
  if (stored === null) return chooseNew(explicit)
  const chosen = { ...stored, ...explicit }
  for (const name of ['shards', 'port', 'maxBytes'] as const)
    if (chosen[name] !== stored[name])
      throw new UsageError(
        `${flagOf(name, chosen)} conflicts with the existing cluster, which was created with ${flagOf(name, stored)}`,
        'use --fresh to delete the cluster and create a new one, or --data DIR for another directory',
      )
  return chosen
}

/** Chooses the options of a new cluster. If only one of `shards` and `maxBytes` is given, the other is derived from it. */
function chooseNew(explicit: Partial<DevOptions>): DevOptions {
  const { maxBytes = Math.max(devDefaults.maxBytes, (explicit.shards ?? 0) * limits.shardBytesMin) } =
    explicit
  const { shards = defaultShards(maxBytes) } = explicit
  const fault = validateMaxBytes(maxBytes, shards)
  if (fault !== null) throw new UsageError(fault)
  return { ...devDefaults, ...explicit, maxBytes, shards }
}

function flagOf(name: 'shards' | 'port' | 'maxBytes', options: DevOptions): string {
  return name === 'maxBytes' ? `--max-bytes ${formatBytes(options.maxBytes)}` : `--${name} ${options[name]}`
}

/** Deletes only the files that `dev` created. Call it only after `readCluster` has validated the directory. */
export function deleteCluster(directory: string): void {
  for (const entry of readdirSync(directory).filter((name) => ownEntry.test(name)))
    rmSync(path.join(directory, entry), { recursive: true })
}

export function writeCluster(
  directory: string,
  { nodes, shards, port, maxBytes, members }: DevOptions,
): void {
  mkdirSync(directory, { recursive: true, mode: PRIVATE_DIRECTORY_MODE })
  writeFileSync(
    path.join(directory, markerName),
    `${JSON.stringify({ format: 1, nodes, shards, port, maxBytes, members }, null, 2)}\n`,
  )
}

function parseMarker(text: string, directory: string): DevOptions {
  const refuse = (reason: string) =>
    new UsageError(`${path.join(directory, markerName)} ${reason}`, 'choose another directory with --data')
  let parsed: unknown
  try {
    parsed = JSON.parse(text)
  } catch {
    throw refuse('is not JSON')
  }
  if (typeof parsed !== 'object' || parsed === null) throw refuse('is not an object')
  const { format, nodes, shards, port, maxBytes = 0, members } = parsed as Record<string, unknown>
  if (format !== 1) throw refuse('has a newer format than this version supports')
  if (!isPositive(nodes) || !isPositive(shards) || !isPositive(port))
    throw refuse('lacks nodes, shards or port')
  if (maxBytes !== 0 && !isPositive(maxBytes))
    throw refuse('is invalid: maxBytes must be a non-negative integer')
  if (members === undefined) return { nodes, shards, port, maxBytes }
  if (!isMembers(members)) throw refuse('is invalid: members must have numbers up to lastNumber')
  return { nodes, shards, port, maxBytes, members }
}

function isMembers(value: unknown): value is DevMembers {
  const { numbers, lastNumber } = (value ?? {}) as Record<string, unknown>
  return (
    isPositive(lastNumber) &&
    Array.isArray(numbers) &&
    numbers.every((number) => isPositive(number) && number <= lastNumber)
  )
}

function isPositive(value: unknown): value is number {
  return typeof value === 'number' && Number.isSafeInteger(value) && value > 0
}
