// Counts the keys that only the target has, and deletes them for `--mirror` (docs/correctness.md, rule 44).
//
// A mirror asks the source for each key of the target. A list of the source's keys would need unbounded memory, and an incomplete list
// would delete data. A Bloom filter of the listed keys only detects an incomplete list. A mirror refuses an empty source, because a wrong
// URL or a restarted server looks the same.
//
// After its writes, a mirror compares only the keys that differed, because a full comparison would double the time for which the writers
// stop. A write can evict an equal key, but not change it. A second Bloom filter holds the keys that differed; a false positive there
// only causes a further comparison.
import { displayKey, pluralize } from '@quorate/inspection'
import { limits } from '@quorate/protocol'
import { kindOfKey } from './client-lock.ts'
import { type Database, ScanError } from './database.ts'
import { forEachBatch } from './key-reader.ts'
import { isSelected } from './key-selection.ts'
import { type CopyCounts, type CopyOptions, type DatabasePair, type Passes, shortName } from './passes.ts'
import { bytesOf, KeyError, orKeyError } from './resp.ts'
import { headerCommands, headerOf, isExpiring } from './source-key.ts'
import { isTemporaryKey, keyOfTemporary } from './temporary-key.ts'

export interface TargetKey {
  /** Its number in the target. */
  readonly database: number
  /** A key that is not UTF-8 is shown in hex with a `0x` prefix. */
  readonly key: string
}

/** What one scan of a target's database has found. */
interface Survey {
  /** The keys that the source lacks. */
  absent: number
  /** How many of those keys are not about to expire. */
  lasting: number
  /** The first sign that the source was not listed whole. */
  doubt: string | null
}

const EXAMPLES_MAX = 100

export const shown = (key: string): string => displayKey(bytesOf(shortName(key)))

export class Sweep {
  /** The first of the keys that only the target had. */
  readonly examples: TargetKey[] = []
  /** Why `--mirror` has left keys in the target. */
  readonly failures: string[] = []
  readonly #options: CopyOptions
  readonly #passes: Passes
  readonly #counts: CopyCounts
  readonly #warnings: string[]

  constructor(options: CopyOptions, passes: Passes, warnings: string[]) {
    this.#options = options
    this.#passes = passes
    this.#counts = passes.counts
    this.#warnings = warnings
  }

  /** Call it only when all databases have been compared, because a failure in any of them forbids deleting. */
  async run(pair: DatabasePair): Promise<void> {
    const { selection, mirrors, isCheck } = this.#options
    const { source, target } = pair
    // The source is asked again, on the connections that decide what goes, because it may have restarted empty since the comparison.
    const wasSourceEmpty = !(await source.hasKeys(selection))
    const survey = await this.#survey(pair, wasSourceEmpty)
    const isSourceEmpty = wasSourceEmpty || (mirrors && !(await source.hasKeys(selection)))
    if (!mirrors || !this.#mayDelete(pair, survey, isSourceEmpty)) {
      this.#counts.onlyInTarget += survey.lasting
      return
    }
    if (survey.absent === 0) return
    if (target.isSharedWithClient)
      this.#warnings.push(
        "in database 0 of the target, --mirror also deletes the selected entries of Quorate's client, except its locks",
      )
    if (isCheck) this.#counts.deleted += survey.lasting
    else {
      const pass = { hasSourceEmptied: false }
      await forEachBatch(target.scan(selection), async (all) => {
        const keys = all.filter((key) => !isTemporaryKey(key))
        // It asks the source again, because a list of the keys that the survey has found would need unbounded memory.
        const answers = await askSource(source, keys)
        const absent = keys
          .map((key, at) => ({ key, answer: answers[at] }))
          .filter(({ answer }) => answer !== true)
        await Promise.all(absent.map(({ key, answer }) => this.#delete(pair, key, answer, pass)))
      })
      if (pass.hasSourceEmptied)
        this.failures.push(
          `--mirror stopped deleting in database ${target.number} of the target, because database ${source.number} of the source has lost all its keys; the target keeps the keys that were copied`,
        )
    }
  }

  /** Also deletes the temporary keys of interrupted copies. */
  async #survey(pair: DatabasePair, isSourceEmpty: boolean): Promise<Survey> {
    const { target } = pair
    const { selection, mirrors, isCheck } = this.#options
    const survey: Survey = { absent: 0, lasting: 0, doubt: null }
    // The temporary key of a selected key can begin with an excepted prefix.
    await forEachBatch(target.scan({ ...selection, excepted: [] }), async (all) => {
      const [keys, temporary]: [string[], string[]] = [[], []]
      for (const key of all) {
        const isTemporary = isTemporaryKey(key)
        if (isSelected(selection, isTemporary ? keyOfTemporary(key) : key))
          (isTemporary ? temporary : keys).push(key)
      }
      await this.#surveyKeys(pair, keys, isSourceEmpty, survey)
      // A temporary key that stays after an error expires by itself.
      if (!isCheck) await target.pipeline(temporary.map((key) => ({ key, commands: [['DEL', key]] })))
      this.#passes.finishedKeys += all.length
    }).catch((error: unknown) => {
      if (mirrors || !(error instanceof ScanError)) throw error
      this.#warnings.push(`the target may have keys that the source lacks: ${error.message}`)
    })
    return survey
  }

  async #surveyKeys(
    { source, target }: DatabasePair,
    keys: readonly string[],
    isSourceEmpty: boolean,
    survey: Survey,
  ): Promise<void> {
    const answers = isSourceEmpty ? [] : await askSource(source, keys)
    const absent: string[] = []
    for (const [at, key] of keys.entries()) {
      const answer = answers[at]
      if (answer instanceof KeyError)
        survey.doubt ??= `it does not tell whether it has the key ${shown(key)}: ${answer.message}`
      if (answer !== true) absent.push(key)
      // The copy has not overwritten a key that SCAN left out.
      else if (this.#passes.wasLeftOut(source.number, key))
        survey.doubt ??= `SCAN left out its key ${shown(key)}`
    }
    survey.absent += absent.length
    const headers = await target.pipeline(
      absent.map((key) => ({ key, commands: headerCommands(target, key) })),
    )
    for (const [at, key] of absent.entries()) {
      const header = orKeyError(() => headerOf(target, headers[at] ?? []))
      // A key that has just expired at the source does not count, although the target may still have it.
      if (
        !(header instanceof KeyError) &&
        (header[0] === 'none' || isExpiring(header[1], target.nodeOf(key)))
      )
        continue
      survey.lasting += 1
      if (this.examples.length < EXAMPLES_MAX)
        this.examples.push({ database: target.number, key: shown(key) })
    }
  }

  /** Records the reason if the mirror must not delete in this database. */
  #mayDelete({ source, target }: DatabasePair, survey: Survey, isSourceEmpty: boolean): boolean {
    const refuse = (reason: string): false => {
      this.failures.push(
        `--mirror deletes nothing in database ${target.number} of the target, because ${reason}`,
      )
      return false
    }
    const { prefixes, excepted } = this.#options.selection
    const isWhole = prefixes.length + excepted.length === 0
    const flush = `FLUSHDB there${isWhole ? '' : ' (which also deletes the keys that you did not select)'}`
    const doubt = source.mayLackKeys ? 'it is a replica that may have no link to its primary' : survey.doubt
    if (doubt !== null)
      return refuse(
        `database ${source.number} of the source could not be listed whole: ${doubt}; correct that, or run ${flush} and copy again`,
      )
    const owner = target.isSharedWithClient ? ", which may be entries of Quorate's client," : ''
    if (isSourceEmpty && survey.lasting > 0)
      return refuse(
        `database ${source.number} of the source ${isWhole ? 'looks empty' : 'shows no selected key'}; if the target's ${pluralize(survey.lasting, 'key')}${owner} should stay, name the other databases with --db; if they should go, run ${flush}`,
      )
    const hasFailed = this.#counts.skipped + this.#counts.different > 0
    if (hasFailed && survey.lasting > 0)
      return refuse(
        `keys were skipped or differ; correct them, or leave them out with --except; if the target is full, run ${flush} and copy again`,
      )
    return !isSourceEmpty && !hasFailed
  }

  /** `answer` is what the source has just said about the key. */
  async #delete(
    { source, target }: DatabasePair,
    key: string,
    answer: boolean | KeyError | undefined,
    pass: { hasSourceEmptied: boolean },
  ): Promise<void> {
    if (pass.hasSourceEmptied) return
    try {
      if (answer instanceof KeyError) throw answer
      // A client may have taken a lock of this name since SCAN listed the key.
      if (answer !== false || (target.isQuorate && (await kindOfKey(target, key)) !== 'data')) return
      // The source loses a key that it had in the comparison if the key expires, but also if it is a replica whose primary restarts empty.
      if (
        this.#passes.listed?.mayHave(source.number, key) === true &&
        !(await source.hasKeys(this.#options.selection))
      )
        pass.hasSourceEmptied = true
      if (pass.hasSourceEmptied) return
      const deleted = Number(await target.nodeOf(key).send(['DEL', key]))
      this.#counts.deleted += deleted
    } catch (error) {
      if (!(error instanceof KeyError)) throw error
      this.#counts.onlyInTarget += 1
      if (this.failures.length < EXAMPLES_MAX)
        this.failures.push(
          `--mirror could not delete the key ${shown(key)} in database ${target.number}: ${error.message}`,
        )
    }
  }
}

/** Resolves with whether the source has each key, or with its error. An error proves nothing: the key may be in a slot that moves. */
export async function askSource(source: Database, keys: readonly string[]): Promise<(boolean | KeyError)[]> {
  const answers = await source.exist(keys)
  return answers.map((answer, at) => !(source.isQuorate && isImpossible(keys[at] ?? '')) && answer)
}

/** Returns true for a name that Quorate cannot have. */
export const isImpossible = (key: string): boolean => key === '' || key.length > limits.keyBytes
