// Caches the results of real database libraries, for `npm run rows`. Prints a line of JSON for each result and option.
import { inspect, isDeepStrictEqual } from 'node:util'
import { Decimal } from '@prisma/client/runtime/client'
import { drizzle } from 'drizzle-orm/postgres-js'
import { integer, pgTable, timestamp } from 'drizzle-orm/pg-core'
import mongoose from 'mongoose'
import pg from 'pg'
import postgres from 'postgres'
import Interval from 'postgres-interval'
import { connect } from 'quorate'
import { DataTypes, Sequelize } from 'sequelize'

const CALLS = 3
const pool = new pg.Pool()
const sql = postgres()
// Drizzle changes the parsers of the connection that it gets.
const drizzleSql = postgres()
const Result = (await sql`select`).constructor
const products = pgTable('products', { id: integer(), added: timestamp({ withTimezone: true }) })
const { BSON, ObjectId } = mongoose.mongo
const storedUser = BSON.serialize({
  _id: new ObjectId('0123456789abcdef01234567'),
  name: 'Ada',
  roles: ['admin'],
})
const sequelize = new Sequelize({
  dialect: 'postgres',
  host: process.env.PGHOST,
  port: process.env.PGPORT,
  logging: false,
})
const Product = sequelize.define('product', { name: DataTypes.TEXT }, { timestamps: false })
const rowsOf = async (query) => (await pool.query(query)).rows

class Point {
  x = 1
}

const classes = {
  Decimal: { type: Decimal, encode: String, decode: (text) => new Decimal(text) },
  Float32Array,
  Interval: {
    type: Interval,
    encode: (span) => ({ ...span }),
    decode: (fields) => Object.assign(new Interval(''), fields),
  },
  ObjectId: { type: ObjectId, encode: String, decode: (hex) => new ObjectId(hex) },
  Point: {
    type: Point,
    encode: (point) => ({ ...point }),
    decode: (fields) => Object.assign(new Point(), fields),
  },
  Result: { type: Result, encode: (rows) => [...rows], decode: (rows) => Result.from(rows) },
}

const shapes = {
  'pg rows': () => rowsOf('select id, added from products'),
  'pg bytea': () => rowsOf('select picture from products'),
  'pg interval': () => rowsOf('select warranty from products'),
  'pg 20,000 rows': () =>
    rowsOf('select id, repeat(md5(id::text), 5) as text from generate_series(1, 20000) id'),
  'postgres.js result': () => sql`select id, added from products`,
  'Drizzle rows': () => drizzle({ client: drizzleSql }).select().from(products),
  'Prisma Decimal, BigInt': () => ({ id: 1n, price: new Decimal('19.9') }),
  'Mongoose lean': () => BSON.deserialize(storedUser),
  'Sequelize rows': async () => (await Product.findAll()).map((row) => row.get({ plain: true })),
  'class instance': () => new Point(),
  Float32Array: () => Float32Array.of(0.5, 1),
  'cut emoji': () => 'ok \u{1F600}'.slice(0, 4),
}

/** Returns the classes and the data of a value, without the properties that a result keeps about its query. */
function contentsOf(value) {
  return Array.isArray(value) ? [value.constructor.name, Array.from(value, contentsOf)] : value
}

const cache = await connect({ timeout: '30s' })
// The number of loader runs shows which values were not cached.
cache.on('error', () => {})
for (const [option, options] of Object.entries({
  none: {},
  classes: { classes },
  stringify: { codec: 'stringify' },
}))
  for (const [shape, load] of Object.entries(shapes)) {
    const space = cache.keyspace(`${option}:`, options)
    const results = []
    let runs = 0
    const counted = () => {
      runs += 1
      return load()
    }
    while (results.length < CALLS) results.push(await space.getOrSet(shape, counted, { allowLarge: true }))
    const [miss, hit] = [results[0], results.at(-1)]
    const shown = inspect(hit, { breakLength: Infinity, compact: true, depth: 2, maxArrayLength: 2 })
    const isSame = isDeepStrictEqual(contentsOf(hit), contentsOf(miss))
    console.log(
      JSON.stringify({ shape, option, runs, isSame, hit: shown.replaceAll(/\s+/g, ' ').slice(0, 90) }),
    )
  }
await Promise.all([cache.close(), pool.end(), sql.end(), drizzleSql.end(), sequelize.close()])
