export { buildVersion } from './build-version.ts'
export type { Clock } from './clock.ts'
export {
  type AsyncDisk,
  type Disk,
  DiskError,
  type DiskFile,
  type DiskLock,
  type FileUsage,
  type ReadableFile,
} from './disk.ts'
export {
  type BoundaryHook,
  type CrashOptions,
  createMemoryDisk,
  type DiskOperation,
  type MemoryDisk,
  type MemoryDiskOptions,
} from './memory/memory-disk.ts'
export {
  type EventOwner,
  type ScheduledEvent,
  UNTRACED,
  VIRTUAL_EPOCH_MS,
  VirtualTime,
} from './memory/virtual-time.ts'
export type { CpuLoad } from './cpu-load.ts'
export { lowercaseUnit, millisecondsOf } from './duration-text.ts'
export { sharedEndOfTurn } from './end-of-turn.ts'
export { asError, connectCodeOf, isError, messageOf } from './errors.ts'
export { decodeText } from './file-text.ts'
export { startHandshakeTimer } from './handshake-timer.ts'
export { type LatePolicy, LateRule } from './late-rule.ts'
export type { HostAddress, NameService } from './name-service.ts'
export {
  type Connection,
  type ConnectionHandlers,
  type NetworkListener,
  type Network,
  NetworkError,
  type PortUsage,
} from './network.ts'
export { idleMsOf, IN_FLIGHT_MAX, Pacer, type PacerDeps } from './pacer.ts'
export { hasRoomInContainer, type ProcessMemory } from './process-memory.ts'
export type { Random } from './random.ts'
export type { PemSource, TlsContextSource, TlsOptions } from './tls-options.ts'
export { createRealClock } from './real/clock.ts'
export { realIdleMs } from './real/cpu-load.ts'
export { createRealDisk } from './real/disk.ts'
export { checkLockCovering, lockHolder } from './real/lock-file.ts'
export { createRealNameService } from './real/name-service.ts'
export { chownAllToParent, chownToParent } from './real/owner.ts'
export { PRIVATE_DIRECTORY_MODE } from './real/permissions.ts'
export { acceptPriority, LISTEN_BACKLOG } from './real/accept-priority.ts'
export { destroySocket, shareErrorOnDestroy } from './real/destroy-socket.ts'
export { HandshakeQueue } from './real/handshake-queue.ts'
export { openFilesMax } from './real/open-files.ts'
export { openSockets } from './real/open-sockets.ts'
export { createRealProcessMemory } from './real/process-memory.ts'
export { createRealRandom } from './real/random.ts'
export { createRealRuntime, type RealRuntimeOptions } from './real/runtime.ts'
export { SkippableTime } from './real/skippable-time.ts'
export { POOL_THREADS_DEFAULT, requestedPoolSize, threadPoolSize } from './real/thread-pool.ts'
export { createRealTimers, DELAY_MS_MAX } from './real/timers.ts'
export { systemErrorCode } from './real/system-error.ts'
export { redactAddress } from './redact-address.ts'
export type { Runtime } from './runtime.ts'
export { createSeededRandom } from './seeded-random.ts'
export { Semaphore } from './semaphore.ts'
export type { Timer, Timers } from './timers.ts'
export { BudgetQueue, type Lane, TURN_BUDGET_US, TurnBudget } from './turn-budget.ts'
export { writeSecret } from './real/write-secret.ts'
export { closestMatch } from './closest-match.ts'
export { runtimeRefusal } from './runtime-version.ts'
