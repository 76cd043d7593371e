import t from 'tap'
import { CodedError } from '../../../src/base/errors.js'
import { createSystemClock } from '../../../src/base/platform/system-clock.js'
import { ApiError, timeout } from '../../../src/kubernetes/api/meta/status.js'
import { createReadYourWrites } from '../../../src/kubernetes/client/consistency.js'
import { createDependent, deleteDependent } from '../../../src/kubernetes/controllers/framework/dependents.js'

const lost = new CodedError('DeadlineExceeded', 'no response')
const timedOut = timeout('the store did not respond', 0)
const refused = new ApiError(403, 'Forbidden', 'exceeded quota')
const exists = new ApiError(409, 'AlreadyExists', 'already exists')
const informer = { progress: () => ({ listsAsked: 1, listSeen: 1 }), refresh() {} }
const ownerReferences = [{ uid: 'owner', controller: true }]

function failingWith(...failures) {
  return () => Promise.reject(failures.shift())
}

function kitWith(client) {
  let names = 0
  return { client, context: { clock: createSystemClock(), ids: { suffix: () => String(++names) } }, writes: createReadYourWrites() }
}

for (const [write, failures, trustsCache] of [
  [createDependent, [refused], true],
  [createDependent, [lost, refused], false],
  [createDependent, [lost, exists, refused], false],
  [createDependent, [timedOut, refused], false],
  [deleteDependent, [timedOut, refused], false],
  [deleteDependent, [refused], true],
  [deleteDependent, [lost, refused], false],
])
  t.test(`${write.name} after ${failures.map(({ message }) => message).join(', ')}`, async (t) => {
    const fail = failingWith(...failures)
    const kit = kitWith({ create: fail, delete: fail, list: fail })
    await t.rejects(write(kit, 'owner', informer, { metadata: { name: 'a' } }), refused)
    t.equal(kit.writes.fresh('owner'), trustsCache)
  })

t.test('a create that was applied in spite of a 504 makes one object', async (t) => {
  const items = []
  const create = async (_resource, object) => {
    if (items.some(({ metadata }) => metadata.name === object.metadata.name)) throw exists
    items.push(object)
    throw timedOut
  }
  const kit = kitWith({ create, list: async () => ({ items }) })
  t.strictSame([await createDependent(kit, 'owner', informer, { metadata: { generateName: 'a-', ownerReferences } })], items)
})

t.test("after a lost request, the owner's older object of that name is not taken for the new one", async (t) => {
  const metadata = { name: 'colliding-hash', ownerReferences }
  const kit = kitWith({ create: failingWith(lost, exists), list: async () => ({ items: [{ metadata, data: 'old' }] }) })
  await t.rejects(createDependent(kit, 'owner', informer, { metadata, data: 'new' }), exists)
})

t.test("after a lost request, another client's deletion is not reported as the controller's", async (t) => {
  const kit = kitWith({ delete: failingWith(lost, new ApiError(404, 'NotFound', 'not found')) })
  t.equal(await deleteDependent(kit, 'owner', informer, { metadata: { name: 'a' } }), false)
})
