// `quorate doctor` says how many failures of nodes the cluster survives.
import { expect, test } from 'vitest'
import { nodeView } from '../support/fake-admin.ts'
import { openTerminal } from '../../../cli/test/support/fake-cache.ts'
import { answered, nodeStatus, shardMap, shardStatus, unanswered } from '../support/reports.ts'

test.each([
  [5, 3, 0, 1, 'the failure of 1 node; to survive 2: quorate rebalance set --copies 5'],
  [5, 5, 0, 2, 'the failure of 2 nodes'],
  [5, 5, 1, 1, 'the failure of 1 node'],
  [4, 3, 0, 1, 'the failure of 1 node'],
  [3, 3, 1, 0, 'no failure of a node'],
])(
  'doctor says what %d nodes with %d copies survive while %d are down',
  async (count, copies, down, tolerance, says) => {
    const terminal = openTerminal()
    const all = Array.from({ length: count }, (_, at) => `n${at + 1}`)
    const voters = all.slice(0, copies)
    const shardsAt = (at: number) =>
      at < copies
        ? [0, 1].map((group) => shardStatus(group, at === 0 ? 'leader' : 'follower', { voters }))
        : []
    terminal.cache.reports = all.map((name, at) =>
      at >= count - down ? unanswered(name) : answered(nodeStatus(name, shardsAt(at))),
    )
    terminal.cache.map = { ...shardMap([voters], voters), nodes: shardMap([all]).nodes }
    terminal.cache.admin.current = {
      ...terminal.cache.admin.current,
      copies,
      nodes: all.map((name) => nodeView(name)),
    }
    expect((await terminal.type('doctor')).out).toContain(`the cluster survives ${says}\n`)
    const { code, out } = await terminal.type('doctor', '-o', 'json')
    expect(JSON.parse(out)).toMatchObject({
      failureTolerance: tolerance,
      ...(down === 0 && { findings: [] }),
    })
    expect(code).toBe(down === 0 ? 0 : 5)
  },
)
