import t from 'tap'
import { ApiError } from '../../src/api/meta/status.js'
import { CodedError } from '../../src/base/errors.js'
import { createReadYourWrites } from '../../src/client/consistency.js'
import { createDependent, deleteDependent } from '../../src/controllers/framework/dependents.js'
import { createSystemClock } from '../../src/kernel/thread/platform.js'

const lost = new CodedError('DeadlineExceeded', 'no response')
const refused = new ApiError(403, 'Forbidden', 'exceeded quota')
const exists = new ApiError(409, 'AlreadyExists', 'already exists')

for (const [write, failures, trustsCache] of [
  [createDependent, [refused], true],
  [createDependent, [lost, refused], false],
  [createDependent, [lost, exists, refused], false],
  [deleteDependent, [refused], true],
  [deleteDependent, [lost, refused], false],
])
  t.test(`${write.name} after ${failures.map(({ message }) => message).join(', ')}`, async (t) => {
    const fail = () => Promise.reject(failures.shift())
    const writes = createReadYourWrites()
    const kit = { client: { create: fail, delete: fail, list: fail }, context: { clock: createSystemClock() }, writes }
    const informer = { progress: () => ({ listsAsked: 1, listSeen: 1 }), refresh() {} }
    await t.rejects(write(kit, 'owner', informer, { metadata: { name: 'a' } }), refused)
    t.equal(writes.fresh('owner'), trustsCache)
  })
