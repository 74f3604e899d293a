// The language of fault schedules: a printed schedule is read back, and one that cannot be followed is refused with a reason.
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { faultNamed, faults as table, whyNotSimulated } from '../../../src/shared/nemesis/faults.ts'
import { flag, offset, rate, integer } from '../../../src/shared/nemesis/argument.ts'
import {
  durationOf,
  familyOf,
  formatFault,
  formatSchedule,
  parseSchedule,
  ScheduleError,
  type ScheduledFault,
} from '../../../src/shared/nemesis/schedule.ts'

/** The arguments that a fault of any kind may have. They are written out here too, so that a changed shape is noticed. */
const name = fc.stringMatching(/^[nc][1-9][0-9]{0,2}$/)
const names = fc.array(name, { minLength: 1, maxLength: 5 })
const count = fc.nat(100_000)
const counts = fc.array(count, { minLength: 1, maxLength: 5 })
const fraction = fc.nat(60_000).map((value) => value / 1000)
const yesNo = fc.boolean()
const ofNode = { node: name, for: count }
const ofNodes = { nodes: names, for: count }
const crash = fc.record({ ...ofNodes, back: counts })
const wall = fc.integer({ min: -3_600_000, max: 3_600_000 }).map((value) => value + 0)
const operations = fc.oneof(
  fc.record({ do: fc.constant('change'), change: fc.record({ drain: names, paused: yesNo }) }),
  fc.record({ do: fc.constant('remove'), node: name }),
)
const manner = { for: count, reject: yesNo, flap: fc.array(count, { maxLength: 6 }) }
const faultArguments: Record<string, fc.Arbitrary<object>> = {
  crash,
  'crash-all': crash,
  'power-loss': crash,
  'power-loss-all': crash,
  'crash-at-boundary': fc.record({ ...ofNode, nth: count, power: yesNo }),
  'crash-then-power-loss': fc.record({ ...ofNodes, back: count, dark: count }),
  'crash-at-step': fc.record({
    step: fc.constantFrom('recorded', 'expected', 'frozen', 'accepted', 'purged', 'dropped', 'thawed'),
    role: fc.constantFrom('source', 'target', 'meta'),
    power: yesNo,
    for: count,
  }),
  'crash-during-apply': fc.record({ ...ofNode, power: yesNo }),
  move: fc.record({ ...ofNodes, to: names }),
  plan: fc.record({ ...ofNode, operation: operations }),
  slots: fc.record({ ...ofNode, operation: operations }),
  'slots-and-back': fc.record({ from: count, to: count, for: count }),
  drain: fc.record(ofNode),
  pause: fc.record(ofNode),
  starve: fc.record({ for: count, 'up-to': count }),
  'partition-one': fc.record({ node: name, ...manner }),
  'partition-halves': fc.record({ nodes: names, ...manner }),
  'partition-bridge': fc.record({ node: name, nodes: names, ...manner }),
  'partition-one-way': fc.record({ node: name, ...manner }),
  'partition-deaf': fc.record({ node: name, ...manner }),
  'partition-ring': fc.record({ nodes: names, ...manner }),
  delay: fc.record({ ...ofNodes, extra: count }),
  loss: fc.record({ ...ofNodes, share: fraction }),
  cut: fc.record({ nodes: names }),
  'slow-link': fc.record({ from: name, to: name, for: count, extra: count }),
  'black-hole': fc.record({
    from: name,
    to: name,
    for: count,
    channel: fc.constantFrom('control', 'append', 'bulk'),
    ways: fc.constantFrom('out', 'back', 'both'),
    once: yesNo,
  }),
  swizzle: fc.record({ ...ofNodes, clog: counts, unclog: counts }),
  clock: fc.record({ ...ofNode, rate: fraction, wall }),
  'leader-clock': fc.record({ ...ofNode, wall }),
  transfer: fc.record({ ...ofNode, groups: counts }),
  members: fc.record({ group: count, ...ofNodes, withdraw: fc.option(count) }),
  'client-crash': fc.record({ client: name, for: count }),
  'client-pause': fc.record({ client: name, for: count }),
  'client-sleep': fc.record({ client: name, for: count }),
  'client-clock': fc.record({ client: name, for: count, rate: fraction, wall }),
  'client-cut': fc.record({ client: name, for: count, direction: fc.constantFrom('in', 'out', 'both') }),
  'client-disconnect': fc.record({ client: name, for: count }),
  'disk-slow': fc.record({ ...ofNode, 'up-to': count }),
  'disk-error': fc.record({
    ...ofNode,
    operation: fc.constantFrom('write', 'sync', 'syncDirectory'),
    store: yesNo,
    nth: count,
  }),
  'disks-full': fc.record({ ...ofNodes, restart: yesNo }),
  'disk-full': fc.record({ ...ofNode, free: count }),
  'bit-rot': fc.record({ ...ofNode, power: yesNo, store: yesNo, flips: count, chance: count, back: count }),
  wipe: fc.record({ ...ofNode, power: yesNo, back: count }),
  'old-copy': fc.record({ ...ofNode, lives: count, chance: count }),
  storm: fc.record({
    for: count,
    delay: fraction,
    loss: fraction,
    duplication: fraction,
    overtaking: fraction,
  }),
}

const allKinds = Object.keys(faultArguments)
const fault = fc
  .constantFrom(...Object.entries(faultArguments))
  .chain(([kind, given]) => fc.record({ kind: fc.constant(kind), arguments: given, pause: count }))

/** Schedules that a nemesis could have made: in the order of time, and no fault before the last one of its family is over. */
const schedules = fc.array(fault, { maxLength: 20 }).map((drawn) => {
  const faults: ScheduledFault[] = []
  const ends = new Map<string, number>()
  for (const { kind, arguments: given, pause } of drawn) {
    const family = familyOf(kind)
    const atMs = Math.max(ends.get(family) ?? 0, faults.at(-1)?.atMs ?? 0) + pause
    const one = { atMs, kind, arguments: given } as ScheduledFault
    ends.set(family, atMs + durationOf(one))
    faults.push(one)
  }
  return faults
})

function refusal(text: string): Pick<ScheduleError, 'code' | 'line'> | null {
  try {
    parseSchedule(text)
    return null
  } catch (error) {
    if (!(error instanceof ScheduleError)) throw error
    return { code: error.code, line: error.line }
  }
}

describe('schedules', () => {
  it('any schedule is parsed back as it was printed', async () => {
    await fc.assert(
      fc.property(schedules, (faults) => {
        expect(parseSchedule(formatSchedule(faults))).toEqual(faults)
      }),
    )
  })

  it('the simulator supports every kind of fault that schedules use', () => {
    const simulated = table.filter((one) => whyNotSimulated(one) === null)
    expect(simulated.map((one) => one.name)).toEqual(expect.arrayContaining(allKinds))
  })

  it('a schedule may omit an argument that has a default, and is printed without that argument', () => {
    const text = '1.000 partition-one node=n1 for=5\n'
    expect(parseSchedule(text)[0]?.arguments).toEqual({ node: 'n1', for: 5, reject: false, flap: [] })
    expect(formatSchedule(parseSchedule(text))).toBe(text)
  })

  it('parsing any text either succeeds or throws a ScheduleError', async () => {
    const word = fc.oneof(
      fc.constantFrom(
        ...allKinds,
        ...Object.keys(faultNamed('clock').arguments ?? {}),
        '=',
        '\n',
        '#',
        '1.5',
        '-',
        'node=n1',
        'for=',
      ),
      fc.string({ maxLength: 8 }),
    )
    await fc.assert(
      fc.property(fc.array(word, { maxLength: 30 }), (words) => {
        refusal(words.join(' '))
      }),
    )
  })

  it('a schedule may have comments, empty lines, and arguments in any order', () => {
    const text = '# of seed 7\n\n  1.5 pause for=20 node=n1\r\n2 cut nodes=n1,n2\n'
    expect(parseSchedule(text)).toEqual([
      { atMs: 1_500, kind: 'pause', arguments: { node: 'n1', for: 20 } },
      { atMs: 2_000, kind: 'cut', arguments: { nodes: ['n1', 'n2'] } },
    ])
  })

  it.each([
    ['soon pause node=n1 for=5', 'BAD_TIME'],
    ['-1 pause node=n1 for=5', 'BAD_TIME'],
    ['1.2345 pause node=n1 for=5', 'BAD_TIME'],
    ['1 toString', 'UNKNOWN_KIND'],
    ['1', 'UNKNOWN_KIND'],
    ['1 bandwidth nodes=n1 for=5 bytes=9', 'NOT_SIMULATED'],
    ['1 pause node=n1 for=5 power=yes', 'UNKNOWN_ARGUMENT'],
    ['1 pause node=n1 for=5 for=6', 'REPEATED_ARGUMENT'],
    ['1 pause node=n1', 'MISSING_ARGUMENT'],
    ['1 pause node=n1 for=5.5', 'BAD_ARGUMENT'],
    ['1 pause node=N1 for=5', 'BAD_ARGUMENT'],
    ['1 cut nodes=', 'BAD_ARGUMENT'],
    ['1 cut nodes=n1,,n2', 'BAD_ARGUMENT'],
    ['1 wipe node=n1 for=5 back=1 power=true', 'BAD_ARGUMENT'],
    ['9 cut nodes=n1,n2\n1 cut nodes=n1,n2', 'NOT_ASCENDING'],
    ['1 partition-one node=n1 for=5000\n2 slow-link from=n1 to=n2 for=1 extra=1', 'OVERLAP'],
  ])('an invalid schedule is refused with its line and reason: %s', (text, code) => {
    expect(refusal(`# heading\n${text}`)).toEqual({ code, line: text.includes('\n') ? 3 : 2 })
  })

  it('faults of different families may overlap, and a fault may start when the last fault of its family ends', () => {
    const text = '1 pause node=n1 for=5000\n2 cut nodes=n1,n2\n6 pause node=n2 for=1\n'
    expect(parseSchedule(text)).toHaveLength(3)
  })

  it('a fault is printed as its kind followed by its arguments', () => {
    expect(
      formatFault({ kind: 'members', arguments: { group: 2, nodes: ['n1', 'n3'], withdraw: null, for: 9 } }),
    ).toBe('members group=2 nodes=n1,n3 for=9 withdraw=never')
  })
})

describe('argument values', () => {
  it('each argument value has only one accepted spelling', () => {
    expect(['-0', '--1', '1e3', '+1', ' 1', ''].map((text) => offset.parse(text))).toEqual(
      Array.from({ length: 6 }, () => undefined),
    )
    expect(['9007199254740993', '0x10', '-1'].map((text) => integer.parse(text))).toEqual(
      Array.from({ length: 3 }, () => undefined),
    )
    expect(['0.5', '2', '.5', '0.0001', 'Infinity'].map((text) => rate.parse(text))).toEqual([
      0.5,
      2,
      undefined,
      undefined,
      undefined,
    ])
    expect(['yes', 'no', 'maybe'].map((text) => flag.parse(text))).toEqual([true, false, undefined])
  })
})
