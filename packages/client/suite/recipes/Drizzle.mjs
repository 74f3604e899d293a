// The queries for Drizzle. Its nearest equivalent of a getter is a custom type.
import { eq, relations } from 'drizzle-orm'
import { drizzle } from 'drizzle-orm/node-postgres'
import { customType, integer, pgTable, text, timestamp } from 'drizzle-orm/pg-core'
import { columnsOf, reset, stored } from './products.mjs'

const cents = customType({
  dataType: () => 'numeric',
  fromDriver: (price) => price / 100,
  toDriver: (price) => price * 100,
})
const makers = pgTable('makers', { id: integer(), name: text() })
const products = pgTable('products', {
  id: integer(),
  name: text(),
  price: cents(),
  status: text().default('draft'),
  added: timestamp({ withTimezone: true }),
  maker: integer(),
})
const links = relations(products, ({ one }) => ({
  madeBy: one(makers, { fields: [products.maker], references: [makers.id] }),
}))

export function describeLibrary({ pool }) {
  const db = drizzle({ client: pool, schema: { makers, products, links } })
  const find = (id, options) => () => db.query.products.findMany({ where: eq(products.id, id), ...options })
  return {
    queries: {
      projection: [find(1, { columns: { id: true, name: true } }), /{ id: 1, name: 'Lamp' }/],
      defaults: [() => db.select().from(products), /'draft'/],
      getters: [find(2), /0\.05/],
      association: [find(1, { with: { madeBy: true } }), /Lumen/],
    },
    async save(rows) {
      for (const row of rows) await db.update(products).set(columnsOf(row)).where(eq(products.id, row.id))
    },
    stored,
    reset,
  }
}

export const describeSecrets = (example) => ({
  careless: { load: () => example.db.select().from(example.products) },
})
