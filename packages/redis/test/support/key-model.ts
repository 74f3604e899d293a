// A model of the commands of one connection on one integer key, some of which fail.

export type Step = { name: string; key: string; argument: number }

export const textOf = ({ name, key, argument }: Step): string =>
  name === 'GET' || name === 'DEL' ? `${name} ${key}` : `${name} ${key} ${argument}`

/** Returns the value after a command, and its reply. */
function modelled({ name, argument }: Step, value: number | null): readonly [number | null, string] {
  const shown = value === null ? '$-1' : String(value)
  const existed = `:${Number(value !== null)}`
  if (name === 'SET') return [argument, '+OK']
  if (name === 'GETSET') return [argument, shown]
  if (name === 'INCRBY') return [(value ?? 0) + argument, `:${(value ?? 0) + argument}`]
  if (name === 'DEL') return [null, existed]
  return [value, name === 'GET' ? shown : existed]
}

/** Returns the values that a key may have after these commands, one after the other. None if the replies contradict that order. */
export function possibleValues(steps: readonly (Step & { reply: string })[]): (number | null)[] {
  let values: (number | null)[] = [null]
  for (const { reply, ...one } of steps) {
    const ends = values.map((value) => modelled(one, value))
    if (!reply.startsWith('-')) values = ends.filter(([, due]) => due === reply).map(([value]) => value)
    else if (reply.endsWith('may have been done'))
      values = [...new Set([...values, ...ends.map(([value]) => value)])]
    else if (!reply.endsWith('nothing was done')) return []
  }
  return values
}

/**
 * Gives every write a value that no other order of writes would give its key: SET and GETSET write a multiple of 2 ** 30, and INCRBY adds a
 * bit of its own. There must be at most 30 steps.
 */
export const withArguments = <One extends Omit<Step, 'argument'>>(plan: readonly One[]): (One & Step)[] =>
  plan.map((one, at) => ({
    ...one,
    argument: one.name === 'INCRBY' ? 2 ** at : (at + 1) * 2 ** (one.name === 'EXPIRE' ? 20 : 30),
  }))
