// Selects the systems that a run of a large cache measures: this build, another build and Valkey.
import { HarnessUsageError, optional, text } from '@quorate/harness'
import { type Build, cachedBuildOf, findBaseline, thisBuild } from '../../quorate/build.ts'
import { hasValkey } from '../../systems/redis.ts'
import { choose } from '../list-flags.ts'

export interface NamedBuild extends Build {
  readonly name: string
}

export interface Subjects {
  readonly builds: readonly NamedBuild[]
  readonly includesValkey: boolean
}

interface SubjectValues {
  readonly beside: string | undefined
  readonly only: string | undefined
}

export const besideFlag: ReturnType<typeof optional<string>> = optional(
  text('another build: a built checkout, a commit or `release`'),
)

export const subjectFlags: Readonly<Record<keyof SubjectValues, ReturnType<typeof optional<string>>>> = {
  beside: besideFlag,
  only: optional(text('comma-separated systems to measure, of this, other and valkey (default: all)')),
}

/** Pass false as `supportsValkey` for a run that measures only Quorate. */
export function selectSubjects({ beside, only }: SubjectValues, supportsValkey: boolean = true): Subjects {
  const known = ['this', ...(beside === undefined ? [] : ['other']), ...(supportsValkey ? ['valkey'] : [])]
  if (beside === undefined && only?.split(',').includes('other') === true)
    throw new HarnessUsageError('--only other needs --beside')
  const wanted = only === undefined ? known : choose('--only', only, known)
  const builds = wanted.includes('this') ? [{ ...thisBuild(), name: 'this build' }] : []
  if (beside !== undefined && wanted.includes('other'))
    builds.push({ ...otherBuild(beside), name: 'other build' })
  return { builds, includesValkey: wanted.includes('valkey') && hasValkey() }
}

export function otherBuild(given: string): Build {
  const found = findBaseline(given, '--beside')
  return 'build' in found ? found.build : cachedBuildOf(found.commit)
}
