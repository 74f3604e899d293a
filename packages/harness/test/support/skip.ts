// Why a test is skipped on a system that lacks something. `npm test` ends with these reasons. CI has to be able to run every test.
import type { TestContext } from 'vitest'
import { findReferenceRedis, REFERENCE_MISSING } from '../../src/real/redis-comparison/reference-redis.ts'
import { skipReasonFor } from '../../src/shared/os/debian-package.ts'
import { EXIT_SKIPPED } from '../../src/shared/os/errors.ts'
import type { Ended } from './run-built.ts'

/** For tests and hooks that may install packages: a busy machine takes two minutes for that. */
export const INSTALL_MS_MAX = 300_000

/** Skips a test that needs Debian packages, given with a program of each, where they are not installed. In CI it installs them. */
export function skipWithout({ skip }: TestContext, packages: Readonly<Record<string, string>>): void {
  const lack = skipReasonFor(packages)
  skip(lack !== null, lack ?? '')
}

/** Skips a test that needs the reference Redis, where it is not installed. In CI it installs that server. */
export async function skipWithoutReferenceRedis({ skip }: TestContext): Promise<void> {
  skip((await findReferenceRedis()) === null, REFERENCE_MISSING)
}

/** Skips a test whose program has said that this system lacks something. */
export function skipIfLacking({ skip }: TestContext, { code, output }: Ended): void {
  const [reason = ''] = output.trim().split('\n').slice(-1)
  skip(code === EXIT_SKIPPED && process.env['CI'] !== 'true', reason.replace('SKIPPED: ', ''))
}
