// The queries for pg. Its nearest equivalent of a getter is a type parser.
import pg from 'pg'
import { columnsOf, reset, stored } from './products.mjs'

const { builtins, getTypeParser } = pg.types
const types = { getTypeParser: (id) => (id === builtins.NUMERIC ? (text) => text / 100 : getTypeParser(id)) }
const JOINED =
  'select p.*, to_json(m) as "madeBy" from products p join makers m on m.id = maker where p.id = 1'

export const describeLibrary = ({ pool }) => ({
  queries: {
    projection: [() => pool.query('select id, name from products where id = 1'), /{ id: 1, name: 'Lamp' }/],
    defaults: [() => pool.query('select * from products where id = 2'), /'draft'/],
    getters: [() => pool.query({ text: 'select id, price from products where id = 2', types }), /0\.05/],
    association: [() => pool.query(JOINED), /Lumen/],
  },
  async save(row) {
    for (const [name, value] of Object.entries(columnsOf(row)))
      await pool.query(`update products set ${name} = $1 where id = $2`, [value, row.id])
  },
  stored,
  reset,
})

export const describeSecrets = ({ pool }) => ({
  careless: { load: async () => (await pool.query('select * from products')).rows },
})
