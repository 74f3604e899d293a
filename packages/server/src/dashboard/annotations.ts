// Finds the events to mark on the charts: nodes that go down or come up, elections other than transfers, and the beginning of moves.
import type { Annotation } from '@quorate/dashboard'
import { pluralize, sum } from '@quorate/inspection'
import type { ClusterSecond } from './cluster-seconds.ts'

/** A drain or a rebalancing makes many moves in a row, with short pauses, and gets one mark. */
const MOVE_PAUSE_SECONDS = 5

const moves = { movesReplicas: 'replica move', movesSlots: 'slot move' } as const

export const hasMove = ({ samples }: ClusterSecond, kind: keyof typeof moves): boolean =>
  [...samples.values()].some((sample) => sample[kind])

export function annotationsOf(seconds: readonly ClusterSecond[]): Annotation[] {
  return seconds.flatMap((now, index) => {
    const before = seconds[index - 1]
    if (before === undefined) return []
    const found: Annotation[] = []
    const mark = (kind: Annotation['kind'], text: string): void => void found.push({ at: now.at, kind, text })
    // Without a sample of any node, nothing is known about a second.
    const down = before.samples.size === 0 ? [] : now.down.filter((name) => !before.down.includes(name))
    const up = now.samples.size === 0 ? [] : before.down.filter((name) => !now.down.includes(name))
    const elections = sum([...now.samples.values()].map((sample) => sample.elections))
    if (down.length > 0) mark('down', `${namesOf(down)} down`)
    if (up.length > 0) mark('up', `${namesOf(up)} up`)
    if (elections > 0) mark('election', pluralize(elections, 'election'))
    const lately = seconds.slice(Math.max(0, index - MOVE_PAUSE_SECONDS), index)
    for (const kind of ['movesReplicas', 'movesSlots'] as const)
      if (hasMove(now, kind) && !lately.some((one) => hasMove(one, kind))) mark('move', moves[kind])
    return found
  })
}

const namesOf = (names: readonly string[]): string =>
  names.length > 2 ? pluralize(names.length, 'node') : names.join(', ')
