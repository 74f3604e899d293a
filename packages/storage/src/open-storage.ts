// Opens a data directory: docs/internals/storage.md, "Recovery". Data that cannot be trusted is refused or quarantined, never truncated.
//
// The node first takes the kernel lock on `guard/LOCK`. Two older locks keep out releases without a guard: `state/LOCK`, and then the
// file `lock` (the reverse at a first start). `lock` names the holder's process id, start time and machine boot, so a killed holder
// blocks nobody.
import path from 'node:path'
import { asError, type DiskLock } from '@quorate/runtime'
import { LossConsent, refuseIfMissing } from './accept-loss.ts'
import { checkAgainstStore, quarantineMissing } from './check-stores.ts'
import { DISK_BYTES_MIN, diskLimitsFor } from './disk-limits.ts'
import { isDiskFullError, classifyDiskError, StorageRefusedError } from './failure.ts'
import {
  NEW_DIRECTORY_FORMAT,
  type NodeFile,
  NodeFileWriter,
  readNodeFile,
  checkNodeName,
} from './identity.ts'
import { seedOf } from './log/checksum.ts'
import { BALLAST_BYTES, SEGMENT_BYTES, SEGMENT_BYTES_MIN } from './log/limits.ts'
import { closeLog, recoverLog, type RecoveredLog } from './log/recover.ts'
import { listSegments } from './log/segment-files.ts'
import { startLog } from './log/start-log.ts'
import type { SegmentedLog } from './log/write-ahead-log.ts'
import { openedStorage } from './opened-storage.ts'
import { releaseBallast, DiskSpaceMonitor } from './disk-space.ts'
import type { DirectoryLock, ReplicaHead, StateStore } from './state/state-store.ts'
import type { Storage, StorageOptions } from './storage.ts'

const DIR_ID_BYTES = 16
/**
 * The entries that hold users' data, the hashes of tokens or a lock. Releases up to 0.11.0 left their modes to the umask, and a copy or a
 * restored volume may have any mode. The data directory itself keeps the mode that the operator gave it.
 */
const PRIVATE_ENTRIES = ['log', 'state', 'flight', 'plan', 'guard']

/**
 * Locks and opens a data directory, creating it if necessary. All returned state is durable, so the node may act on it immediately. On
 * failure, closes everything and rejects with `StorageRefusedError` or the disk's error. Damage to a part of the log or the store is
 * reported through quarantined replicas and `damage` instead, and so are missing files once the operator has accepted their loss.
 */
export async function openStorage(options: StorageOptions): Promise<Storage> {
  const segmentBytes = options.segmentBytes ?? SEGMENT_BYTES
  if (!Number.isSafeInteger(segmentBytes) || segmentBytes < SEGMENT_BYTES_MIN) {
    throw new RangeError(
      `segmentBytes must be an integer of at least ${SEGMENT_BYTES_MIN}, got ${segmentBytes}`,
    )
  }
  const consent = new LossConsent()
  try {
    return await tryToOpen(options, segmentBytes, consent)
  } catch (error) {
    // If the disk is full, delete the ballast file and retry. An exhausted quota does not show in the free space, so this failure is the
    // only sign of it.
    if (!isDiskFullError(error) || !releaseBallast(options.disk, options.directory))
      throw classifyDiskError(error)
  }
  return tryToOpen(options, segmentBytes, consent).catch((error: unknown) => {
    throw classifyDiskError(error)
  })
}

/** The resources to close if opening fails partway. */
interface Opened {
  guard: DirectoryLock | null
  lock: DiskLock | null
  store: StateStore | null
  recovered: RecoveredLog | null
  log: SegmentedLog | null
}

async function tryToOpen(
  options: StorageOptions,
  segmentBytes: number,
  consent: LossConsent,
): Promise<Storage> {
  const opened: Opened = { guard: null, lock: null, store: null, log: null, recovered: null }
  try {
    return await open(options, segmentBytes, consent, opened)
  } catch (error) {
    await opened.log?.close().catch(() => {})
    if (opened.log === null && opened.recovered !== null) closeLog(opened.recovered)
    await opened.store?.close().catch(() => {})
    opened.lock?.release()
    await opened.guard?.release().catch(() => {})
    throw error
  }
}

async function open(
  options: StorageOptions,
  wantedBytes: number,
  consent: LossConsent,
  opened: Opened,
): Promise<Storage> {
  const { disk, clock, timers, directory } = options
  const guard = await enterDirectory(options, consent, opened)
  // Use the disk's total size rather than its free space, so that a large but full disk does not get the limits of a small disk.
  const sizes = diskLimitsFor(disk.totalBytes(directory))
  const segmentBytes = Math.min(wantedBytes, sizes.segmentBytesMax)
  const { retainBytes = 2 * segmentBytes } = options
  checkDiskSize(options, wantedBytes)
  // Do not scale the ballast down on a small disk, because startup writes the same amount even with smaller segments.
  const ballastBytes = Math.min(BALLAST_BYTES, wantedBytes)
  const space = new DiskSpaceMonitor({ disk, clock, directory, ballastBytes, lowBytes: sizes.lowBytes })
  space.releaseBallastIfLow()
  const { lock, nodeFile, store } = await openIdentity(options, opened)
  for (const name of PRIVATE_ENTRIES) disk.makePrivate?.(path.join(directory, name))
  const before = nodeFile.content
  const logDirectory = path.join(directory, 'log')
  disk.makeDirectory(logDirectory)
  await disk.syncDirectory(directory)

  const dirId = Buffer.from(before.dirId, 'hex')
  const syncedPositions = [before.logPosition, store.checkpointPosition]
  const recovered = recoverLog(disk, logDirectory, { dirId, seed: seedOf(dirId) }, syncedPositions)
  opened.recovered = recovered
  if (recovered.files.all.length === 0 && recovered.table.nodeDamage !== null) {
    throw new StorageRefusedError(
      'DAMAGED',
      `the log in ${logDirectory} is lost: ${recovered.table.nodeDamage}`,
    )
  }
  const heads = await store.heads()
  await reconcile(options, recovered, store, heads, consent.isGiven)

  // Record the log position before startup advances it by adding a segment. Peers use the position to detect an old copy of the directory,
  // which would otherwise appear newer after each restart without peer contact.
  if (before.silentSince === null) await nodeFile.change({ silentSince: recovered.readUpTo })

  const log = await startLog(recovered, {
    disk,
    clock,
    timers,
    directory: logDirectory,
    segmentBytes,
    retainBytes: Math.min(retainBytes, sizes.retainBytesMax),
    onSynced: options.onSynced,
    onFailure: options.onFailure,
    onSegment: (logPosition) => {
      space.recheck()
      nodeFile.change({ logPosition }).catch((error: unknown) => {
        // A full disk is not fatal at this point: the file keeps an older position, which is safe, and the log may be about to free space.
        if (!isDiskFullError(error)) log.fail(asError(error))
      })
    },
    releaseSpace: () => space.release(),
    onLowSpace: () => space.recheck(),
  })
  opened.log = log
  await nodeFile.change({ logPosition: log.syncedPosition })
  await space.ensureBallast(dirId)
  return openedStorage({ disk, directory, guard, lock, nodeFile, store, log, recovered, heads, space, sizes })
}

/** Creates and locks the directory, and takes the operator's consent to a loss from it. */
async function enterDirectory(
  { disk, directory, openStateStore, isLogOnly = false }: StorageOptions,
  consent: LossConsent,
  opened: Opened,
): Promise<DirectoryLock | null> {
  disk.makeDirectory(directory)
  // Take the lock before writing or deleting anything in the directory.
  const guard = (await openStateStore.lockDirectory?.(directory)) ?? null
  opened.guard = guard
  if (!isLogOnly) await consent.take(disk, directory)
  return guard
}

/** Refuses a directory with missing data before anything is given up, and otherwise acts on the check of the store against the log. */
async function reconcile(
  { directory, isLogOnly = false }: StorageOptions,
  recovered: RecoveredLog,
  store: StateStore,
  heads: readonly ReplicaHead[],
  isLossAccepted: boolean,
): Promise<void> {
  const check = checkAgainstStore(recovered, store, heads, path.join(directory, 'state'))
  const missing = [...recovered.missing, ...(isLogOnly ? [] : check.missing)]
  if (!isLossAccepted) refuseIfMissing(directory, missing)
  quarantineMissing(recovered, missing)
  if (check.hasAllBatches && !isLogOnly) await store.removeStrayFiles()
}

/** Refuses to create a node on a disk that is too small. Existing directories are exempt, as are tests with tiny segments. */
function checkDiskSize({ disk, directory }: StorageOptions, segmentBytes: number): void {
  const totalBytes = disk.totalBytes(directory)
  if (totalBytes >= DISK_BYTES_MIN || segmentBytes < SEGMENT_BYTES) return
  if (disk.exists(path.join(directory, 'node.json'))) return
  const [has, needs] = [totalBytes, DISK_BYTES_MIN].map((bytes) => `${Math.floor(bytes / 2 ** 20)} MiB`)
  throw new StorageRefusedError(
    'NO_SPACE',
    `the file system of ${directory} holds only ${has}, but a node needs at least ${needs}`,
  )
}

/** Reads or creates the directory's identity, increments the boot number, and opens the state store. */
async function openIdentity(
  options: StorageOptions,
  opened: Opened,
): Promise<{ lock: DiskLock; nodeFile: NodeFileWriter; store: StateStore }> {
  const { disk, directory } = options
  const before = identityOf(options, path.join(directory, 'log'))
  // Open the state store before touching the lock file and boot number. A node of an earlier release may be using this directory from
  // another container. It does not take the directory lock (`guard`), so only the store's own lock reveals it.
  if (before.logPosition > 0) opened.store = await openStore(options, before)
  const lock = disk.lock(path.join(directory, 'lock'))
  opened.lock = lock
  const nodeFile = new NodeFileWriter(disk, path.join(directory, 'node.json'), before)
  // The boot number must be durable before any message carries it, and a new store must be created only after its identity is on disk.
  await nodeFile.change({ boot: before.boot + 1 })
  const store = opened.store ?? (await openStore(options, before))
  opened.store = store
  return { lock, nodeFile, store }
}

async function openStore(
  { openStateStore, directory }: StorageOptions,
  { dirId, logPosition }: NodeFile,
): Promise<StateStore> {
  // `logPosition` is recorded before an opened directory is used, so 0 means that the first startup has not completed yet.
  const store = await openStateStore(path.join(directory, 'state'), dirId, logPosition === 0)
  if (store.dirId === dirId) return store
  await store.close()
  throw new StorageRefusedError(
    'WRONG_IDS',
    `the state store belongs to directory ${store.dirId}, not ${dirId}`,
  )
}

/**
 * Returns the stored identity, or creates a new identity. A directory that has data but no identity is refused, because it may belong to
 * another node (A8).
 */
function identityOf({ disk, directory, name, random }: StorageOptions, logDirectory: string): NodeFile {
  const found = readNodeFile(disk, path.join(directory, 'node.json'))
  if (found !== null) {
    checkNodeName(found, name, directory)
    return found
  }
  const hasLog = disk.exists(logDirectory) && listSegments(disk, logDirectory).length > 0
  if (hasLog || disk.exists(path.join(directory, 'state'))) {
    throw new StorageRefusedError('DAMAGED', `${directory} contains data, but its node.json is missing`)
  }
  const dirId = Buffer.from(random.bytes(DIR_ID_BYTES)).toString('hex')
  return {
    format: NEW_DIRECTORY_FORMAT,
    dirId,
    clusterId: null,
    name,
    boot: 0,
    logPosition: 0,
    silentSince: null,
    hasLevelFormat: false,
  }
}
