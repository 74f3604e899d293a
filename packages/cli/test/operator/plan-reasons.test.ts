// `rebalance plan` and `rebalance status` agree on why a shard moves.
import { expect, test } from 'vitest'
import { moveView } from '../../../inspection/test/support/fake-admin.ts'
import { openTerminal } from '../support/fake-cache.ts'

test.each(['next', 'possible'])(
  'rebalance plan gives a %s move the reason that the status gives',
  async (list) => {
    const terminal = openTerminal()
    const { admin } = terminal.cache
    const replaceAfterMs = list === 'next' ? 300_000 : 0
    admin.current = { ...admin.current, replaceAfterMs, [list]: [moveView(1, { why: 'balance' })] }
    admin.follows = ({ moves = [] }) => ({
      next: moves.map((move) => moveView(move.group, { ...move, why: 'ordered' })),
    })
    expect((await terminal.type('rebalance', 'plan')).out).toContain(' balance ')
    const { out } = await terminal.type('rebalance', 'plan', '-o', 'json')
    expect(JSON.parse(out)).toMatchObject({ change: { moves: [{ group: 1 }] }, next: [{ why: 'balance' }] })
    expect((await terminal.type('rebalance', 'plan', '--move', '1=n1,n2,n3')).out).toContain(' ordered ')
  },
)
