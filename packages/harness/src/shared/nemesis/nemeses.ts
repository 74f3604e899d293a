// The choices for `--nemesis`, derived from the fault registry.
import { abilities } from '../lab/abilities.ts'
import type { Arguments } from './argument.ts'
import { type Fault, type Nemesis, unsupportedReasonOf } from './fault.ts'
import { faults } from './faults.ts'

const nemesisOf = (fault: Fault): string => fault.nemesis ?? fault.name
const forRealLab = faults.filter((fault) => fault.abilities?.includes('simulation') !== true)

/** The nemeses that `--nemesis all` and the matrix run. Every fault that works on real processes belongs to one of them. */
export const nemeses: readonly Nemesis[] = [...new Set(forRealLab.map(nemesisOf))].map((name) =>
  anyOf(
    name,
    forRealLab.filter((fault) => nemesisOf(fault) === name),
  ),
)

/** All nemeses, plus each fault under its own name unless a nemesis has that name. A real run rejects faults that need the simulator. */
export const nemesesAndFaults: readonly Nemesis[] = [
  ...nemeses,
  ...faults
    .filter(({ name }) => !nemeses.some((nemesis) => nemesis.name === name))
    .map((fault) => anyOf(fault.name, [fault])),
]

/** The fault that a nemesis has drawn, with its arguments. */
type Drawn = Arguments & { readonly drawn: Fault }

/** Returns a nemesis that picks one of `members` for each injection. It takes its requirements and expectations from the first member. */
function anyOf(name: string, members: readonly Fault[]): Nemesis {
  const [first] = members
  if (first === undefined) throw new Error(`the nemesis ${name} has no fault`)
  const { arguments: _, ...described } = first
  let last: Fault | null = null
  const nemesis: Fault<Drawn> = {
    ...described,
    name,
    about: members.length === 1 ? first.about : `one of ${members.map((fault) => fault.name).join(', ')}`,
    get packages() {
      const needed = (first.abilities ?? []).map((ability) => abilities[ability].packages?.())
      return Object.assign({}, first.packages, ...needed) as Record<string, string>
    },
    prepare: (context) => {
      last = null
      for (const fault of members) fault.prepare?.(context)
    },
    draw: async (context) => {
      const possible = members.filter((fault) => unsupportedReasonOf(fault, context.lab) === null)
      const due = possible.filter((fault) => fault.isEverySecond === true && fault !== last)
      const others = possible.filter((fault) => fault.isEverySecond !== true || members.length === 1)
      for (const fault of [...due, ...context.random.shuffle(others)]) {
        const args = fault.draw === undefined ? {} : await fault.draw(context)
        if (args !== null) return { ...args, drawn: fault }
      }
      return null
    },
    strike: (context, { drawn, ...args }) => {
      last = drawn
      return drawn.strike(context, args)
    },
  }
  return nemesis
}
