// Finds the transcripts in packages/redis/suite/answers.
import { readdirSync, readFileSync } from 'node:fs'
import path from 'node:path'
import { fileURLToPath } from 'node:url'
import { parseTranscript, type Section } from './transcript.ts'

const directory = fileURLToPath(new URL('../../../../redis/suite/answers', import.meta.url))

export interface TranscriptFile {
  readonly name: string
  readonly path: string
  readonly text: string
  readonly sections: readonly Section[]
  /** True if the file's first line names another server than the reference Redis. */
  readonly isFromOtherServer: boolean
}

export function readTranscripts(): TranscriptFile[] {
  return readdirSync(directory)
    .filter((name) => name.endsWith('.txt'))
    .map((name) => {
      const file = path.join(directory, name)
      const text = readFileSync(file, 'utf8')
      try {
        const sections = parseTranscript(text)
        return { name, path: file, text, sections, isFromOtherServer: text.startsWith('# Recorded from ') }
      } catch (cause) {
        throw new Error(`${name}: ${(cause as Error).message}`, { cause })
      }
    })
}
