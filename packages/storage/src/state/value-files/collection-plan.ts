// Decides when garbage is collected from value files, and from which. It does no I/O.
import type { CollectionGoal } from '../state-store.ts'

/** A file, and an estimate of how much of it is live. */
export interface SampledFile {
  readonly number: number
  readonly bytes: number
  readonly liveBytes: number
}

/** A collection is due above this multiple of the live bytes. Less would copy more: at 1.5, random overwrites copy each value about once. */
const SPACE_RATIO_MAX = 1.5
/** A collection ends at this multiple. The difference pays for the next sampling of all files. */
const SPACE_RATIO_GOAL = 1.4
/** This many full files may be garbage however little is live, so that a small store is not collected after every checkpoint. */
const SLACK_FILES = 2
/**
 * Garbage may take this fraction of the space that it shares with the free bytes above the reserve. The rest is for the writes that arrive
 * during a collection.
 */
const SPARE_FRACTION = 1 / 2
/** A collection for lack of space ends at this fraction of the garbage that is allowed, as it does between the two ratios. */
const SPARE_GOAL_FRACTION = (SPACE_RATIO_GOAL - 1) / (SPACE_RATIO_MAX - 1)
/** This fraction of the files may be garbage until the reserve runs out, because freeing less would copy over 15 bytes for each. */
const GARBAGE_FRACTION_MIN = 1 / 16
/** A slow writer makes a file with each checkpoint. Files below this fraction of a full one are merged once there are `SMALL_FILES_MAX`. */
const SMALL_FRACTION = 1 / 16
const SMALL_FILES_MAX = 64

/** `bytes` is the size of all files, and `fileBytes` that of a full one. */
export function isCollectionDue(
  bytes: number,
  liveBytes: number,
  goal: CollectionGoal,
  fileBytes: number,
): boolean {
  const garbageBytes = bytes - liveBytes
  if (goal.garbageBytesMax !== undefined)
    return garbageBytes > Math.min(goal.garbageBytesMax, GARBAGE_FRACTION_MIN * bytes)
  return (
    bytes > SPACE_RATIO_MAX * liveBytes + SLACK_FILES * fileBytes ||
    garbageBytes > garbageThatFits(bytes, garbageBytes, goal)
  )
}

/** Returns how much garbage the disk has room for. Collecting does not change that room, because it turns garbage into free bytes. */
function garbageThatFits(
  bytes: number,
  garbageBytes: number,
  { spareBytes = Infinity }: CollectionGoal,
): number {
  return Math.max(GARBAGE_FRACTION_MIN * bytes, SPARE_FRACTION * (spareBytes + garbageBytes))
}

/** Returns the size of all files at which a collection ends. */
function goalBytes(bytes: number, liveBytes: number, goal: CollectionGoal, fileBytes: number): number {
  // A full disk gets all garbage back at once, or writes would soon fill it again.
  if (goal.garbageBytesMax !== undefined)
    return isCollectionDue(bytes, liveBytes, goal, fileBytes) ? 0 : Infinity
  const garbageBytes = bytes - liveBytes
  const isTolerated = garbageBytes <= GARBAGE_FRACTION_MIN * bytes
  return Math.min(
    SPACE_RATIO_GOAL * liveBytes + (SLACK_FILES * fileBytes) / 2,
    isTolerated ? Infinity : liveBytes + SPARE_GOAL_FRACTION * garbageThatFits(bytes, garbageBytes, goal),
  )
}

/**
 * Returns the files to collect, emptiest first. Taking the oldest instead would copy lasting values in every round. Files that seem wholly
 * dead are always among them.
 */
export function chooseFiles(
  files: readonly SampledFile[],
  goal: CollectionGoal,
  fileBytes: number,
): SampledFile[] {
  const liveBytes = files.reduce((sum, file) => sum + file.liveBytes, 0)
  let bytes = files.reduce((sum, file) => sum + file.bytes, 0)
  const bytesMax = goalBytes(bytes, liveBytes, goal, fileBytes)
  const withGarbage = files.filter((file) => file.liveBytes < file.bytes)
  const chosen: SampledFile[] = []
  for (const file of withGarbage.toSorted(
    (left, right) => left.liveBytes / left.bytes - right.liveBytes / right.bytes,
  )) {
    if (bytes <= bytesMax && file.liveBytes > 0) break
    chosen.push(file)
    bytes -= file.bytes - file.liveBytes
  }
  return chosen
}

/** Returns the small files if there are too many. `sizes` has the bytes of each file. */
export function chooseSmallFiles(sizes: ReadonlyMap<number, number>, fileBytes: number): SampledFile[] {
  const small: SampledFile[] = []
  for (const [number, bytes] of sizes)
    if (bytes < SMALL_FRACTION * fileBytes) small.push({ number, bytes, liveBytes: bytes })
  return small.length < SMALL_FILES_MAX ? [] : small
}
