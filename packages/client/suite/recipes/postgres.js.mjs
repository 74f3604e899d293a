// The queries for postgres.js. Its nearest equivalent of a getter is a transform.
import postgres from 'postgres'
import { columnsOf, reset, stored } from './products.mjs'

const inCents = postgres({
  transform: { value: (value, { name }) => (name === 'price' ? value / 100 : value) },
})

export const describeLibrary = ({ sql }) => ({
  queries: {
    projection: [() => sql`select id, name from products where id = 1`, /{ id: 1, name: 'Lamp' }/],
    defaults: [() => sql`select * from products where id = 2`, /'draft'/],
    getters: [() => inCents`select id, price from products where id = 2`, /0\.05/],
    association: [
      () => sql`select p.*, to_json(m) as "madeBy" from products p join makers m on m.id = maker`,
      /Lumen/,
    ],
  },
  // The guide says that a hit lacks properties such as `count`.
  contentsOf: (rows) => [rows.constructor.name, ...rows],
  async save(rows) {
    for (const row of rows) await sql`update products set ${sql(columnsOf(row))} where id = ${row.id}`
  },
  stored,
  reset,
})

export const describeSecrets = ({ sql }) => ({ careless: { load: () => sql`select * from products` } })
