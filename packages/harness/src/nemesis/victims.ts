import type { Machine } from '../lab/machine.ts'
import type { RealContext } from './nemesis.ts'

/** Takes all machines if that is wanted and possible, else a minority. Returns null if there is none. */
export function drawVictims(
  { lab, random, claim }: RealContext,
  wantsAll: boolean,
): readonly Machine[] | null {
  const all = lab.machines.length
  const minority = 1 + Math.floor(random.next() * Math.floor((all - 1) / 2))
  return (wantsAll ? claim(all) : null) ?? claim(minority)
}
