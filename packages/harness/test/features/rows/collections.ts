// The collections of Quorate's client. The list has pages, and the others fit into their heads.
import type { App } from '../app.ts'
import type { Row } from '../row.ts'

const open = ({ cache }: App) => {
  const lobby = cache.keyspace<string>('lobby:')
  return [lobby.list('line'), lobby.sortedSet('board'), lobby.hash('names'), lobby.stringSet('seen')] as const
}

export const clientCollections: Row = {
  name: 'client, collections',
  prefix: 'lobby:',
  write: async (writer) => {
    const [line, board, names, seen] = open(writer)
    const players = Array.from({ length: 100 }, (_, at) => `${at}`.padStart(60, '.'))
    await Promise.all([line.pushMany(players), board.incr('ada'), names.set('ada', 'Ada'), seen.add('ada')])
    return (app) => Promise.all(open(app).map(async (one) => (await Array.fromAsync<unknown>(one)).length))
  },
  outcomes: { kept: [100, 1, 1, 1], lost: [0, 0, 0, 0] },
}
