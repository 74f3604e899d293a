// The queries for Prisma. Its nearest equivalent of a getter is a computed field of a client extension.
import { columnsOf, reset, stored } from './products.mjs'

const find = (client, id, options) => () => client.products.findUniqueOrThrow({ where: { id }, ...options })

export function describeLibrary({ prisma, asJson }) {
  const euros = { needs: { price: true }, compute: ({ price }) => price.toNumber() / 100 }
  const extended = prisma.$extends({ result: { products: { euros } } })
  return {
    queries: {
      projection: [find(prisma, 1, { select: { id: true, name: true } }), /{ id: 1, name: 'Lamp' }/],
      defaults: [find(prisma, 2), /'draft'/],
      getters: [find(extended, 2), /0\.05/, (query) => asJson.getOrSet('1', query)],
      association: [find(prisma, 1, { include: { madeBy: true } }), /Lumen/],
    },
    save: (row) => prisma.products.update({ where: { id: row.id }, data: columnsOf(row) }),
    stored,
    reset,
  }
}

export const describeSecrets = ({ prisma }) => ({
  careless: { load: find(prisma, 1, { omit: { password: false } }) },
})
