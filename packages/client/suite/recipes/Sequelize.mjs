// The queries for Sequelize.
import { DataTypes, Model } from 'sequelize'
import { hashOf } from './passwords.mjs'
import { columnsOf, reset, stored } from './products.mjs'

const rebuilding = (type) => ({
  type,
  encode: (row) => row.get({ plain: true }),
  decode: (fields) => type.build(fields, { isNewRecord: false, raw: true }),
})

export function describeLibrary({ sequelize }) {
  sequelize.options.logging = false
  const Maker = sequelize.define('maker', { name: DataTypes.TEXT }, { timestamps: false })
  const price = {
    type: DataTypes.DECIMAL,
    get() {
      return this.getDataValue('price') / 100
    },
  }
  const status = { type: DataTypes.TEXT, defaultValue: 'draft' }
  const options = { tableName: 'products', timestamps: false }
  const Item = sequelize.define('item', { name: DataTypes.TEXT, status, added: DataTypes.DATE }, options)
  Item.belongsTo(Maker, { as: 'madeBy', foreignKey: 'maker' })
  const Offer = sequelize.define('offer', { price }, options)
  return {
    queries: {
      projection: [() => Item.findByPk(1, { attributes: ['id', 'name'] }), /{ id: 1, name: 'Lamp'/],
      defaults: [() => Item.findByPk(2), /'draft'/],
      getters: [() => Offer.findByPk(2), /0\.05/],
      association: [() => Item.findByPk(1, { include: 'madeBy' }), /Lumen/],
    },
    // A program reads an association as a property of the model.
    contentsOf: (row) =>
      row instanceof Model ? { ...row.get({ plain: true }), madeBy: row.madeBy?.name } : row,
    save: (row) =>
      row instanceof Model
        ? row.save()
        : ('price' in row ? Offer : Item).update(columnsOf(row), { where: { id: row.id } }),
    stored,
    reset,
    harmedQueries: ['getters', 'association'],
    rebuilt: { Item: rebuilding(Item), Offer: rebuilding(Offer) },
  }
}

export function describeSecrets({ sequelize }) {
  sequelize.options.logging = false
  class Guarded extends Model {
    toJSON() {
      const { password: _hidden, ...shown } = super.toJSON()
      return shown
    }
  }
  Guarded.init(
    { name: DataTypes.TEXT, password: DataTypes.TEXT },
    { sequelize, tableName: 'products', timestamps: false },
  )
  Guarded.beforeSave((row) => {
    if (row.changed('password')) row.password = hashOf(row.password)
  })
  return {
    query: () => Guarded.findByPk(1),
    careless: {
      load: async () => (await Guarded.findByPk(1)).get({ plain: true }),
      change: (fields) => Guarded.update(fields, { where: { id: 1 } }),
    },
    storedPassword: async () => (await Guarded.findByPk(1)).password,
  }
}
