// The rule for a leader's successor (docs/correctness.md, rule 51).
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import {
  objectionToSuccessor,
  rankSuccessors,
  type SuccessorCandidate,
  type TransferCause,
} from '../src/successor.ts'

const ideal: SuccessorCandidate = {
  matchIndex: 9,
  eligibility: 'fit',
  wasAsked: false,
  state: 'current',
  hasExpiredCertificate: false,
  hasExpiredLeader: false,
  isLeaving: false,
  isDrained: false,
  reportsSteadily: true,
  isCold: false,
  isPreferred: true,
  lacksCommits: false,
}
const causes = ['balanceUnderLoad', 'balance', 'expiry', 'removal', 'operator', 'failure', 'forced'] as const

/** Each flaw, gravest first, with the least urgent cause that accepts it. */
const flaws: readonly (readonly [Partial<SuccessorCandidate>, TransferCause])[] = [
  [{ state: 'silent' }, 'forced'],
  [{ eligibility: 'unfit' }, 'forced'],
  [{ wasAsked: true }, 'balanceUnderLoad'],
  [{ eligibility: 'stopping' }, 'forced'],
  [{ eligibility: 'full' }, 'forced'],
  [{ state: 'behind' }, 'operator'],
  [{ hasExpiredCertificate: true }, 'failure'],
  [{ isLeaving: true }, 'operator'],
  [{ isDrained: true }, 'expiry'],
  [{ reportsSteadily: false }, 'expiry'],
  [{ isCold: true }, 'balance'],
  [{ isPreferred: false }, 'balanceUnderLoad'],
  [{ lacksCommits: true }, 'expiry'],
  [{ matchIndex: 8 }, 'balanceUnderLoad'],
]
const voterWith = (some: typeof flaws): SuccessorCandidate =>
  Object.assign({ ...ideal }, ...some.map(([flaw]) => flaw))

it.each(flaws)('a voter with %o may take over from the cause %s on', (flaw, first) => {
  const accepting = causes.filter((cause) => objectionToSuccessor({ ...ideal, ...flaw }, cause) === null)
  expect(accepting).toEqual(causes.slice(causes.indexOf(first)))
})

it('one flaw weighs more than all lesser flaws together', () => {
  for (const [at, flaw] of flaws.entries()) {
    const [worse, better] = [voterWith([flaw]), voterWith(flaws.slice(at + 1))]
    expect(rankSuccessors([worse, better], 'forced')).toEqual([better, worse])
    expect(rankSuccessors([better, worse], 'forced')).toEqual([better, worse])
  }
})

/** Returns the causes for which a node in this state tries to give its leadership away. */
function causesOf({
  eligibility,
  isLeaving,
  hasExpiredCertificate,
  isDrained,
}: SuccessorCandidate): TransferCause[] {
  const holds = {
    failure: eligibility !== 'fit',
    removal: isLeaving,
    expiry: hasExpiredCertificate,
    balance: isDrained,
  }
  return (['failure', 'removal', 'expiry', 'balance'] as const).filter((cause) => holds[cause])
}

it('leadership never returns to a node while no node changes its state', async () => {
  const voter = fc.subarray([...flaws], { maxLength: 4 }).map(voterWith)
  await fc.assert(
    fc.property(fc.array(voter, { minLength: 2, maxLength: 5 }), (voters) => {
      const follow = (leader: SuccessorCandidate, earlier: readonly SuccessorCandidate[]): void => {
        expect(earlier.includes(leader)).toBe(false)
        const others = voters.filter((one) => one !== leader)
        const hasExpiredLeader = leader.hasExpiredCertificate
        const seen = others.map((original) => ({ ...original, hasExpiredLeader, original }))
        for (const cause of causesOf(leader))
          for (const next of rankSuccessors(seen, cause)) follow(next.original, [...earlier, leader])
      }
      for (const first of voters) follow(first, [])
    }),
    { numRuns: 300 },
  )
})
