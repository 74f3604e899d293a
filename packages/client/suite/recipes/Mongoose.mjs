// The queries for Mongoose.
import mongoose from 'mongoose'
import { hashOf, PASSWORD } from './passwords.mjs'

const { ObjectId } = mongoose.Types
const Team = mongoose.model('Team', new mongoose.Schema({ name: String }))
const Member = mongoose.model(
  'Member',
  new mongoose.Schema({
    name: String,
    plan: { type: String, default: 'free' },
    orders: [Number],
    credit: { type: Number, get: (cents) => cents / 100 },
    team: { type: mongoose.Schema.Types.ObjectId, ref: 'Team' },
  }),
)
const [ada, bob, team] = [new ObjectId(), new ObjectId(), new ObjectId()]

export const describeLibrary = () => ({
  queries: {
    projection: [() => Member.findById(ada).select('name'), /name: 'Ada'/],
    defaults: [() => Member.findById(bob), /name: 'Bob'/],
    getters: [() => Member.findById(ada), /credit: (1990|19\.9)/],
    association: [() => Member.findById(ada).populate('team'), /Lumen/],
  },
  contentsOf: (row) => (row instanceof Member ? row.toObject({ getters: true }) : row),
  save: (row) => (row instanceof Member ? row.save() : Member.updateOne({ _id: row['_id'] }, row)),
  stored: () => Member.collection.find().sort('name').toArray(),
  async reset() {
    await Promise.all([Member.deleteMany(), Team.deleteMany()])
    await Team.create({ _id: team, name: 'Lumen' })
    // The driver writes these, so that Bob lacks the fields that have defaults.
    await Member.collection.insertMany([
      { _id: ada, name: 'Ada', plan: 'paid', orders: [1, 2], credit: 1990, team },
      { _id: bob, name: 'Bob', credit: 0 },
    ])
  },
  harmedQueries: ['projection', 'defaults'],
  rebuilt: {
    ObjectId: { type: ObjectId, encode: String, decode: (hex) => new ObjectId(hex) },
    Member: {
      type: Member,
      encode: (member) => member.toObject(),
      decode: (fields) => Member.hydrate(fields),
    },
  },
})

export async function describeSecrets({ id }) {
  const schema = new mongoose.Schema(
    { name: String, password: String },
    { toJSON: { transform: (_, { password: _hidden, ...shown }) => shown } },
  )
  schema.pre('save', function () {
    if (this.isModified('password')) this.password = hashOf(this.password)
  })
  const Account = mongoose.model('Account', schema)
  await Account.collection.insertOne({ _id: new ObjectId(id), name: 'Ada', password: PASSWORD })
  return {
    query: () => Account.findById(id),
    careless: {
      load: () => Account.findById(id).lean(),
      change: (fields) => Account.updateOne({ _id: id }, fields),
    },
    storedPassword: async () => (await Account.findById(id)).password,
  }
}
