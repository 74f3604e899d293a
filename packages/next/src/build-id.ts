// Identifies the build that this process serves. Next.js does not pass its ID to a handler.
import { readFileSync } from 'node:fs'
import path from 'node:path'
import process from 'node:process'
import type { HandlerContext } from './next-types.ts'

const buildIds = new Map<string, string>()

/** Throws if the build's folder cannot be read. */
export function buildIdOf({ serverDistDir }: HandlerContext): string {
  if (serverDistDir === undefined) throw new Error('Next.js has passed no serverDistDir')
  const file = path.join(serverDistDir, '..', 'BUILD_ID')
  const buildId = buildIds.get(file) ?? readFileSync(file, 'utf8').trim()
  buildIds.set(file, buildId)
  // With the option `deploymentId`, all builds have the same ID, and Next.js sets this variable.
  return `${buildId}:${process.env['NEXT_DEPLOYMENT_ID'] ?? ''}`
}
